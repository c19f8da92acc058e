package host

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/opening"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// boot brings the node to where it takes tasks, and lets it work. Each step needs what the one
// before it gave, and each waits for as long as there is no leader: a node that starts alone,
// or at the same time as all others, comes up when they do.
func (n *Node) boot(ctx context.Context) error {
	// A log to be a part of.
	if err := n.meet(ctx); err != nil {
		return err
	}
	// The others may not be where the log has them.
	n.work.Go(func() { n.search(ctx) })
	// From here on the others count on signs of life, and this node may learn that they have
	// removed it.
	n.work.Go(func() { n.pulse.Run(ctx) })
	// The voters' clocks confirm this node's, or outvote it.
	n.work.Go(func() { n.clock.Run(ctx) })
	n.work.Go(func() { n.clock.Watch(ctx, n.opts.Log) })
	// Others find this node: those that look for it where it was send it nothing.
	if err := n.move(ctx); err != nil {
		return err
	}
	// Raft's members are those that the replicated table of nodes asks for; whoever leads sees to it.
	n.work.Go(func() { n.book.Raft.Autopilot(ctx, raftstore.Autopilot{}) })
	// A state that no acknowledged command is missing from.
	if err := n.book.Raft.WaitReady(ctx); err != nil {
		return err
	}
	// The voters are reachable now, and the first command is about to be stamped.
	n.clock.Poll(ctx)
	// A cluster id, without which nobody can sign anything.
	if err := n.found(ctx); err != nil {
		return err
	}
	// Others reach this node where it is now, and give it what it wants to do.
	if err := n.introduce(ctx); err != nil {
		return err
	}
	// The log tells who the others are from here on.
	if err := n.meeting.Settle(); err != nil {
		return err
	}
	// What this process does not know of is done by nobody.
	if err := n.miner.ReleaseLeases(ctx); err != nil {
		return err
	}
	// Nothing is being committed here yet, so that what the log does not know is left over.
	index := n.chores.CatchUp(ctx)
	n.work.Go(func() { n.chores.Follow(ctx, index) })
	// From here on this node answers for its blobs, which the setup's first copy is one of.
	n.work.Go(func() { n.replicas.Run(ctx) })
	if n.late != nil {
		adopt := func(setup *opening.Setup) error { return n.adoptSetup(ctx, setup) }
		n.work.Go(func() { n.gate.ReceiveSetup(ctx, adopt) })
	} else if err := n.startTasks(ctx); err != nil {
		return err
	}
	n.work.Go(func() { n.chores.Collect(ctx) })
	n.work.Go(func() { n.chores.KeepRoom(ctx) })
	n.work.Go(func() { n.chores.ExpireLeases(ctx) })
	n.work.Go(func() { n.receipts.Run(ctx) })
	n.work.Go(func() { n.vouchers.Run(ctx) })
	n.work.Go(func() { n.nameAccount(ctx) })
	n.work.Go(func() { n.pulse.WatchEndpoints(ctx, n.net.endpoint) })
	n.work.Go(func() { n.member.Audit(ctx) })
	n.work.Go(func() { n.member.Recover(ctx) })
	n.work.Go(func() { n.measures.Run(ctx) })
	close(n.booted)
	n.opts.Log.InfoContext(ctx, "ready", "cluster", hex.EncodeToString(n.book.Cluster()))
	return nil
}

// move tells the cluster where this node is reached, if the log has it elsewhere. The node may not
// have its own record yet: it is in entries that the leader has to send.
func (n *Node) move(ctx context.Context) error {
	self, moved := n.book.Self(), false
	for _, m := range n.book.Raft.Members().List() {
		moved = moved || (m.Address == self && m.Endpoint != n.net.endpoint)
	}
	if !moved || len(n.book.Raft.Members().List()) == 1 {
		return nil
	}
	_, err := logbook.ProposeOwn(ctx, n.book, &raftlogv1.ChangeNode{
		Node: &raftlogv1.NodeRecord{Address: self[:], Endpoint: n.net.endpoint}, Moved: true,
	})
	if errors.Is(err, &state.Error{Code: state.CodeUnknownNode}) {
		return ErrRemoved
	}
	if err != nil {
		return fmt.Errorf("update the node's endpoint: %w", err)
	}
	return nil
}

// found waits until the cluster has an id. The leader makes it, if the log has none yet, with
// the first admins and the policy. The operator's configuration speaks for the first admins
// here, and never again.
func (n *Node) found(ctx context.Context) error {
	for n.book.Cluster() == nil {
		if n.book.Leading() {
			err := n.bootstrap(ctx)
			if err == nil || !errors.Is(err, &state.Error{Code: state.CodeAlreadyBootstrapped}) {
				return err
			}
		}
		if err := retry.Sleep(ctx, logbook.RepeatPause); err != nil {
			return err
		}
	}
	return nil
}

