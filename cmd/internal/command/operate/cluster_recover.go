package operate

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/raftstore"
)

const recoverLong = `Recover restores a cluster that has permanently lost the majority of its voters
and so cannot commit anything. It reconfigures a stopped node to continue
without them. Without --yes it is a dry run.

If nodes have only changed addresses, do not recover. Start all of them with
--join set to the new addresses.

  1. Make sure that the lost nodes never restart with their data: they would
     form a second cluster.
  2. Stop the surviving nodes and run this command on each without --yes. The
     node with the latest log entry has lost the least; rerun there with --yes.
  3. Start that node. Start each other survivor with a new token and another
     --data-dir, and keep its old directory: it may hold the only copy of a
     blob. Remove the lost nodes with "cerberus cluster remove".

To keep several nodes, which must include the one with the latest entry, stop
them all and run the same command with --keep on each.`

func newClusterRecover(env *cli.Env) *cobra.Command {
	var (
		dir  string
		keep []string
		yes  bool
	)

	c := &cobra.Command{
		Use:     "recover --data-dir DIR",
		Short:   "Recover a stopped node after permanent loss of quorum",
		Example: "  cerberus cluster recover --data-dir /var/lib/cerberus",
		Long:    recoverLong, Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if dir == "" {
				return usage.Errorf("--data-dir DIR is required: give the stopped node's data directory")
			}

			key, err := identity.LoadKey(filepath.Join(dir, "node.key"))
			if errors.Is(err, fs.ErrNotExist) {
				return usage.Errorf(
					"%s has no node.key: it is not a node's data directory, or the key must be "+
						"put back", dir)
			}
			if err != nil {
				return err
			}

			r, err := recoverNode(c.Context(), filepath.Join(dir, "raft"), key, keep, yes)
			if errors.Is(err, raftstore.ErrLocked) {
				return usage.Errorf("%w: stop the node first", err)
			}
			if errors.Is(err, raftstore.ErrMembership) {
				return usage.Wrap(err)
			}
			if err != nil {
				return err
			}

			return printRecovery(env, newRecoveryView(key.Address(), r, yes))
		},
	}

	c.Flags().StringVar(&dir, "data-dir", "", "data directory of the stopped node")
	c.Flags().StringSliceVar(&keep, "keep", nil,
		"addresses of other surviving voters (default: only this node)")
	c.Flags().BoolVar(&yes, "yes", false, "perform the recovery instead of a dry run")
	return c
}

// recoverNode looks first, to learn where the nodes to keep are reached.
func recoverNode(
	ctx context.Context, dir string, key *identity.Key, keep []string, yes bool,
) (raftstore.Recovery, error) {
	self := key.Address()
	look, err := raftstore.Recover(dir, self, nil, true)
	if err != nil || len(keep) == 0 && !yes {
		return look, err
	}

	var members []raftstore.Member
	for _, text := range append([]string{self.String()}, keep...) {
		a, err := abi.ParseAddress(text)
		if err != nil {
			return look, usage.Wrap(err)
		}

		i := slices.IndexFunc(look.Before, func(m raftstore.MemberStatus) bool {
			return m.Address == a
		})
		if i < 0 {
			return look, usage.Errorf("%s is not a cluster member known to this node", a)
		}

		members = append(members, look.Before[i].Member)
	}

	// Every node that is kept has to arrive at the same list.
	slices.SortFunc(members, func(a, b raftstore.Member) int {
		return bytes.Compare(a.Address[:], b.Address[:])
	})
	if yes && look.Needed {
		if err := checkLost(ctx, key, look.Before, members); err != nil {
			return look, err
		}
	}
	return raftstore.Recover(dir, self, slices.Compact(members), !yes)
}

// aliveWait is how long a node has to answer that may be lost.
const aliveWait = 3 * time.Second

// checkLost refuses to go on without nodes that answer: they would be a cluster of their own.
func checkLost(
	ctx context.Context, key *identity.Key, known []raftstore.MemberStatus, kept []raftstore.Member,
) error {
	ctx, stop := context.WithTimeout(ctx, aliveWait)
	defer stop()

	dialer := &port.Dialer{Certificates: identity.NewCertificates(key, time.Now), Now: time.Now}
	answers := make(chan error, len(known))
	for _, m := range known {
		go func() {
			who, err := dialer.Ask(ctx, m.Endpoint)
			if err != nil || who != m.Address || slices.ContainsFunc(kept, func(k raftstore.Member) bool {
				return k.Address == m.Address
			}) {
				answers <- nil
				return
			}
			answers <- usage.Errorf(
				"%s at %s is alive: restart this node and wait for a leader, or shut that "+
					"node down permanently", m.Address, m.Endpoint)
		}()
	}

	var errs []error
	for range known {
		errs = append(errs, <-answers)
	}

	return errors.Join(errs...)
}

// recoveryView is what a recovery does or did.
type recoveryView struct {
	Node string `json:"node"`
	// Done is false if this only says what would be done.
	Done bool `json:"done"`
	// Needed is false if the voters are as asked for already.
	Needed    bool        `json:"needed"`
	LastIndex uint64      `json:"last_index"`
	LastTerm  uint64      `json:"last_term"`
	LastTime  string      `json:"last_time"`
	Before    []memberRow `json:"members_before"`
	After     []memberRow `json:"members_after"`
	// Copy is the file that has the log as it was.
	Copy string `json:"copy,omitempty"`
}

func newRecoveryView(self abi.Address, r raftstore.Recovery, done bool) *recoveryView {
	members := func(list []raftstore.MemberStatus) []memberRow {
		out := []memberRow{}
		for _, m := range list {
			out = append(out, memberRow{m.Address.String(), m.Endpoint, m.Voter})
		}
		return out
	}

	v := &recoveryView{
		Node: self.String(), Done: done, Needed: r.Needed, LastIndex: uint64(r.LastIndex),
		LastTerm: r.LastTerm, Before: members(r.Before), After: members(r.After), Copy: r.Copy,
	}

	if !r.LastTime.IsZero() {
		v.LastTime = r.LastTime.UTC().Format(time.RFC3339)
	}
	return v
}

func printRecovery(env *cli.Env, v *recoveryView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	last := v.LastTime
	if last == "" {
		last = "before its newest snapshot"
	}

	err := env.Printf("node %s has everything up to entry %d of term %d, %s\n"+
		"what was acknowledged later by others is lost\n", v.Node, v.LastIndex, v.LastTerm, last)
	if err != nil {
		return err
	}

	t := cli.NewTable("member", "endpoint", "votes now", "then")
	for _, m := range v.Before {
		then := "no: left out"
		if slices.ContainsFunc(v.After, func(a memberRow) bool { return a.Address == m.Address }) {
			then = "yes"
		}
		t.Row(m.Address, m.Endpoint, m.Voter, then)
	}

	if err := t.Print(env); err != nil {
		return err
	}

	switch {
	case !v.Needed:
		return env.Printf("nothing is to be done: the members are so already\n")
	case v.Done:
		return env.Printf("done; start the node, then `cerberus doctor` says what comes next. "+
			"The log as it was: %s\n", v.Copy)
	default:
		return env.Printf("nothing was changed. Repeat with --yes only if those that are left out " +
			"are lost for good. If they have new addresses, start all nodes with --join and these\n")
	}
}
