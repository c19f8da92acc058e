package memory

import (
	"runtime/debug"
	"runtime/metrics"
)

// By default the runtime lets garbage grow as large as the live heap, because it expects to scan
// all of that. A node's heap is mostly keys and constants, which have no pointers and cost a
// collection almost nothing, so the default would double a busy node's memory for no gain.

const (
	// gcPercentDefault is the runtime's allowance for garbage, in percent of the live heap, and
	// gcPercentMin the least that a node gets.
	gcPercentDefault, gcPercentMin = 100, 25
	// garbageBytes is the allowance below which the default stays.
	garbageBytes = 256 << 20
)

// gcPercent returns the allowance for garbage. It is at least as large as the heap that must be
// scanned, so a large replicated state is not scanned more often.
func gcPercent(u usage) int {
	percent := 100 * max(garbageBytes, u.scanned) / max(1, u.marked)
	return int(min(max(percent, gcPercentMin), gcPercentDefault))
}

// startPacing returns a function that applies [gcPercent], and one that restores the default. Both
// leave an operator's GOGC alone.
func startPacing() (pace func(usage), restore func()) {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	if sample[0].Value.Uint64() != gcPercentDefault {
		return func(usage) {}, func() {}
	}

	current := gcPercentDefault
	set := func(percent int) {
		if percent != current { // Setting it stops the world.
			current = percent
			debug.SetGCPercent(percent)
		}
	}
	return func(u usage) { set(gcPercent(u)) }, func() { set(gcPercentDefault) }
}
