package member

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// A run that bootstraps takes minutes and gigabytes, so a member does one at a time. So does a
// block of a forest. Long blocks have a turn of their own, so that they delay short ones only if
// the memory does not suffice for both.

// queueTimeMax bounds the predicted time of the long blocks that are ahead of a new one.
const queueTimeMax = 30 * time.Minute

// longRunsMax bounds the running and waiting calls for such runs.
const longRunsMax = 4

// blocksMax bounds the running and waiting blocks of forests, and accountBlocksMax those of one
// account.
const blocksMax, accountBlocksMax = 16, 4

// checkMemory refuses a seal whose face states more memory than this member has. Authors and
// clients thus learn of it before any key is generated. Other faults of a module are left to Run.
func (r *runner) checkMemory(e *entry) error {
	faces := r.facesOf(e)
	if f := cmp.Or(faces.Row, faces.Block); f != nil {
		return r.checkCost(f.Cost, e.record.Name)
	}
	return nil
}

// facesOf returns the faces of a seal. It has none if it is a list, or its module is unreadable.
func (r *runner) facesOf(e *entry) *face.Module {
	if e.record.Kind == seal.Brain && e.faces.Load() == nil {
		if module, err := r.Blobs.ReadAll(e.record.Subject, abi.ModuleBytesMax); err == nil {
			faces, _ := face.Read(module)
			e.faces.Store(cmp.Or(faces, new(face.Module)))
		}
	}
	return cmp.Or(e.faces.Load(), new(face.Module))
}

// checkCost refuses a Plan whose face states more memory than this member has.
func (r *runner) checkCost(cost face.Cost, name string) error {
	if cost.Megabytes*1e6 <= r.MemoryBytes {
		return nil
	}
	return &api.Error{
		Reason: api.SealedBrainFailed,
		Message: fmt.Sprintf("this member has too little memory for %s: its limit for seals is %d MB",
			name, r.MemoryBytes/1e6),
		Fix: fmt.Sprintf("Ask its operator to start it with --seal-memory-bytes %dMB or more.",
			cost.Megabytes),
	}
}

// blocks returns the queue of a forest's block, and nil for other Plans.
func (b *sealedPlan) blocks() *blockQueue {
	switch {
	case b.face.Forest == nil || !b.face.IsBlock():
		return nil
	case b.face.IsLong():
		return b.runner.long
	}
	return b.runner.short
}

// enqueue takes a place in the queue of long runs, if this is one.
func (b *sealedPlan) enqueue(account abi.Address) (leave func(), err error) {
	if q := b.blocks(); q == b.runner.long {
		return q.enqueue(account, b.duration())
	} else if q != nil {
		return q.enqueue(account, 0)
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

// A blockQueue holds running and waiting blocks.
type blockQueue struct {
	// turn is held by the block that runs.
	turn ctxmutex.Mutex

	mu sync.Mutex
	// blocks counts them, work is their predicted time, and accounts has their callers.
	blocks   int
	work     time.Duration
	accounts map[abi.Address]*accountQueue
}

// An accountQueue holds the running and waiting blocks of one account.
type accountQueue struct {
	blocks int
	// turn is held by the block that has or awaits the turn of the [blockQueue].
	turn ctxmutex.Mutex
}

func newBlockQueue() *blockQueue {
	return &blockQueue{turn: ctxmutex.New(), accounts: make(map[abi.Address]*accountQueue)}
}

func (q *blockQueue) enqueue(account abi.Address, work time.Duration) (leave func(), err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := cmp.Or(q.accounts[account], &accountQueue{turn: ctxmutex.New()})
	if q.blocks == blocksMax || own.blocks == accountBlocksMax || q.work > queueTimeMax {
		return nil, api.Refuse(api.Busy, "", "this member already has %d blocks to answer, %d of them "+
			"for this account", q.blocks, own.blocks)
	}
	q.accounts[account], q.blocks, q.work = own, q.blocks+1, q.work+work
	own.blocks++
	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.blocks, q.work = q.blocks-1, q.work-work
		if own.blocks--; own.blocks == 0 {
			delete(q.accounts, account)
		}
	}, nil
}

// awaitTurn waits for earlier large runs and for memory, if this is such a run. It frees the call's
// work slot, so that other seals are served meanwhile. A block first waits for those of its own
// account, so that an account with many blocks takes turns with the others.
func (b *sealedPlan) awaitTurn(ctx context.Context, a *admission) (done func(), err error) {
	r := b.runner
	var turns, held []ctxmutex.Mutex
	bytes := min(b.face.Cost.Megabytes*1e6, r.MemoryBytes)
	switch q := b.blocks(); {
	case q != nil:
		q.mu.Lock()
		turns = append(turns, q.accounts[a.question.caller.Address].turn, q.turn)
		q.mu.Unlock()
	case b.face.Params.Bootstraps():
		turns = append(turns, r.short.turn)
	default:
		return func() {}, nil
	}
	a.freeSlot()
	unlock := func() {
		for _, turn := range slices.Backward(held) {
			turn.Unlock()
		}
	}
	for _, turn := range turns {
		if err := turn.LockContext(ctx); err != nil {
			unlock()
			return nil, err
		}
		held = append(held, turn)
	}
	if err := r.memory.Acquire(ctx, bytes); err != nil {
		unlock()
		return nil, err
	}
	r.runBytes.Add(bytes)
	return func() {
		r.runBytes.Add(-bytes)
		r.memory.Release(bytes)
		unlock()
	}, nil
}
