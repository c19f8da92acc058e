// Package memory keeps the resident memory of a process near a limit.
//
// The Go runtime's soft limit covers only the memory that the runtime maps, and cannot free
// anything that is still referenced. A [Governor] therefore lowers that limit by the memory outside
// the runtime (compiled Wasm, mapped files, the binary), and shrinks the caches when the live heap
// leaves the garbage collector too little room. It never fails an allocation: work that needs more
// than the limit still runs.
//
// Below the limit, the Governor keeps garbage in proportion, lets unused cached values expire, and
// returns the free memory of an idle process to the operating system.
package memory

import (
	"context"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"time"
)

// interval is the time between two adjustments.
const interval = 200 * time.Millisecond

// Governor enforces a limit. The runtime's limit is global, so a process should run only one.
type Governor struct {
	// Limit is the limit in bytes.
	Limit int64
	// Exempt returns the bytes in use that have limits of their own and do not count.
	Exempt func() int64
	// Shrink evicts some cached values, and reports whether there were any.
	Shrink func() bool
	// Expire evicts the cached values that have not been used since its previous call.
	Expire func()
	// Freed signals that large values have become garbage, whose memory is then returned at once.
	Freed <-chan struct{}
	Log   *slog.Logger
}

// usage is a measurement of the process, in bytes.
type usage struct {
	// resident is 0 if the operating system does not report it.
	resident int64
	// mapped is the memory that counts towards the runtime's limit.
	mapped int64
	// live is the part of mapped that the last garbage collection could not free.
	live int64
	// marked is the heap's part of live, and scanned the part of the heap that has pointers.
	marked, scanned int64
	// allocated counts all allocations since the start.
	allocated int64
}

// Allowed returns the limit plus the exempt memory that is in use.
func (g Governor) Allowed() int64 { return g.Limit + min(g.Exempt(), 1<<63-1-g.Limit) }

// Run enforces the limit until ctx ends, and then restores the runtime's limit. A lower GOMEMLIMIT
// stays in effect.
func (g Governor) Run(ctx context.Context) {
	initial := debug.SetMemoryLimit(-1)
	defer debug.SetMemoryLimit(initial)
	pace, restore := startPacing()
	defer restore()

	tick := time.NewTicker(interval)
	defer tick.Stop()
	idle := idleWatch{expire: g.Expire, release: release}

	for warned := false; ; {
		u, allowed := measure(), g.Allowed()
		pace(u)
		idle.tick(u)

		limit, crowded := g.plan(u, allowed)
		debug.SetMemoryLimit(min(limit, initial))
		switch {
		case !crowded:
			warned = false
		case g.Shrink():
			runtime.GC() // the next measurement must not count the evicted values
		case !warned && u.resident-allowed > allowed/5:
			warned = true
			g.Log.WarnContext(ctx, "the running work needs more memory than --memory-bytes allows: "+
				"raise it, or lower --workers", "resident_bytes", u.resident, "limit_bytes", allowed)
		}
		select {
		case <-ctx.Done():
			return
		case <-g.Freed:
			release()
		case <-tick.C:
		}
	}
}

// plan returns the runtime's limit, and whether the caches should shrink.
func (g Governor) plan(u usage, allowed int64) (limit int64, crowded bool) {
	limit = allowed - max(0, u.resident-u.mapped)
	crowded = limit-u.live < g.Limit/5
	// With a limit at or below the live heap, the collector would run continuously.
	return max(limit, u.live+max(u.live, g.Limit)/10), crowded
}

func measure() usage {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/scan/heap:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
	}
	metrics.Read(samples)
	value := func(i int) int64 { return int64(samples[i].Value.Uint64()) }
	total, released, free, objects, marked := value(0), value(1), value(2), value(3), value(4)
	mapped := total - released
	return usage{
		resident: resident(), mapped: mapped, live: mapped - free - objects + marked, marked: marked,
		scanned: value(5), allocated: value(6),
	}
}

// resident returns the resident set size on Linux, and 0 elsewhere.
func resident() int64 {
	text, err := os.ReadFile("/proc/self/statm")
	fields := strings.Fields(string(text))
	if err != nil || len(fields) < 2 {
		return 0
	}
	pages, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return 0
	}
	return pages * int64(os.Getpagesize())
}
