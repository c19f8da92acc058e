// Package effort measures and pads the CPU time of a thread, so that the moment of the next call
// tells a node nothing about the work before it. It also tells a lack of time from a fault of the
// guest.
package effort

import (
	"context"
	"time"

	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
)

// A Meter measures the CPU time of the thread that started it.
type Meter interface {
	// Spent returns the thread's CPU time so far, given the gas that the guest has used.
	Spent(gas uint64) time.Duration
	// UseUp spins until the thread has used the given CPU time, or ctx ends.
	UseUp(ctx context.Context, budget time.Duration)
}

// clockWork is the fallback for systems that do not report a thread's CPU time.
type clockWork struct {
	now   func() time.Time
	began time.Time
}

func beginClockWork(now func() time.Time) Meter { return clockWork{now, now()} }

// Spent estimates the time from the gas, because wall-clock time includes waiting for a CPU.
func (clockWork) Spent(gas uint64) time.Duration { return time.Duration(gas / 2) }

func (w clockWork) UseUp(ctx context.Context, budget time.Duration) {
	_ = ctxtime.Sleep(ctx, budget-w.now().Sub(w.began))
}
