// Package clocktest imitates a wall clock that was set, without changing the machine's.
package clocktest

import (
	"time"
	"unsafe"
)

// Step returns the reading that t would be if the wall clock had been moved by d: the monotonic
// reading stays, whereas [time.Time.Add] moves both. t must come from [time.Now], and the result
// must lie between the years 1885 and 2157.
func Step(t time.Time, d time.Duration) time.Time {
	// Package time cannot combine two readings, so this depends on its layout, which a test checks.
	type layout struct {
		_         uint64
		monotonic int64
		_         *time.Location
	}
	stepped := t.Add(d)
	(*layout)(unsafe.Pointer(&stepped)).monotonic -= int64(d) //nolint:gosec // see above
	return stepped
}
