package raftstore

import (
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// LogTime returns the log time of this node's state, or the zero time before the first command. It
// takes no lock, so it may be called during a read.
func (n *Node) LogTime() time.Time {
	ms := n.fsm.timeMS.Load()
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms)
}

// stamp returns the timestamp of a command that this node proposes as the leader.
func (n *Node) stamp(cmd *raftlogv1.Command) (time.Time, error) {
	if n.cfg.Stamp == nil {
		return n.cfg.Now(), nil
	}
	// Stamp may continue from log time, which is unknown until earlier terms are applied.
	if n.lead.ready() == 0 {
		return time.Time{}, fmt.Errorf("%w: the leader is still applying the log", ErrUnavailable)
	}
	return n.cfg.Stamp(cmd)
}

// ForgottenExpiry returns the value for SetTime.forgotten_ms when the true time is now. It reads
// the node's whole log; see [state.CallExpiries].
func (n *Node) ForgottenExpiry(now time.Time) (ms int64, err error) {
	first, _ := n.log.FirstIndex()
	last, _ := n.log.LastIndex()
	calls := state.CallExpiries{NowMS: now.UnixMilli()}
	for i := max(first, 1); i <= last; i++ {
		var entry raft.Log
		if err := n.log.GetLog(i, &entry); err != nil {
			return 0, fmt.Errorf("%w: read entry %d: %w", ErrUnavailable, i, err)
		}
		if entry.Type == raft.LogCommand {
			calls.Add(entry.Data)
		}
	}
	err = n.ReadStale(func(v *state.View) error {
		ms = calls.Latest(v, first == 1)
		return nil
	})
	return ms, err
}

// restoreTime returns the time at which a backup is restored. If Stamp refuses, log time stays.
func (n *Node) restoreTime() time.Time {
	at, err := n.stamp(nil)
	if err != nil {
		return n.LogTime()
	}
	return at
}
