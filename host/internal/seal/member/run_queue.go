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
	// account. See [lane.hasRoom] for the exception.
	laneRunsMax, accountRunsMax = 16, 4
	// laneTimeMax bounds the predicted time of the runs that are ahead of a new one.
	laneTimeMax = 30 * time.Minute
	// bootstrapsMax replaces laneRunsMax for the calls that bootstrap.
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
	enqueue(a *admission) (leave func(), err error)
	// awaitTurn waits until the enqueued run may start. done ends the turn, and precedes leave.
	awaitTurn(ctx context.Context, a *admission) (done func(), err error)
}

// noQueue starts a small run at once. The run keeps its work slot, which bounds such runs.
type noQueue struct{}

func (noQueue) enqueue(*admission) (func(), error) { return func() {}, nil }

func (noQueue) awaitTurn(context.Context, *admission) (func(), error) { return func() {}, nil }

// A coreQueue starts a run that uses one goroutine when a core is free. The run keeps its work slot
// until its turn ends, which bounds the counted runs that wait.
type coreQueue struct{ cores *fairSemaphore }

func (coreQueue) enqueue(*admission) (func(), error) { return func() {}, nil }

func (q coreQueue) awaitTurn(ctx context.Context, a *admission) (func(), error) {
	freeCore, err := q.cores.acquire(ctx, a.buyer(), 1)
	if err != nil {
		return nil, err
	}

	return func() {
		freeCore()
		a.freeSlot() // The booking can take longer than the run.
	}, nil
}

// A laneQueue starts a large run when it has the turn of a lane and its bytes of memory.
type laneQueue struct {
	runner *runner
	lane   *lane
	bytes  int64
	// work is the predicted time of the run, or 0 if it is not to count towards [laneTimeMax].
	work time.Duration
}

func (q laneQueue) enqueue(a *admission) (func(), error) {
	return q.lane.enqueue(&place{account: a.question.caller.Address, buyer: a.buyer(), work: q.work})
}

func (q laneQueue) awaitTurn(ctx context.Context, a *admission) (func(), error) {
	// The wait can take minutes, during which other seals must be served.
	a.freeSlot()

	endTurn, err := q.lane.awaitTurn(ctx, a.question.caller.Address, a.buyer())
	if err != nil {
		return nil, err
	}

	r := q.runner
	bytes := min(q.bytes, r.MemoryBytes)
	if err := r.memory.Acquire(ctx, bytes); err != nil {
		endTurn()
		return nil, err
	}
	r.runBytes.Add(bytes)
	r.trimKeys()

	return func() {
		r.runBytes.Add(-bytes)
		r.memory.Release(bytes)
		endTurn()
	}, nil
}

// A lane holds large runs, of which one is in progress at a time.
type lane struct {
	// turn is held by the run in progress. Several lanes may share it.
	turn    *fairSemaphore
	runsMax int

	mu sync.Mutex
	// places has the running and waiting runs, the oldest first.
	places []*place
}

// A place is a run in a lane.
type place struct {
	account, buyer abi.Address
	// work is the predicted time of the run.
	work time.Duration
	// accountTurn is the same for all runs of an account. It is held by the one that has or awaits the
	// turn of the lane, so that the accounts of the pool take turns, too.
	accountTurn ctxmutex.Mutex
}

// enqueue adds a run, unless the lane or the account's share is full.
func (l *lane) enqueue(p *place) (leave func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	own := 0
	p.accountTurn = ctxmutex.New()
	for _, other := range l.places {
		if other.account == p.account {
			own++
			p.accountTurn = other.accountTurn
		}
	}
	if own == accountRunsMax || !l.hasRoom(p.buyer) {
		return nil, api.Refuse(api.Busy, "", "this member already has %d long runs to do, %d of them "+
			"for this account", len(l.places), own)
	}
	l.places = append(l.places, p)

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.places = slices.DeleteFunc(l.places, func(other *place) bool { return other == p })
	}, nil
}

// hasRoom reports whether the runs ahead of a buyer's new one are within the limits. A buyer's
// first run waits for only one run of each other buyer, so their backlogs do not keep it out.
// l.mu must be held.
func (l *lane) hasRoom(buyer abi.Address) bool {
	isFirst := !slices.ContainsFunc(l.places, func(p *place) bool { return p.buyer == buyer })

	var runs int
	var work time.Duration
	seen := make(map[abi.Address]bool)
	for _, p := range l.places {
		if !isFirst || !seen[p.buyer] {
			runs++
			work += p.work
		}
		seen[p.buyer] = true
	}
	return runs < l.runsMax && work <= laneTimeMax
}

// awaitTurn waits until an enqueued run of an account may start.
func (l *lane) awaitTurn(ctx context.Context, account, buyer abi.Address) (end func(), err error) {
	l.mu.Lock()
	i := slices.IndexFunc(l.places, func(p *place) bool { return p.account == account })
	accountTurn := l.places[i].accountTurn
	l.mu.Unlock()

	if err := accountTurn.LockContext(ctx); err != nil {
		return nil, err
	}

	endTurn, err := l.turn.acquire(ctx, buyer, 1)
	if err != nil {
		accountTurn.Unlock()
		return nil, err
	}

	return func() {
		endTurn()
		accountTurn.Unlock()
	}, nil
}
