package client

import (
	"context"
	"time"
)

// effort is the work of the thread that began it.
type effort interface {
	// spent returns the processor time that the thread has used; the guest has used that much gas.
	spent(gas uint64) time.Duration
	// useUp works until the thread has spent so much, or ctx ends.
	useUp(ctx context.Context, budget time.Duration)
}

// clockWork is for systems that do not tell the processor time of a thread.
type clockWork struct {
	now   func() time.Time
	began time.Time
}

func beginClockWork(now func() time.Time) effort { return clockWork{now, now()} }

// spent estimates the time from the gas, because wall-clock time includes waiting for a CPU.
func (clockWork) spent(gas uint64) time.Duration { return time.Duration(gas / 2) }

func (w clockWork) useUp(ctx context.Context, budget time.Duration) {
	rest(ctx, budget-w.now().Sub(w.began))
}
