package member

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A run that bootstraps takes minutes and gigabytes, so a member does one at a time.

// longRunsMax bounds the running and waiting calls for such runs.
const longRunsMax = 4

// checkMemory refuses a seal whose face states more memory than this member has. Authors and
// clients thus learn of it before any key is generated. Other faults of a module are left to Run.
func (r *runner) checkMemory(e *entry) error {
	if e.record.Kind == seal.Brain && e.cost.Load() == nil {
		if module, err := r.Blobs.ReadAll(e.record.Subject, abi.ModuleBytesMax); err == nil {
			var cost face.Cost
			if faces, err := face.Read(module); err == nil && faces.Row != nil {
				cost = faces.Row.Cost
			}
			e.cost.Store(&cost)
		}
	}
	cost := e.cost.Load()
	if cost == nil || cost.Megabytes*1e6 <= r.MemoryBytes {
		return nil
	}
	return &api.Error{
		Reason: api.SealedBrainFailed,
		Message: fmt.Sprintf("this member has too little memory for %s: its limit is about %d MB",
			e.record.Name, face.Cost{Megabytes: r.MemoryBytes / 1e6}.MemberMegabytes()),
		Fix: fmt.Sprintf("Ask its operator to start it with --memory-bytes %dMB or more.",
			cost.MemberMegabytes()),
	}
}

// enqueue takes a place in the queue of long runs, if the Plan bootstraps.
func (b *sealedPlan) enqueue() (leave func(), err error) {
	if !b.face.Params.Bootstraps() {
		return func() {}, nil
	}
	select {
	case b.runner.queue <- struct{}{}:
		return func() { <-b.runner.queue }, nil
	default:
		return nil, api.Refuse(api.Busy, "", "this member already has %d questions that bootstrap",
			longRunsMax)
	}
}

// awaitTurn waits for earlier long runs, if the Plan bootstraps. It frees the call's work slot, so
// that other seals are served meanwhile.
func (b *sealedPlan) awaitTurn(ctx context.Context, a *admission) (done func(), err error) {
	if !b.face.Params.Bootstraps() {
		return func() {}, nil
	}
	a.freeSlot()
	return b.runner.turn.Unlock, b.runner.turn.LockContext(ctx)
}
