package language

import (
	"context"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
)

// quota limits a resource for each account and in total. An amount beyond a limit is granted when
// nothing else counts against that limit, so that every valid call can be served.
type quota struct {
	accountMax, totalMax int64

	mu       sync.Mutex
	accounts map[abi.Address]int64
	total    int64
	// freed is closed at the next release. It is nil while no request has been turned down.
	freed chan struct{}
}

func newQuota(accountMax, totalMax int64) *quota {
	return &quota{accountMax: accountMax, totalMax: totalMax, accounts: map[abi.Address]int64{}}
}

// try takes an amount. If it cannot, it returns a channel that is closed when a retry may succeed.
func (q *quota) try(account abi.Address, amount int64) (retry <-chan struct{}, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := q.accounts[account]
	if own > 0 && own+amount > q.accountMax || q.total > 0 && q.total+amount > q.totalMax {
		if q.freed == nil {
			q.freed = make(chan struct{})
		}
		return q.freed, false
	}
	q.accounts[account] += amount
	q.total += amount
	return nil, true
}

// take waits until it can take an amount.
func (q *quota) take(ctx context.Context, account abi.Address, amount int64) error {
	for {
		retry, ok := q.try(account, amount)
		if ok {
			return nil
		}
		select {
		case <-retry:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (q *quota) release(account abi.Address, amount int64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.total -= amount
	if q.accounts[account] -= amount; q.accounts[account] == 0 {
		delete(q.accounts, account)
	}
	if q.freed != nil {
		close(q.freed)
		q.freed = nil
	}
}

func (q *quota) used() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.total
}
