package logbook

import (
	"context"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// LookInterval is how often the log is looked at without being told.
	LookInterval = 2 * time.Second
	// LookBatch is how many tasks are looked at, at once.
	LookBatch = 256
	// restTime is how long a proof rests that nothing could be done or said about.
	restTime = 30 * time.Second
)

// Bell wakes a loop.
type Bell chan struct{}

// NewBell returns a Bell that has not been rung.
func NewBell() Bell { return make(Bell, 1) }

// Ring wakes the loop, or has it go on when it is done.
func (b Bell) Ring() {
	select {
	case b <- struct{}{}:
	default:
	}
}

// Repeat calls next until ctx is done: immediately while next finds work, and otherwise when wake
// rings or after [LookInterval].
func Repeat(ctx context.Context, wake Bell, next func(context.Context) bool) {
	tick := time.NewTicker(LookInterval)
	defer tick.Stop()
	for ctx.Err() == nil {
		if next(ctx) {
			continue
		}
		select {
		case <-ctx.Done():
		case <-wake:
		case <-tick.C:
		}
	}
}

// Rests tracks a backoff deadline for each bundle or proof that could not be processed.
type Rests struct {
	now   func() time.Time
	mu    sync.Mutex
	until map[abi.Digest]time.Time
}

// NewRests returns an empty Rests that uses the clock now.
func NewRests(now func() time.Time) *Rests {
	return &Rests{now: now, until: make(map[abi.Digest]time.Time)}
}

// Over reports whether a bundle or a proof may be looked at now.
func (r *Rests) Over(d abi.Digest) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now().After(r.until[d])
}

// Begin lets a bundle or a proof rest.
func (r *Rests) Begin(d abi.Digest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.until) >= LookBatch {
		clear(r.until)
	}
	r.until[d] = r.now().Add(restTime)
}
