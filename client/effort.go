package client

import (
	"context"
	"time"

	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
)

// effort measures the CPU time of the thread that started it.
type effort interface {
	// spent returns the thread's CPU time so far, given the gas that the guest has used.
	spent(gas uint64) time.Duration
	// useUp spins until the thread has used the given CPU time, or ctx ends.
	useUp(ctx context.Context, budget time.Duration)
}

// clockWork is the fallback for systems that do not report a thread's CPU time.
type clockWork struct {
	now   func() time.Time
	began time.Time
}

func beginClockWork(now func() time.Time) effort { return clockWork{now, now()} }

// spent estimates the time from the gas, because wall-clock time includes waiting for a CPU.
func (clockWork) spent(gas uint64) time.Duration { return time.Duration(gas / 2) }

func (w clockWork) useUp(ctx context.Context, budget time.Duration) {
	_ = ctxtime.Sleep(ctx, budget-w.now().Sub(w.began))
}
