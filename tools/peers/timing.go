package main

import (
	"context"
	"math"
	"runtime"
	"time"
)

// leastTime calls f until the budget is spent, and at least [turnsMin] times. It returns the
// shortest wall-clock time of a call.
func leastTime(ctx context.Context, budget time.Duration, f func() error) (time.Duration, error) {
	least := time.Duration(math.MaxInt64)
	end := time.Now().Add(budget)

	for turn := 0; turn < turnsMin || time.Now().Before(end); turn++ {
		if err := ctx.Err(); err != nil {
			return 0, err
		}

		start := time.Now()
		if err := f(); err != nil {
			return 0, err
		}
		least = min(least, time.Since(start))
	}
	return least, nil
}

// leastCPUTime returns the least CPU time of count calls.
func leastCPUTime(count int, call func() error) (time.Duration, error) {
	least := time.Duration(math.MaxInt64)
	for range count {
		took, err := cpuTimeOf(call)
		if err != nil {
			return 0, err
		}
		least = min(least, took)
	}
	return least, nil
}

func cpuTimeOf(call func() error) (time.Duration, error) {
	// The process's CPU time is exact only for the calling thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	start := cpuTime()
	err := call()
	return cpuTime() - start, err
}
