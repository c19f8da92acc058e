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

// worked returns the processor time of f, on all cores; where that is not known, the time that it
// took.
func worked(f func() error) (work time.Duration, _ error) {
	runtime.LockOSThread() // see estimate.CPUTime
	defer runtime.UnlockOSThread()
	before := estimate.CPUTime()
	took, err := timed(f)
	if work = estimate.CPUTime() - before; work == 0 {
		work = took
	}
	return work, err
}

// repeat runs f at least roundsMin times, and on until the budget is spent.
func repeat(ctx context.Context, budget time.Duration, f func() error) (samples, error) {
	var s samples
	for start := time.Now(); len(s) < roundsMin || time.Since(start) < budget; {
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
