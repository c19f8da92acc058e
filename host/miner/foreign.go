package miner

import (
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/logbook"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// foreignPatience is how long a task of a foreign Plan is left to others. If none of them takes it,
// this node does, so that the task ends with the reason.
const foreignPatience = 30 * time.Second

// foreignPlans are those that this node cannot run: a newer release registered them, or they need
// more memory. It is safe for concurrent use.
type foreignPlans struct {
	*logbook.Book

	mu    sync.Mutex
	plans map[abi.Digest]bool
}

// add notes that a task's Plan is foreign, says so in the log the first time, and reports whether
// another node may run the task.
func (f *foreignPlans) add(ctx context.Context, t *state.Task, cause error) bool {
	f.mu.Lock()
	known := f.plans[t.Plan]
	f.plans[t.Plan] = true
	f.mu.Unlock()
	if !known {
		f.Log.WarnContext(ctx, "leaving the tasks of a Brain to other nodes", "brain", t.Brain,
			"module", t.Module, "error", cause)
	}
	left := false
	err := f.Raft.ReadStale(func(v *state.View) error {
		left = hasOtherMiner(v, f.Self()) && f.waits(t, v.NowMS())
		return nil
	})
	return left && err == nil
}

// leave returns which tasks are left to other nodes; nil if none are.
func (f *foreignPlans) leave(v *state.View) func(t *state.Task) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.plans) == 0 || !hasOtherMiner(v, f.Self()) {
		return nil
	}
	now := f.Time().UnixMilli()
	return func(t *state.Task) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.plans[t.Plan] && f.waits(t, max(now, v.NowMS()))
	}
}

// waits reports whether it is too early to end a task that nobody has taken.
func (f *foreignPlans) waits(t *state.Task, nowMS int64) bool {
	return nowMS-t.SubmittedMS < foreignPatience.Milliseconds()
}
