//go:build !linux && !darwin

package effort

import "time"

// Begin starts to measure the calling thread, to which the caller must stay locked.
func Begin(now func() time.Time) Meter { return beginClockWork(now) }
