//go:build linux || darwin

package effort

import (
	"context"
	"time"

	"golang.org/x/sys/unix"
)

// threadWork is a thread's CPU time at the start of a measurement. It excludes time Spent waiting
// for a CPU.
type threadWork time.Duration

// Begin starts to measure the calling thread, to which the caller must stay locked.
func Begin(now func() time.Time) Meter {
	began, err := threadTime()
	if err != nil {
		return beginClockWork(now)
	}
	return threadWork(began)
}

func (w threadWork) Spent(uint64) time.Duration {
	now, _ := threadTime() // it worked before
	return now - time.Duration(w)
}

func (w threadWork) UseUp(ctx context.Context, budget time.Duration) {
	for w.Spent(0) < budget && ctx.Err() == nil {
		for range 1_000 { // about a microsecond
		}
	}
}

func threadTime() (time.Duration, error) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t)
	return time.Duration(t.Nano()), err
}
