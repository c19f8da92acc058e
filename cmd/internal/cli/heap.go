package cli

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"
)

const (
	// heapTarget is the size below which a client tries to keep its heap.
	heapTarget = 1400e6
	// These are the runtime's default garbage, and the least that a client allows, in percent of the
	// live heap.
	gcPercentDefault, gcPercentMin = 100, 20
	heapInterval                   = 100 * time.Millisecond
)

// gcPercent returns the garbage that a live heap may accumulate, in percent.
func gcPercent(live uint64) int {
	room := 100 * (heapTarget - float64(live)) / float64(max(1, live))
	return int(min(max(room, gcPercentMin), gcPercentDefault))
}

// PaceHeap collects garbage more often while the heap is large, until stop is called. The rows of a
// few long blocks can take a gigabyte, which the runtime would double. Unlike a memory limit, this
// never collects continuously. It leaves a GOGC of the user's alone.
func PaceHeap(ctx context.Context) (stop func()) {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(samples)
	if samples[1].Value.Uint64() != gcPercentDefault {
		return func() {}
	}

	current := gcPercentDefault
	set := func(percent int) {
		if percent != current {
			current = percent
			debug.SetGCPercent(percent)
		}
	}

	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(heapInterval)
		defer tick.Stop()

		for {
			select {
			case <-tick.C:
				metrics.Read(samples)
				set(gcPercent(samples[0].Value.Uint64()))
			case <-ctx.Done():
				set(gcPercentDefault)
				return
			}
		}
	})

	return func() {
		cancel()
		wg.Wait()
	}
}