func (n *Node) bootstrap(ctx context.Context) error {
	id, err := n.book.RandomBytes(clusterIDBytes)
	if err != nil {
		return err
	}
	self := n.book.Self()
	admins := n.opts.Config.Admins
	if len(admins) == 0 {
		admins = []abi.Address{self}
		n.opts.Log.WarnContext(ctx, "only this node's own key can grant roles: to have an admin, "+
			"start a new cluster with --admins and another --data-dir")
	}
	_, err = logbook.ProposeOwn(ctx, n.book, &raftlogv1.Bootstrap{
		ClusterId: hex.EncodeToString(id), Admin: admins[0][:], Admins: logbook.Addresses(admins[1:]),
		Node: self[:], Nodes: n.founders(),
		Policy: &raftlogv1.Policy{OpenClients: n.opts.Config.OpenToClients},
	})
	if err != nil {
		return fmt.Errorf("create the cluster: %w", err)
	}
	n.beginLevel(ctx, admins[0])
	return nil
}

// founders are the records of the members that raft knows. Each may do everything: a node
// takes away itself what it is not to do, but gives itself nothing.
func (n *Node) founders() []*raftlogv1.NodeRecord {
	var list []*raftlogv1.NodeRecord
	for _, m := range n.book.Raft.Members().List() {
		list = append(list, &raftlogv1.NodeRecord{
			Address: m.Address[:], Endpoint: m.Endpoint, Voter: true, Miner: true, Validator: true,
		})
	}
	logbook.SortNodes(list)
	return list
}

// introduce has the log know where this node is reached, where its operator says that it
// stands, and what it does not do.
func (n *Node) introduce(ctx context.Context) error {
	var known state.Node
	err := n.book.Await(ctx, func(v *state.View) error {
		known, _ = v.Node(n.book.Self())
		return nil
	})
	if err != nil {
		return err
	}
	record := n.record()
	record.Account, record.AccountSinceMS = known.Account, known.AccountSinceMS
	for _, role := range []struct {
		wants *bool
		has   bool
	}{
		{&record.Voter, known.Voter},
		{&record.Miner, known.Miner},
		{&record.Validator, known.Validator},
	} {
		*role.wants = *role.wants && role.has
	}
	if record == known.NodeRecord && !known.Released {
		return nil
	}
	_, err = logbook.ProposeOwn(ctx, n.book, &raftlogv1.ChangeNode{Node: logbook.NodeRecord(record)})
	denied := &state.Error{Code: state.CodePermissionDenied}
	if errors.Is(err, denied) && record.Region != known.Region {
		n.opts.Log.WarnContext(ctx,
			"a non-voting node cannot change its region: an admin must remove it, and it must join again",
			"region", known.Region, "wanted", record.Region)
		record.Region, record.RegionSignature = known.Region, known.RegionSignature
		_, err = logbook.ProposeOwn(ctx, n.book, &raftlogv1.ChangeNode{Node: logbook.NodeRecord(record)})
	}
	if errors.Is(err, &state.Error{Code: state.CodeUnknownNode}) {
		return ErrRemoved
	}
	if err != nil {
		return fmt.Errorf("update the node's record: %w", err)
	}
	return nil
}

// record is what the configuration says about this node.
func (n *Node) record() state.NodeRecord {
	cfg := n.opts.Config
	r := state.NodeRecord{
		Address: n.book.Self(), Endpoint: n.net.endpoint, Voter: cfg.Has(config.RoleVoter),
		Miner: cfg.Has(config.RoleMiner), Validator: cfg.Has(config.RoleValidator),
		Region: cfg.Region,
	}
	if r.Region != "" {
		r.RegionSignature = n.book.Key.Sign(attest.RegionDigest(r.Address, r.Region))
	}
	return r
}

// nameAccount tells the cluster for whose account this node works, as soon as all members know what
// that is. The configuration decides at each start.
func (n *Node) nameAccount(ctx context.Context) {
	for {
		done, err := n.tryNameAccount(ctx)
		if err != nil && ctx.Err() == nil {
			n.opts.Log.WarnContext(ctx, "the cluster has not recorded this node's account",
				"account", n.opts.Config.Account, "error", err)
		}
		if done || retry.Sleep(ctx, logbook.LookInterval) != nil {
			return
		}
	}
}

// tryNameAccount reports whether the cluster knows it.
func (n *Node) tryNameAccount(ctx context.Context) (bool, error) {
	self, account := n.book.Self(), n.opts.Config.Account
	var known state.Node
	var cluster string
	clusterLevel := 0
	err := n.book.Await(ctx, func(v *state.View) error {
		known, _ = v.Node(self)
		cluster, clusterLevel = v.ClusterID(), v.Level()
		return nil
	})
	switch {
	case err != nil:
		return false, err
	case known.Account == account || account == self && known.Account.IsZero():
		return true, nil
	case clusterLevel < level.OperatorAccounts:
		return false, nil
	}
	// Newer than what it said before, whatever the clock was then.
	since := max(n.book.Time().UnixMilli(), known.AccountSinceMS+1)
	signature := n.book.Key.Sign(attest.AccountDigest(cluster, self, account, since))
	record := logbook.NodeRecord(known.NodeRecord)
	record.AccountSinceMs, record.AccountSignature = since, signature[:]
	if !account.IsZero() {
		record.Account = account[:]
	}
	if _, err := logbook.ProposeOwn(ctx, n.book, &raftlogv1.ChangeNode{Node: record}); err != nil {
		return false, fmt.Errorf("set the node's account: %w", err)
	}
	n.opts.Log.InfoContext(ctx, "the node works for an account", "account", account)
	return true, nil
}
