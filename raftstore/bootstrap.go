package raftstore

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/raftstore/state"
)

// checkContinuity refuses a log that does not begin where the newest whole snapshot ends:
// what is between them is lost. It also refuses a directory with damaged snapshots only.
func (n *Node) checkContinuity() error {
	newest, damage, err := n.snapshots.newest()
	if err != nil {
		return err
	}
	log, index := n.log.bounds, newest.Index
	switch {
	case index == 0 && damage != nil:
		return damage
	case !log.empty() && log.first > index+1:
		return errors.Join(fmt.Errorf("%w: the log begins at entry %d, the newest snapshot "+
			"ends at %d", ErrCorrupt, log.first, index), damage)
	}
	if damage != nil {
		n.cfg.Log.Warn("snapshot is corrupt: recovering from an older snapshot and the log", "error",
			damage)
	}
	if !log.empty() && log.last < index {
		return n.emptyLog(newest.ID)
	}
	return nil
}

// emptyLog does what the node was stopped in the middle of: a snapshot came in from the
// leader, which covers everything in the log. Without the log the snapshot must be good.
func (n *Node) emptyLog(snapshot string) error {
	_, r, err := n.snapshots.Open(snapshot)
	if err != nil {
		return err
	}
	_, err = state.Decode(r)
	if err := errors.Join(err, r.Close()); err != nil {
		return fmt.Errorf("%w: the newest snapshot covers the log: %w", ErrCorrupt, err)
	}
	if err := n.log.DeleteRange(n.log.bounds.first, n.log.bounds.last); err != nil {
		return fmt.Errorf("empty the log before the snapshot: %w", err)
	}
	return nil
}

// checkRestored refuses to go on from a state that the log does not continue, because the
// library passed over a snapshot that is whole and cannot be read.
func (n *Node) checkRestored() error {
	applied := n.fsm.appliedIndex()
	first, err := n.log.FirstIndex()
	if err != nil {
		return err
	}
	if LogIndex(first) > applied+1 {
		return fmt.Errorf("%w: the log begins at entry %d, the newest snapshot that can be read "+
			"ends at %d", ErrCorrupt, first, applied)
	}
	return nil
}

// bootstrap makes an empty directory one of a new cluster with these voters, if this node is
// to found one. It may be repeated.
func (n *Node) bootstrap(members []Member) error {
	exists, err := raft.HasExistingState(n.log, n.log, n.snapshots)
	if err != nil {
		return fmt.Errorf("open node: %w", err)
	}
	if exists {
		return nil
	}
	if n.cfg.Peers != nil && len(members) == 0 {
		return n.beginWithNothing()
	}
	servers := make([]raft.Server, 0, len(members))
	for _, m := range members {
		servers = append(servers, raft.Server{
			Suffrage: raft.Voter, ID: raft.ServerID(m.Address.String()),
			Address: raft.ServerAddress(m.Endpoint),
		})
	}
	if n.cfg.Peers == nil {
		// Nobody reaches it: its name stands for the endpoint, which must not be empty.
		servers = []raft.Server{{
			Suffrage: raft.Voter, ID: n.raftID(), Address: raft.ServerAddress(n.raftID()),
		}}
	}
	entry := &raft.Log{
		Index: 1, Term: 1, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(raft.Configuration{Servers: servers}),
	}
	if err := n.log.bootstrap(1, entry); err != nil {
		return fmt.Errorf("bootstrap: %w", err)
	}
	return nil
}
