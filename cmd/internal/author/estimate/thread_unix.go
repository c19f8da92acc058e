//go:build linux || darwin

package estimate

import (
	"time"

	"golang.org/x/sys/unix"
)

// threadClock returns a Clock of the calling thread's CPU time.
func threadClock() Clock {
	return func() time.Duration {
		var t unix.Timespec
		_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // Both systems have this clock.
		return time.Duration(t.Nano())
	}
}
