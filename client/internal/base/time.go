package base

import (
	"time"
)

// A Stopwatch measures consecutive phases.
type Stopwatch struct {
	now  func() time.Time
	last time.Time
}

// StartStopwatch begins the first phase.
func StartStopwatch(now func() time.Time) Stopwatch { return Stopwatch{now: now, last: now()} }

// Lap adds the milliseconds since the last lap to a phase.
func (s *Stopwatch) Lap(phase *float64) {
	now := s.now()
	*phase += Millis(now.Sub(s.last))
	s.last = now
}

// Skip begins the next phase, and discards the time since the last lap.
func (s *Stopwatch) Skip() { s.last = s.now() }

// Elapsed returns the time since the last lap.
func (s *Stopwatch) Elapsed() time.Duration { return s.now().Sub(s.last) }

// Millis converts a duration to milliseconds with three decimals.
func Millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
