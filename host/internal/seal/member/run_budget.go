package member

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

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

// A budget bounds the memory that calls have reserved, for each account and in all. A call first
// waits for the share of its account, so that its backlog delays no other account. A call that
// exceeds a limit by itself takes all of it.
//
// A slow reader keeps its memory for minutes. So if one buyer holds all of it, with one large call
// or with many accounts of the pool, the others together can still reserve one account's share.
type budget struct {
	accountBytesMax int64

	total *fairSemaphore
	// reserved is in bytes, and waiting counts calls.
	reserved, waiting atomic.Int64

	mu       sync.Mutex
	accounts map[abi.Address]*budgetAccount
}

// A budgetAccount is the share of an account whose calls hold or await memory.
type budgetAccount struct {
	calls int
	share *fairSemaphore
}

func newBudget(bytesMax, accountBytesMax int64) *budget {
	return &budget{
		accountBytesMax: accountBytesMax, total: newFairSemaphore(bytesMax, accountBytesMax),
		accounts: make(map[abi.Address]*budgetAccount),
	}
}

// reserve waits until the bytes are free, and takes them. release must be called once.
func (b *budget) reserve(
	ctx context.Context, account, buyer abi.Address, bytes int64,
) (release func(), err error) {
	b.waiting.Add(1)
	defer b.waiting.Add(-1)

	busy := api.Refuse(api.Busy, "", "this member's memory is full of answers that are still being sent")
	ctx, cancel := context.WithTimeoutCause(ctx, ReserveTimeout, busy)
	defer cancel()

	releaseShare, err := b.enter(account).acquire(ctx, buyer, bytes)
	if err != nil {
		b.leave(account)
		return nil, context.Cause(ctx)
	}

	releaseTotal, err := b.total.acquire(ctx, buyer, bytes)
	if err != nil {
		releaseShare()
		b.leave(account)
		return nil, context.Cause(ctx)
	}
	b.reserved.Add(bytes)

	return func() {
		b.reserved.Add(-bytes)
		releaseTotal()
		releaseShare()
		b.leave(account)
	}, nil
}

// contended reports whether a call is waiting for memory that an account could free. A call that
// waits for the share of another account is not.
func (b *budget) contended(account abi.Address) bool {
	b.mu.Lock()
	own := b.accounts[account]
	b.mu.Unlock()

	return b.total.contended() || own != nil && own.share.contended()
}

// enter adds a call to an account, and returns the account's share.
func (b *budget) enter(account abi.Address) *fairSemaphore {
	b.mu.Lock()
	defer b.mu.Unlock()

	own := b.accounts[account]
	if own == nil {
		own = &budgetAccount{share: newFairSemaphore(b.accountBytesMax, 0)}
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
