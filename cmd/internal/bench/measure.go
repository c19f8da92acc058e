package bench

import (
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
)

// samples are the durations of repetitions of one thing.
type samples []time.Duration

// timed returns how long f took.
func timed(f func() error) (time.Duration, error) {
	start := time.Now()
	err := f()
	return time.Since(start), err
}

// worked returns how long f took and its processor time, of all cores; where that is not
// known, the time that it took.
func worked(f func() error) (took, work time.Duration, err error) {
	runtime.LockOSThread() // see estimate.CPUTime
	defer runtime.UnlockOSThread()
	before := estimate.CPUTime()
	took, err = timed(f)
	if work = estimate.CPUTime() - before; work == 0 {
		work = took
	}
	return took, work, err
}

// repeat runs f at least low times, and on until the budget is spent.
func repeat(
	ctx context.Context, low int, budget time.Duration, f func() error,
) (samples, error) {
	var s samples
	for start := time.Now(); len(s) < low || time.Since(start) < budget; {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		d, err := timed(f)
		if err != nil {
			return nil, err
		}
		s = append(s, d)
	}
	return s, nil
}

func (s samples) least() time.Duration { return slices.Min(s) }

// millis is a duration in milliseconds.
func millis(d time.Duration) float64 { return float64(d.Nanoseconds()) / 1e6 }
