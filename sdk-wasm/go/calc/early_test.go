//go:build !wasip1

package calc

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

func TestPreparedModuleRunsNoFunction(t *testing.T) {
	var runs int
	p, err := plan(func(b *Brain) {
		runs++
		describe(b)
		x := b.Number("x", 0, 1, "")
		b.Answer("y", Encrypt(x.Add(1)).Mul(3).Decrypt(0.01).Sub(x), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	runs = 0
	for _, x := range []float64{0.25, 1} {
		answer, _, err := p.ask(t, Request{"x": x}, 0)
		if err != nil || math.Abs(answer.Numbers["y"]-(2*x+3)) > 1e-6 || runs > 0 {
			t.Errorf("%v gives %v after %d runs; %v", x, answer, runs, err)
		}
	}
}

func TestMapOnTheClientRestrictsAnEarlyRun(t *testing.T) {
	same := func(v Value) Value { return v }
	mapped := func(v Value) Value { return v.Map(math.Exp) }

	for name, c := range map[string]struct {
		before, between, after func(Value) Value
		public                 bool
		want                   string
	}{
		"no Map":         {same, same, same, true, "always"},
		"on the node":    {same, mapped, same, true, "always"},
		"before Encrypt": {mapped, same, same, false, "if last"},
		"after Decrypt":  {same, same, mapped, false, "if last"},
		"with variants":  {same, same, mapped, true, ""},
	} {
		module := guest.Module{Trace: tracer(func(b *Brain) {
			describe(b)
			if c.public {
				b.Public("mode", "a", "b")
			}
			x := Encrypt(c.before(b.Number("x", 0, 1, "")))
			b.Answer("y", c.after(c.between(x).Decrypt(0.01)), "")
		})}

		response := guest.ParseEntries(module.Respond(nil))
		if got := response["early"]; got != c.want || response["mistake"] != "" {
			t.Errorf("%s: got %q, want %q; %s", name, got, c.want, response["mistake"])
		}
	}
}
