// Package clocktest imitates a wall clock that was set, without changing the machine's.
package clocktest

import (
	"time"
	"unsafe"
)

// layout is that of a [time.Time] with a monotonic reading. Package time offers no way to combine
// two readings; a test checks the layout.
type layout struct {
	// wall has a flag, 33 bits of seconds since 1885, and 30 bits of nanoseconds.
	wall      uint64
	monotonic int64
	_         *time.Location
}

const (
	hasMonotonic = 1 << 63
	secondsShift = 30
	// secondsTo1970 is the time from 1885 to 1970.
	secondsTo1970 = 2682288000
)

// Step returns the reading that t would be if the wall clock had been moved by d: the monotonic
// reading stays, whereas [time.Time.Add] moves both. If t has none, as in a synctest bubble, its
// Unix time serves as one. The result must lie between the years 1885 and 2157.
func Step(t time.Time, d time.Duration) time.Time {
	wall, monotonic := t.Round(0).Add(d), t.UnixNano()
	fields := (*layout)(unsafe.Pointer(&t)) //nolint:gosec // see layout
	if fields.wall&hasMonotonic == 0 {
		fields.monotonic = monotonic
	}
	fields.wall = hasMonotonic | uint64(wall.Unix()+secondsTo1970)<<secondsShift |
		uint64(wall.Nanosecond())
	return t
}
