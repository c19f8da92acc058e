package member

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
)

const (
	// parkTimeout is how long an attempt continues after a pending response without a new request.
	parkTimeout = 3 * time.Second
	// parkedMax bounds those attempts, and attemptsMax all that are running. Each can hold a request.
	parkedMax   = 64
	attemptsMax = 256
)

// An attemptKey is the same for a request, its repetitions and its polls.
type attemptKey struct {
	account abi.Address
	// The strings are the fields of the SealCall.
	name, record, member, session string
	ticket                        abi.Digest
}

// An attempt is the work between the arrival of a request and its run: reading the log, opening the
// envelope, and waiting for memory and a slot. If each request did that by itself, a step that
// takes longer than wait_ms would never end, and a call would lose its place in every queue.
type attempt struct {
	key    attemptKey
	buyer  abi.Address
	cancel context.CancelFunc

	// done is closed when result and err are set.
	done   chan struct{}
	result access
	err    error

	// The table's mutex guards the rest. expiry is set while the attempt is parked, which is between
	// a pending response and the next request.
	waiters int
	expiry  *time.Timer
}

// An attemptTable holds the attempts whose results no request has taken yet.
type attemptTable struct {
	runs *runTable
	// buyerOf is [Member.BuyerOf].
	buyerOf func(account abi.Address) abi.Address

	mu       sync.Mutex
	attempts map[attemptKey]*attempt
	running  int
	// parked has the parked attempts, the oldest first.
	parked []*attempt
}

func newAttemptTable(runs *runTable, buyerOf func(abi.Address) abi.Address) *attemptTable {
	return &attemptTable{runs: runs, buyerOf: buyerOf, attempts: make(map[attemptKey]*attempt)}
}

// do waits for the attempt with a key, and starts it with find if there is none. If ctx ends with
// the cause errPending, the attempt continues for the next request.
func (t *attemptTable) do(ctx context.Context, key attemptKey, find finder) (access, error) {
	a, err := t.enter(key, t.buyerOf(key.account), find)
	if err != nil {
		return access{}, err
	}

	select {
	case <-a.done:
		t.leave(a, false)
		return a.result, a.err
	case <-ctx.Done():
		t.leave(a, isPending(ctx))
		return access{}, ctx.Err()
	}
}

// enter adds a waiter to an attempt, which it starts if necessary.
func (t *attemptTable) enter(key attemptKey, buyer abi.Address, find finder) (*attempt, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if a := t.attempts[key]; a != nil {
		t.unpark(a)
		a.waiters++
		return a, nil
	}
	if t.running == attemptsMax {
		return nil, api.Refuse(api.Busy, "", "%d calls are waiting at this member", attemptsMax)
	}

	// The initial error remains if find panics.
	ctx, cancel := context.WithCancel(t.runs.open)
	a := &attempt{
		key: key, buyer: buyer, cancel: cancel, done: make(chan struct{}), err: errBrainFailed(),
		waiters: 1,
	}
	started := t.runs.background(func(context.Context) {
		defer t.finish(a)
		a.result, a.err = find(ctx)
	})
	if !started {
		cancel()
		return nil, errStopping()
	}

	t.attempts[key] = a
	t.running++
	return a, nil
}

func (t *attemptTable) finish(a *attempt) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.running--
	close(a.done)
}

// leave removes a waiter. After the last one, it parks or cancels the attempt.
func (t *attemptTable) leave(a *attempt, park bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	// Later requests need checks of their own, even while other waiters remain.
	if !park && t.attempts[a.key] == a {
		delete(t.attempts, a.key)
	}

	a.waiters--
	switch {
	case a.waiters > 0:
	case t.attempts[a.key] != a:
		a.cancel()
	default:
		t.park(a)
	}
}

// park cancels an attempt unless a request enters it within [parkTimeout]. If there are too many,
// the buyer that has most loses its newest one. t.mu must be held.
func (t *attemptTable) park(a *attempt) {
	var expiry *time.Timer
	expiry = time.AfterFunc(parkTimeout, func() {
		t.mu.Lock()
		defer t.mu.Unlock()

		if a.expiry == expiry {
			t.drop(a)
		}
	})

	a.expiry = expiry
	t.parked = append(t.parked, a)
	if len(t.parked) <= parkedMax {
		return
	}

	counts := make(map[abi.Address]int)
	victim := a
	for _, other := range t.parked {
		counts[other.buyer]++
		if counts[other.buyer] >= counts[victim.buyer] {
			victim = other
		}
	}
	t.drop(victim)
}

// drop cancels a parked attempt. t.mu must be held.
func (t *attemptTable) drop(a *attempt) {
	t.unpark(a)
	delete(t.attempts, a.key)
	a.cancel()
}

// unpark undoes park, if the attempt is parked. t.mu must be held.
func (t *attemptTable) unpark(a *attempt) {
	if a.expiry != nil {
		a.expiry.Stop()
		a.expiry = nil
		t.parked = slices.DeleteFunc(t.parked, func(other *attempt) bool { return other == a })
	}
}
