package operate

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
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

			self, r, err := cluster.Recover(c.Context(), cluster.RecoverOptions{
				DataDir: dir, Keep: keep, DryRun: !yes, Now: time.Now,
			})
			if err != nil {
				return err
			}

			return printRecovery(env, newRecoveryView(self, r, yes))
		},
	}

	c.Flags().StringVar(&dir, "data-dir", "", "data directory of the stopped node")
	c.Flags().StringSliceVar(&keep, "keep", nil,
		"addresses of other surviving voters (default: only this node)")
	c.Flags().BoolVar(&yes, "yes", false, "perform the recovery instead of a dry run")
	return c
}

// recoveryView is what a recovery does or did.
type recoveryView struct {
	Node string `json:"node"`
	// Done is false if this only says what would be done.
	Done bool `json:"done"`
	// Needed is false if the voters are already the ones to keep.
	Needed    bool             `json:"needed"`
	LastIndex uint64           `json:"last_index"`
	LastTerm  uint64           `json:"last_term"`
	LastTime  string           `json:"last_time"`
	Before    []cluster.Member `json:"members_before"`
	After     []cluster.Member `json:"members_after"`
	// Copy is the file that has the log as it was.
	Copy string `json:"copy,omitempty"`
}

func newRecoveryView(self abi.Address, r raftstore.Recovery, done bool) *recoveryView {
	members := func(list []raftstore.MemberStatus) []cluster.Member {
		out := []cluster.Member{}
		for _, m := range list {
			out = append(out, cluster.Member{
				Address: m.Address.String(), Endpoint: m.Endpoint, Voter: m.Voter,
			})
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
		if slices.ContainsFunc(v.After, func(a cluster.Member) bool { return a.Address == m.Address }) {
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
