package clock

import "time"

// Pad hides the duration of work that began at start: it returns at the end of the current period.
// It spins, because the error of a sleep depends on the sleep's length.
func Pad(now func() time.Time, start time.Time, period time.Duration) {
	elapsed := now().Sub(start)
	for end := elapsed.Truncate(period) + period; elapsed < end; {
		elapsed = now().Sub(start)
	}
}
