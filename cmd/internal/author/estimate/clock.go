package estimate

import (
	"runtime"
	"time"
)

// A Clock returns the time elapsed since an arbitrary origin. [CPUTime] is a Clock.
type Clock func() time.Duration

// WallClock returns a Clock that measures real time.
func WallClock() Clock {
	start := time.Now()
	return func() time.Duration { return time.Since(start) }
}

// Time calls f and returns its duration.
func (c Clock) Time(f func() error) (time.Duration, error) {
	runtime.LockOSThread() // see CPUTime
	defer runtime.UnlockOSThread()
	start := c()
	err := f()
	return c() - start, err
}
