package memory

import (
	"context"
	"log/slog"
	"math"
	"runtime"
	"runtime/debug"
	"sync"
	"testing"
)

func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name          string
		u             usage
		exempt, limit int64
		crowded       bool
	}{
		{"idle", usage{resident: 100, mapped: 100, live: 50}, 0, 1000, false},
		{"code outside the heap", usage{resident: 700, mapped: 400, live: 300}, 0, 700, false},
		{"full caches", usage{resident: 900, mapped: 600, live: 550}, 0, 700, true},
		{"work beyond the limit", usage{resident: 2000, mapped: 2000, live: 2000}, 0, 2200, true},
		{"a library on the heap", usage{resident: 2500, mapped: 2500, live: 2400}, 2000, 3000, false},
		{"a model outside it", usage{resident: 2500, mapped: 500, live: 400}, 2000, 1000, false},
		{"resident size unknown", usage{mapped: 500, live: 400}, 0, 1000, false},
	} {
		g := Governor{Limit: 1000, Exempt: func() int64 { return c.exempt }}
		if limit, crowded := g.plan(c.u, g.Allowed()); limit != c.limit || crowded != c.crowded {
			t.Errorf("%s: limit %d, crowded %t; want %d, %t", c.name, limit, crowded, c.limit, c.crowded)
		}
	}
	huge := Governor{Limit: math.MaxInt64, Exempt: func() int64 { return 1 }}
	if huge.Allowed() != math.MaxInt64 {
		t.Errorf("the sum overflows to %d", huge.Allowed())
	}
}

func TestRunShrinksAndRestoresTheLimit(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	during := before
	Governor{
		Limit: 1 << 10, Exempt: func() int64 { return 0 }, Log: slog.New(slog.DiscardHandler),
		Shrink: func() bool {
			during = debug.SetMemoryLimit(-1)
			cancel()
			return true
		},
	}.Run(ctx)
	if after := debug.SetMemoryLimit(-1); during >= before || after != before {
		t.Errorf("the runtime's limit went from %d to %d to %d", before, during, after)
	}
}

func TestGarbageFollowsTheScannedHeap(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		marked, scanned int64
		want            int
	}{
		{0, 0, 100},
		{200 * mb, 10 * mb, 100},
		{512 * mb, 10 * mb, 50},
		{8000 * mb, 10 * mb, 25},
		{2000 * mb, 1500 * mb, 75},
	} {
		if got := gcPercent(usage{marked: c.marked, scanned: c.scanned}); got != c.want {
			t.Errorf("%d MB, of which %d are scanned, allow %d %%, want %d", c.marked/mb, c.scanned/mb, got,
				c.want)
		}
	}
}

func TestPacingLeavesGOGCAlone(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercentDefault))

	for initial, want := range map[int]int{gcPercentDefault: gcPercentMin, 400: 400} {
		debug.SetGCPercent(initial)
		pace, restore := startPacing()
		pace(usage{marked: 1 << 40})
		during := debug.SetGCPercent(want)
		restore()

		if after := debug.SetGCPercent(initial); during != want || after != initial {
			t.Errorf("GOGC went from %d to %d to %d, want %d in between", initial, during, after, want)
		}
	}
}

func TestIdleProcessReleasesOnce(t *testing.T) {
	const kept = 100 << 20
	var u usage
	var expiries, releases int
	w := idleWatch{
		expire:  func() { expiries++ },
		release: func() int64 { releases++; u.mapped = kept; return kept },
	}
	pass := func(windows int, allocated int64, wantExpiries, wantReleases int) {
		t.Helper()
		for range windows {
			u.allocated += allocated
			for range windowTicks {
				w.tick(u)
			}
		}
		if expiries != wantExpiries || releases != wantReleases {
			t.Fatalf("%d expiries and %d releases, want %d and %d", expiries, releases, wantExpiries,
				wantReleases)
		}
	}

	u.mapped = 10 * kept
	pass(3, 2*idleBytes, 0, 0)
	pass(1, idleBytes/2, 0, 1)
	pass(5, idleBytes/2, 0, 1)

	// The expired values are garbage, which is released too.
	period := expiryTicks / windowTicks
	pass(period-9, 0, 1, 2)

	// Values expire under load as well.
	pass(period, 2*idleBytes, 2, 2)
}

func TestReleaseReturnsPooledBuffers(t *testing.T) {
	const buffers, size = 8, 8 << 20
	before := release()

	var pool sync.Pool
	for range buffers {
		pool.Put(new([size]byte))
	}
	if grown := release() - before; grown > size {
		t.Errorf("%d bytes of %d stay mapped", grown, buffers*size)
	}
	runtime.KeepAlive(&pool)
}
