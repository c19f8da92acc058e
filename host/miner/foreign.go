package miner

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// foreignPatience is how long a task of a foreign Plan is left to others. If none of them takes it,
// this node does, so that the task ends with the reason.
const foreignPatience = 30 * time.Second

// memoryPatience replaces it for a Plan that needs more memory, since a larger node may be busy
// with such a task for minutes.
const memoryPatience = 10 * time.Minute

// foreignPlans are those that this node cannot run: a newer release registered them, or they need
// more memory. It is safe for concurrent use.
type foreignPlans struct {
	*logbook.Book

	mu    sync.Mutex
	plans map[abi.Digest]time.Duration // the patience for each
}

// add notes that a task's Plan is foreign, says so in the log the first time, and reports whether
// another node may run the task.
func (f *foreignPlans) add(ctx context.Context, t *state.Task, cause error) bool {
	patience := foreignPatience
	if errors.Is(cause, registry.ErrMemory) {
		patience = memoryPatience
	}
	f.mu.Lock()
	_, known := f.plans[t.Plan]
	f.plans[t.Plan] = patience
	f.mu.Unlock()
	if !known {
		f.Log.WarnContext(ctx, "leaving the tasks of a Brain to other nodes", "brain", t.Brain,
			"module", t.Module, "error", cause)
	}
	left := false
	err := f.Raft.ReadStale(func(v *state.View) error {
		left = hasOtherMiner(v, f.Self()) && waits(t, v.NowMS(), patience)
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
		patience, ok := f.plans[t.Plan]
		return ok && waits(t, max(now, v.NowMS()), patience)
	}
}

// waits reports whether it is too early to end a task that nobody has taken.
func waits(t *state.Task, nowMS int64, patience time.Duration) bool {
	return nowMS-t.SubmittedMS < patience.Milliseconds()
}
