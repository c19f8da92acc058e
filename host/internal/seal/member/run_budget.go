package member

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
)

const (
	// GarbledShare is the fraction of [RunConfig.MemoryBytes] that garbled calls may reserve.
	GarbledShare = 4
	// GarbledAccountShare is that for the calls of one account.
	GarbledAccountShare = 16
	// ReserveTimeout bounds the wait for a reservation, during which the call occupies one of the
	// server's requests.
	ReserveTimeout = time.Minute
)

// A budget bounds the memory that calls have reserved, for each account and in all. Calls wait in
// their order, first for the share of their account, so that its backlog delays no other account. A
// call that exceeds a limit by itself takes all of it.
type budget struct {
	bytesMax, accountBytesMax int64

	total *semaphore.Weighted
	// reserved is in bytes, and waiting counts calls.
	reserved, waiting atomic.Int64

	mu       sync.Mutex
	accounts map[abi.Address]*budgetAccount
}

// A budgetAccount is the share of an account whose calls hold or await memory.
type budgetAccount struct {
	calls int
	share *semaphore.Weighted
}

func newBudget(bytesMax, accountBytesMax int64) *budget {
	return &budget{
		bytesMax: bytesMax, accountBytesMax: accountBytesMax, total: semaphore.NewWeighted(bytesMax),
		accounts: make(map[abi.Address]*budgetAccount),
	}
}

// reserve waits until the bytes are free, and takes them. release must be called once.
func (b *budget) reserve(
	ctx context.Context, account abi.Address, bytes int64,
) (release func(), err error) {
	b.waiting.Add(1)
	defer b.waiting.Add(-1)

	busy := api.Refuse(api.Busy, "", "this member's memory is full of answers that are still being sent")
	ctx, cancel := context.WithTimeoutCause(ctx, ReserveTimeout, busy)
	defer cancel()

	share := b.enter(account)
	ofShare := min(bytes, b.accountBytesMax)
	if share.Acquire(ctx, ofShare) != nil {
		b.leave(account)
		return nil, context.Cause(ctx)
	}

	ofTotal := min(bytes, b.bytesMax)
	if b.total.Acquire(ctx, ofTotal) != nil {
		share.Release(ofShare)
		b.leave(account)
		return nil, context.Cause(ctx)
	}
	b.reserved.Add(bytes)

	return func() {
		b.reserved.Add(-bytes)
		b.total.Release(ofTotal)
		share.Release(ofShare)
		b.leave(account)
	}, nil
}

// contended reports whether a call is waiting for memory.
func (b *budget) contended() bool { return b.waiting.Load() > 0 }

// enter adds a call to an account, and returns the account's share.
func (b *budget) enter(account abi.Address) *semaphore.Weighted {
	b.mu.Lock()
	defer b.mu.Unlock()

	own := b.accounts[account]
	if own == nil {
		own = &budgetAccount{share: semaphore.NewWeighted(b.accountBytesMax)}
		b.accounts[account] = own
	}
	own.calls++
	return own.share
}

// leave undoes enter.
func (b *budget) leave(account abi.Address) {
	b.mu.Lock()
	defer b.mu.Unlock()

	own := b.accounts[account]
	own.calls--
	if own.calls == 0 {
		delete(b.accounts, account)
	}
}
