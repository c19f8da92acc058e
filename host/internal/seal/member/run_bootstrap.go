package member

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A run that bootstraps takes minutes and gigabytes, so a member does one at a time. So does a
// block of a forest.

// longRunsMax bounds the running and waiting calls for such runs.
const longRunsMax = 4

// blocksMax bounds the running and waiting blocks of forests, and accountBlocksMax those of one
// account.
const blocksMax, accountBlocksMax = 16, 4

// checkMemory refuses a seal whose face states more memory than this member has. Authors and
// clients thus learn of it before any key is generated. Other faults of a module are left to Run.
func (r *runner) checkMemory(e *entry) error {
	if e.record.Kind == seal.Brain && e.cost.Load() == nil {
		if module, err := r.Blobs.ReadAll(e.record.Subject, abi.ModuleBytesMax); err == nil {
			var cost face.Cost
			if faces, err := face.Read(module); err == nil {
				cost = cmp.Or(faces.Row, faces.Block).Cost
			}
			e.cost.Store(&cost)
		}
	}
	if cost := e.cost.Load(); cost != nil {
		return r.checkCost(*cost, e.record.Name)
	}
	return nil
}

// checkCost refuses a Plan whose face states more memory than this member has.
func (r *runner) checkCost(cost face.Cost, name string) error {
	if cost.Megabytes*1e6 <= r.MemoryBytes {
		return nil
	}
	return &api.Error{
		Reason: api.SealedBrainFailed,
		Message: fmt.Sprintf("this member has too little memory for %s: its limit is about %d MB",
			name, face.Cost{Megabytes: r.MemoryBytes / 1e6}.MemberMegabytes()),
		Fix: fmt.Sprintf("Ask its operator to start it with --memory-bytes %dMB or more.",
			cost.MemberMegabytes()),
	}
}

// isLongBlock reports whether the Plan is that of a forest's block.
func (b *sealedPlan) isLongBlock() bool { return b.face.Forest != nil && b.face.IsBlock() }

// enqueue takes a place in the queue of long runs, if this is one.
func (b *sealedPlan) enqueue(account abi.Address) (leave func(), err error) {
	if b.isLongBlock() {
		return b.runner.enqueueBlock(account)
	}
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

// An accountQueue holds the running and waiting blocks of one account.
type accountQueue struct {
	blocks int
	// turn is held by the block that has or awaits the runner's turn.
	turn ctxmutex.Mutex
}

func (r *runner) enqueueBlock(account abi.Address) (leave func(), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	q := cmp.Or(r.accounts[account], &accountQueue{turn: ctxmutex.New()})
	if r.blocks == blocksMax || q.blocks == accountBlocksMax {
		return nil, api.Refuse(api.Busy, "", "this member already has %d blocks to answer, %d of them "+
			"for this account", r.blocks, q.blocks)
	}
	r.accounts[account] = q
	r.blocks++
	q.blocks++
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.blocks--
		if q.blocks--; q.blocks == 0 {
			delete(r.accounts, account)
		}
	}, nil
}

// awaitTurn waits for earlier long runs, if this is one. It frees the call's work slot, so that
// other seals are served meanwhile. A block first waits for those of its own account, so that an
// account with many blocks takes turns with the others.
func (b *sealedPlan) awaitTurn(ctx context.Context, a *admission) (done func(), err error) {
	r := b.runner
	if b.face.Params.Bootstraps() {
		a.freeSlot()
		return r.turn.Unlock, r.turn.LockContext(ctx)
	}
	if !b.isLongBlock() {
		return func() {}, nil
	}
	a.freeSlot()
	r.mu.Lock()
	own := r.accounts[a.question.caller.Address].turn
	r.mu.Unlock()
	if err := own.LockContext(ctx); err != nil {
		return nil, err
	}
	if err := r.turn.LockContext(ctx); err != nil {
		own.Unlock()
		return nil, err
	}
	return func() { r.turn.Unlock(); own.Unlock() }, nil
}
