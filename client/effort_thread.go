//go:build linux || darwin

package client

import (
	"context"
	"time"

	"golang.org/x/sys/unix"
)

// threadWork is a thread's CPU time at the start of a measurement. It excludes time spent waiting
// for a CPU.
type threadWork time.Duration

func beginEffort(now func() time.Time) effort {
	began, err := threadTime()
	if err != nil {
		return beginClockWork(now)
	}
	return threadWork(began)
}

func (w threadWork) spent(uint64) time.Duration {
	now, _ := threadTime() // it worked before
	return now - time.Duration(w)
}

func (w threadWork) useUp(ctx context.Context, budget time.Duration) {
	for w.spent(0) < budget && ctx.Err() == nil {
		for range 1_000 { // about a microsecond
		}
	}
}

func threadTime() (time.Duration, error) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t)
	return time.Duration(t.Nano()), err
}
