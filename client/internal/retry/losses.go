package retry

import (
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// LossBurst is the number of tokens in a member's bucket, which gains one in each lossInterval.
	LossBurst    = 16
	lossInterval = time.Hour
)

// Losses bounds the payments that each member can keep without answering, by a token bucket. Honest
// restarts cause losses too, so only an empty bucket stops payments.
//
// A failure hits all calls in flight, which therefore share one token. Each token begins a new
// epoch, and a loss takes one only if its voucher was signed in the current epoch.
//
// The zero value is ready for use, and is safe for concurrent use. A client has one for all its
// sessions, since a member could otherwise refill its bucket by making a Brain seem outdated.
type Losses struct {
	mu      sync.Mutex
	buckets map[abi.Address]bucket
}

type bucket struct {
	// fullAt is the time at which all tokens will have returned.
	fullAt time.Time
	epoch  uint64
}

// Tokens returns the whole tokens in a member's bucket, and its epoch.
func (l *Losses) Tokens(member abi.Address, now time.Time) (tokens int, epoch uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()

	b := l.buckets[member]
	missing := (max(b.fullAt.Sub(now), 0) + lossInterval - 1) / lossInterval
	return LossBurst - int(missing), b.epoch
}

// Take records the loss of a voucher that was signed in an epoch.
func (l *Losses) Take(member abi.Address, epoch uint64, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()

	b := l.buckets[member]
	if epoch != b.epoch {
		return
	}

	refill := min(max(b.fullAt.Sub(now), 0)+lossInterval, LossBurst*lossInterval)
	if l.buckets == nil {
		l.buckets = make(map[abi.Address]bucket)
	}
	l.buckets[member] = bucket{fullAt: now.Add(refill), epoch: epoch + 1}
}
