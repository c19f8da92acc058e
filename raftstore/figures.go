package raftstore

import (
	"time"

	"github.com/hashicorp/raft"
)

// Figures are the node's metrics. Counters start at zero when the node starts.
type Figures struct {
	// LeaderChanges counts how often this node heard of another leader.
	LeaderChanges uint64
	// AppendedBytes is the size of the entries that were written to the log.
	AppendedBytes uint64
	// Current is the latest moment, by [Config.Now], of which this node has applied everything
	// that was committed; zero if there was none. The leader's is now.
	Current time.Time
	// OldestEntry is when the first entry of the log was made, zero if the log is empty. A
	// follower that is away for longer, or takes longer for a snapshot, needs another snapshot.
	OldestEntry time.Time
	// Restore is how long the latest snapshot took to be restored, 0 if none was.
	Restore time.Duration
}

// Figures returns the figures as they are now. It reads one entry from the disk.
func (n *Node) Figures() (Figures, error) {
	if err := n.usable(); err != nil {
		return Figures{}, err
	}
	f := Figures{
		LeaderChanges: n.lead.changes.Load(), AppendedBytes: n.log.appended.Load(),
		Restore: time.Duration(n.fsm.restore.Load()), Current: n.fresh.since(n.fsm.appliedIndex()),
	}
	if n.lead.ready() != 0 {
		f.Current = n.cfg.Now()
	}
	first, err := n.log.FirstIndex()
	if err != nil || first == 0 {
		return f, err
	}
	var oldest raft.Log
	// The entry may be deleted meanwhile; the next look finds the one after it.
	if err := n.log.GetLog(first, &oldest); err == nil {
		f.OldestEntry = oldest.AppendedAt
	}
	return f, nil
}
