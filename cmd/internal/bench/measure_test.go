package bench

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/fhe/lattigo/yardstick"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

func TestRepeat(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	broken := errors.New("broken")
	n := 0
	s, err := repeat(ctx, 0, func() error { n++; return nil })
	if err != nil || n != 3 || len(s) != 3 {
		t.Errorf("%d runs, %d samples, error %v", n, len(s), err)
	}
	if _, err := repeat(ctx, 0, func() error { return broken }); !errors.Is(err, broken) {
		t.Errorf("error %v", err)
	}
	cancel()
	if _, err := repeat(ctx, time.Hour, func() error { return nil }); !errors.Is(err,
		context.Canceled) {
		t.Errorf("error %v", err)
	}
}

func TestChooseAreas(t *testing.T) {
	got, err := chooseAreas([]string{"gpu", "fhe"})
	if err != nil || len(got) != 2 || got[0].name != "gpu" || got[1].name != "fhe" {
		t.Errorf("%v, error %v", got, err)
	}
	// Those that need a GPU or models are measured only if somebody asks for them.
	got, err = chooseAreas(nil)
	if err != nil || len(got) != 2 || got[0].name != "fhe" || got[1].name != "squeeze" {
		t.Errorf("%v, error %v", got, err)
	}
	for _, areas := range [][]string{{""}, {"none"}, {"gpu", "none"}} {
		if _, err := chooseAreas(areas); !errors.Is(err, ErrArea) {
			t.Errorf("%q: error %v", areas, err)
		}
	}
}

// TestOperations: every kind of operation is found in the Plan, and in every row an engine was
// compared with something.
func TestOperations(t *testing.T) {
	o, err := newOperationsCase("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}
	f := benchfile.NewComparison("fhe", time.Unix(0, 0))
	if err := (&contest{operations: []*operationsCase{o}}).run(t.Context(), 1, nil, f); err != nil {
		t.Fatal(err)
	}
	ops := map[string]int{}
	for _, r := range f.Rows {
		ops[r.Op]++
		if r.NS <= 0 || r.ReferenceNS <= 0 || r.Ratio <= 0 || r.Cores != 1 {
			t.Errorf("%+v", r)
		}
	}
	paths := len(kernel.Paths())
	for _, op := range []string{"NTT", "INTT", "MulElementwise"} {
		if ops[op] != 5*paths {
			t.Errorf("%d rows for %s", ops[op], op)
		}
	}
	for _, op := range []string{"MulRelin", "Rotate", "Rescale"} {
		if ops[op] != paths {
			t.Errorf("%d rows for %s", ops[op], op)
		}
	}
	if err := f.Check(); err != nil {
		t.Error(err)
	}
}

// TestImpossibleTimes: on a busy machine all runs of the shorter Plan wait in the first race, so
// that its operations would seem to take nothing.
func TestImpossibleTimes(t *testing.T) {
	for _, test := range []struct {
		busy int // races
		err  error
	}{{1, nil}, {racesMax, ErrBusy}} {
		var now time.Duration
		takes := func(d time.Duration) func() error {
			return func() error { now += d; return nil }
		}
		clock := func() time.Duration { return now }
		runs := 0
		once := func() error {
			runs++
			if runs <= test.busy*roundsMin {
				now += yardstick.Repeats * time.Millisecond
			}
			return takes(time.Millisecond)()
		}
		c := contender{clock: clock, reference: clock}
		ours, theirs, err := c.race(t.Context(), once, takes((1+yardstick.Repeats)*time.Millisecond),
			takes(time.Second), time.Millisecond/2)
		if !errors.Is(err, test.err) {
			t.Errorf("%d busy races: %v", test.busy, err)
		}
		if err == nil && (ours != time.Millisecond || theirs.least() != time.Second) {
			t.Errorf("%d busy races: %s, the reference %s", test.busy, ours, theirs.least())
		}
	}
}
