package cluster

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/port"
	"github.com/cerberus-host/cerberus/raftstore"
)

// aliveWait is how long a node that is said to be lost has to answer.
const aliveWait = 3 * time.Second

// RecoverOptions are the options of [Recover].
type RecoverOptions struct {
	// DataDir is the data directory of the stopped node.
	DataDir string
	// Keep has the addresses of the other surviving voters.
	Keep []string
	// DryRun only finds out what a recovery would do.
	DryRun bool
	Now    func() time.Time
}

// Recover reconfigures a stopped node to continue without the voters that are lost. It also returns
// the node's address.
func Recover(ctx context.Context, o RecoverOptions) (abi.Address, raftstore.Recovery, error) {
	key, err := identity.LoadKey(filepath.Join(o.DataDir, "node.key"))
	if errors.Is(err, fs.ErrNotExist) {
		err = usage.Errorf("%s has no node.key: it is not a node's data directory, or the key must be "+
			"put back", o.DataDir)
	}
	if err != nil {
		return abi.Address{}, raftstore.Recovery{}, err
	}

	recovery, err := reconfigure(ctx, key, o)
	switch {
	case errors.Is(err, raftstore.ErrLocked):
		err = usage.Errorf("%w: stop the node first", err)
	case errors.Is(err, raftstore.ErrMembership):
		err = usage.Wrap(err)
	}
	return key.Address(), recovery, err
}

// reconfigure replaces the members in the log of the node that has the key.
func reconfigure(
	ctx context.Context, key *identity.Key, o RecoverOptions,
) (raftstore.Recovery, error) {
	dir := filepath.Join(o.DataDir, "raft")
	self := key.Address()

	// A dry run comes first, because only the log has the endpoints of the nodes to keep.
	preview, err := raftstore.Recover(dir, self, nil, true)
	if err != nil || len(o.Keep) == 0 && o.DryRun {
		return preview, err
	}

	kept, err := findMembers(preview.Before, append([]string{self.String()}, o.Keep...))
	if err != nil {
		return preview, err
	}

	if !o.DryRun && preview.Needed {
		dialer := &port.Dialer{Certificates: identity.NewCertificates(key, o.Now), Now: o.Now}
		if err := checkLost(ctx, dialer, preview.Before, kept); err != nil {
			return preview, err
		}
	}

	return raftstore.Recover(dir, self, kept, o.DryRun)
}

// findMembers returns the known members that have the addresses. They are sorted and distinct,
// because every node that is kept has to arrive at the same list.
func findMembers(known []raftstore.MemberStatus, addresses []string) ([]raftstore.Member, error) {
	var members []raftstore.Member
	for _, text := range addresses {
		address, err := abi.ParseAddress(text)
		if err != nil {
			return nil, usage.Wrap(err)
		}

		i := slices.IndexFunc(known, func(m raftstore.MemberStatus) bool { return m.Address == address })
		if i < 0 {
			return nil, usage.Errorf("%s is not a cluster member known to this node", address)
		}

		members = append(members, known[i].Member)
	}

	slices.SortFunc(members, func(a, b raftstore.Member) int {
		return bytes.Compare(a.Address[:], b.Address[:])
	})
	return slices.Compact(members), nil
}

// checkLost fails if a node that is not kept still answers, because such nodes would form a second
// cluster.
func checkLost(
	ctx context.Context, dialer *port.Dialer, known []raftstore.MemberStatus, kept []raftstore.Member,
) error {
	ctx, stop := context.WithTimeout(ctx, aliveWait)
	defer stop()

	answers := make(chan error, len(known))
	for _, m := range known {
		isKept := slices.ContainsFunc(kept, func(k raftstore.Member) bool {
			return k.Address == m.Address
		})

		go func() {
			who, err := dialer.Ask(ctx, m.Endpoint)
			if err != nil || who != m.Address || isKept {
				answers <- nil
				return
			}
			answers <- usage.Errorf("%s at %s is alive: restart this node and wait for a leader, or shut "+
				"that node down permanently", m.Address, m.Endpoint)
		}()
	}

	var errs []error
	for range known {
		errs = append(errs, <-answers)
	}
	return errors.Join(errs...)
}
