package memory

import (
	"context"
	"log/slog"
	"math"
	"runtime/debug"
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
