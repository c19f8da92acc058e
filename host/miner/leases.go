package miner

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/host/internal/logbook"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// ReleaseLeases releases the tasks that this node was running when its process ended abruptly, so
// that the tasks need not wait for the end of their leases. The node keeps the proofs that it owes,
// and makes them now.
func (m *Miner) ReleaseLeases(ctx context.Context) error {
	return m.release(ctx, false, (*state.Task).Executing)
}

// HandBack releases this node's leases at shutdown. A proof resumes after the next start if no
// other node could make it. Where all nodes stop at once there is soon no leader to ask; a node
// that has leased nothing, as far as it knows, does not wait for one.
func (m *Miner) HandBack(ctx context.Context) error {
	others, idle := false, false
	look := func(v *state.View) error {
		idle = len(v.LeasedTasks(m.Self())) == 0
		for _, n := range v.Nodes() {
			others = others || (n.Miner && !n.Released && n.Address != m.Self())
		}
		return nil
	}
	err := m.Raft.Read(ctx, look)
	if logbook.IsTransient(err) {
		if err = m.Raft.ReadStale(look); err == nil && !idle {
			err = m.Await(ctx, look)
		}
	}
	if err != nil || idle {
		return err
	}
	return m.release(ctx, true, func(t *state.Task) bool { return others || t.Executing() })
}

// release gives back those of the node's leases that match.
func (m *Miner) release(ctx context.Context, stops bool, match func(*state.Task) bool) error {
	message := "the node was restarted"
	if stops {
		message = "the node is stopping"
	}
	self := m.Self()
	var held []state.Task
	err := m.Await(ctx, func(v *state.View) error {
		held = v.LeasedTasks(self)
		return nil
	})
	for i := range held {
		t := &held[i]
		if err != nil || !match(t) {
			continue
		}
		_, err = logbook.ProposeOwn(ctx, m.Book, &raftlogv1.FailTask{
			TaskId: t.ID[:], Node: self[:], Fence: uint64(t.Current().Fence),
			Code:    raftlogv1.FailureCode_FAILURE_CODE_INTERNAL,
			Message: message, Retryable: true, Returned: stops,
		})
		if _, refused := errors.AsType[*state.Error](err); refused {
			err = nil // the task ended meanwhile, or is somebody else's
		}
	}
	return err
}
