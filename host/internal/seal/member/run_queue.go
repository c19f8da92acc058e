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

const (
	// laneRunsMax bounds the running and waiting calls of a lane, and accountRunsMax those of one
	// account.
	laneRunsMax, accountRunsMax = 16, 4
	// laneTimeMax bounds the predicted time of the runs that are ahead of a new one.
	laneTimeMax = 30 * time.Minute
	// bootstrapsMax bounds the running and waiting calls that bootstrap.
	bootstrapsMax = 4
)

// checkMemory refuses a seal whose face states more memory than this member has. Authors and
// clients thus learn of it before any key is generated. Other faults of a module are left to Run.
// If the author consents to garbling, the memory for that suffices.
func (r *runner) checkMemory(e *entry) error {
	faces := r.facesOf(e)
	if faces.Garbled != nil && r.checkGarbling(e) == nil {
		return nil
	}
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

// A queue decides when one run starts. It has two steps, so that a full queue refuses a call before
// it is counted, while only a counted call can hold a turn.
type queue interface {
	// enqueue takes a place without waiting, or refuses the call. leave gives the place up.
	enqueue(account abi.Address) (leave func(), err error)
	// awaitTurn waits until the enqueued run may start. done ends the turn, and precedes leave.
	awaitTurn(ctx context.Context, a *admission) (done func(), err error)
}

// noQueue starts a small run at once. The run keeps its work slot, which bounds such runs.
type noQueue struct{}

func (noQueue) enqueue(abi.Address) (func(), error) { return func() {}, nil }

func (noQueue) awaitTurn(context.Context, *admission) (func(), error) { return func() {}, nil }

// A coreQueue starts a run that uses one goroutine when a core is free. The run keeps its work slot
// until its turn ends, which bounds the counted runs that wait.
type coreQueue struct{ cores ctxmutex.Mutex }

func (coreQueue) enqueue(abi.Address) (func(), error) { return func() {}, nil }

func (q coreQueue) awaitTurn(ctx context.Context, a *admission) (func(), error) {
	if err := q.cores.LockContext(ctx); err != nil {
		return nil, err
	}

	return func() {
		q.cores.Unlock()
		a.freeSlot() // The booking can take longer than the run.
	}, nil
}

// A bootstrapQueue starts a run that bootstraps when it has a turn and its bytes of memory.
type bootstrapQueue struct {
	runner *runner
	turn   ctxmutex.Mutex
	bytes  int64
}

func (q bootstrapQueue) enqueue(abi.Address) (func(), error) {
	select {
	case q.runner.bootstraps <- struct{}{}:
		return func() { <-q.runner.bootstraps }, nil
	default:
		return nil, api.Refuse(api.Busy, "", "this member already has %d questions that bootstrap",
			bootstrapsMax)
	}
}

func (q bootstrapQueue) awaitTurn(ctx context.Context, a *admission) (func(), error) {
	return q.runner.reserve(ctx, a, q.bytes, q.turn)
}

// A fairQueue starts a large run when it has the turn of a lane and its bytes of memory. The run
// first waits for those of its own account, so that an account with many runs takes turns with the
// others.
type fairQueue struct {
	runner *runner
	lane   *lane
	bytes  int64
	// work is the predicted time of the run, or 0 if it is not to count towards [laneTimeMax].
	work time.Duration
}

func (q fairQueue) enqueue(account abi.Address) (func(), error) {
	return q.lane.enqueue(account, q.work)
}

func (q fairQueue) awaitTurn(ctx context.Context, a *admission) (func(), error) {
	accountTurn := q.lane.turnOf(a.question.caller.Address)
	return q.runner.reserve(ctx, a, q.bytes, accountTurn, q.lane.turn)
}

// A lane holds large runs, of which one is in progress at a time.
type lane struct {
	// turn is held by the run in progress.
	turn ctxmutex.Mutex

	mu sync.Mutex
	// runs counts all runs, work is their predicted time, and accounts has their callers.
	runs     int
	work     time.Duration
	accounts map[abi.Address]*laneAccount
}

// A laneAccount holds the runs of one account in a lane.
type laneAccount struct {
	runs int
	// turn is held by the run that has or awaits the turn of the lane.
	turn ctxmutex.Mutex
}

func newLane() *lane {
	return &lane{turn: ctxmutex.New(), accounts: make(map[abi.Address]*laneAccount)}
}

// enqueue adds a run with its predicted time, unless the lane or the account's share is full.
func (l *lane) enqueue(account abi.Address, work time.Duration) (leave func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	own := l.accounts[account]
	if own == nil {
		own = &laneAccount{turn: ctxmutex.New()}
	}
	if l.runs == laneRunsMax || own.runs == accountRunsMax || l.work > laneTimeMax {
		return nil, api.Refuse(api.Busy, "", "this member already has %d blocks to answer, %d of them "+
			"for this account", l.runs, own.runs)
	}

	l.runs++
	l.work += work
	own.runs++
	l.accounts[account] = own

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()

		l.runs--
		l.work -= work
		own.runs--
		if own.runs == 0 {
			delete(l.accounts, account)
		}
	}, nil
}

// turnOf returns the turn of an account that has a run in the lane.
func (l *lane) turnOf(account abi.Address) ctxmutex.Mutex {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.accounts[account].turn
}

// reserve takes the turns in their order, and then the memory of a large run. done releases all of
// them.
func (r *runner) reserve(
	ctx context.Context, a *admission, bytes int64, turns ...ctxmutex.Mutex,
) (done func(), err error) {
	// The wait can take minutes, during which other seals must be served.
	a.freeSlot()

	for i, turn := range turns {
		if err := turn.LockContext(ctx); err != nil {
			unlockAll(turns[:i])
			return nil, err
		}
	}

	bytes = min(bytes, r.MemoryBytes)
	if err := r.memory.Acquire(ctx, bytes); err != nil {
		unlockAll(turns)
		return nil, err
	}
	r.runBytes.Add(bytes)
	r.trimKeys()

	return func() {
		r.runBytes.Add(-bytes)
		r.memory.Release(bytes)
		unlockAll(turns)
	}, nil
}

func unlockAll(turns []ctxmutex.Mutex) {
	for _, turn := range slices.Backward(turns) {
		turn.Unlock()
	}
}
