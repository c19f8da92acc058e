//go:build !wasip1

package calc

import (
	"math"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/series"
)

// rates is in another order than the category that looks it up.
const rates = "region,base,rate\nsouth,20,0.5\nnorth,10,0.25\n"

// premium has an encrypted category, a secret table, optional inputs, and the request's values
// after Decrypt.
func premium(b *Brain) {
	describe(b)
	region := b.Category("region", "north", "south")
	age := b.Number("age", 18, 80, "years")
	sum := b.Number("sum", 1, 100, "")
	smoker := b.Boolean("smoker")
	b.Default("age", 40)
	b.Default("smoker", false)
	sum.Div(age).Require(0, 5)

	row := b.SecretTable("rates.csv", 0, 30).Lookup(region.Encrypt())
	rate := row.At(1).Mul(Encrypt(age)).Add(row.At(0)).Decrypt(0.1)

	total := If(smoker, rate.Mul(2), rate).Mul(sum)
	b.Answer("total", total, "")
	b.Answer("age given", b.Has("age"), "")
	b.Label(total, "cheap", 100, "dear")
}

func TestNativeRunAndModuleAgree(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("rates.csv", []byte(rates), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := plan(premium, guest.Entries{"table:rates.csv": rates})
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		request      Request
		total, given float64
		label        string
		refusal      string
	}{
		{Request{"region": "north", "sum": 2.0}, 40, 0, "cheap", ""},
		{Request{"region": "south", "sum": 2.0, "age": 20.0, "smoker": true}, 120, 1, "dear", ""},
		{request: Request{"region": "south"}, refusal: "sum is missing"},
		{request: Request{"region": "east", "sum": 2.0}, refusal: "region must be one of north, south"},
		{request: Request{"region": "south", "sum": 101.0}, refusal: "sum is 101, outside 1 to 100"},
		{request: Request{"region": "south", "sum": math.NaN()}, refusal: "sum is NaN"},
		{request: Request{"region": "south", "sum": 99.0, "age": 18.0}, refusal: "computed from age, sum"},
	} {
		exact, exactErr := Exact(premium, c.request)
		answer, _, moduleErr := p.ask(t, c.request, 0)

		for i, err := range []error{exactErr, moduleErr} {
			got := []Answer{exact, answer}[i]
			if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("run %d of %v: got %v, want %q", i, c.request, err, c.refusal)
			}
			if math.Abs(got.Numbers["total"]-c.total) > 1e-6 || got.Numbers["age given"] != c.given ||
				got.Label != c.label {
				t.Errorf("run %d of %v: got %v", i, c.request, got)
			}
		}
	}

	if _, err := Exact(premium, Request{"region": "north", "sum": 2, "agee": 30}); err == nil {
		t.Error("an unknown field was ignored")
	}
}

func TestOperationsOnTheClient(t *testing.T) {
	for name, c := range map[string]struct {
		apply func(x Value) Value
		want  []float64
	}{
		"IsAbove":   {func(x Value) Value { return x.IsAbove(1) }, []float64{0, 0, 1}},
		"IsAtLeast": {func(x Value) Value { return x.IsAtLeast(1) }, []float64{0, 1, 1}},
		"IsBelow":   {func(x Value) Value { return x.IsBelow(1) }, []float64{1, 0, 0}},
		"IsAtMost":  {func(x Value) Value { return x.IsAtMost(1) }, []float64{1, 1, 0}},
		"Round":     {Value.Round, []float64{-2, 1, 3}},
		"Floor":     {Value.Floor, []float64{-2, 1, 2}},
		"Ceil":      {Value.Ceil, []float64{-1, 1, 3}},
		"Clamp":     {func(x Value) Value { return x.Clamp(0, 2) }, []float64{0, 1, 2}},
		"Pow":       {func(x Value) Value { return x.Pow(4) }, []float64{5.0625, 1, 39.0625}},
		"Largest":   {Value.Largest, []float64{2.5}},
		"Smallest":  {Value.Smallest, []float64{-1.5}},
		"Mean":      {Value.Mean, []float64{2.0 / 3}},
	} {
		answer, err := Exact(func(b *Brain) {
			describe(b)
			result := c.apply(Encrypt(b.Array("x", 3, -3, 3, "")).Decrypt(1))
			for i := range result.Len() {
				b.Answer("abc"[i:i+1], result.At(i), "")
			}
		}, Request{"x": []float64{-1.5, 1, 2.5}})

		for i, want := range c.want {
			if err != nil || answer.Numbers["abc"[i:i+1]] != want {
				t.Errorf("%s gives %v, %v; want %v", name, answer.Numbers, err, c.want)
			}
		}
	}
}

func TestLabelIsOpenIfTheErrorCanChangeIt(t *testing.T) {
	for name, label := range map[string]func(b *Brain, v Value){
		"bands":    func(b *Brain, v Value) { b.Label(v.At(0), "low", 0.4, "high") },
		"smallest": func(b *Brain, v Value) { b.LabelSmallest(v, []string{"low", "high", "high"}) },
		"largest":  func(b *Brain, v Value) { b.LabelLargest(v.Neg(), []string{"low", "high", "high"}) },
	} {
		p, err := plan(func(b *Brain) {
			describe(b)
			label(b, Encrypt(b.Array("x", 3, 0, 1, "")).Decrypt(1))
		}, nil)
		if err != nil {
			t.Fatal(err)
		}

		// The last two elements always tie, but have the same label.
		for x, want := range map[float64]string{0.3: "low", 0.4: "", 0.5: "high"} {
			answer, errs, _ := p.ask(t, Request{"x": []float64{x, 0.4, 0.4}}, 0.01)
			if errs.Label != want || answer.Label == "" {
				t.Errorf("%s of %v: the answer has %q, and the error run %q", name, x, answer.Label, errs.Label)
			}
		}
	}
}

func TestSquareRootOfADecryptedZero(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		squared := Encrypt(b.Number("x", -1, 1, "")).Sub(0.5).Square()
		b.Answer("distance", squared.Decrypt(1).Sqrt(), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, _ := p.ask(t, Request{"x": 0.5}, -0.01)
	if answer.Numbers["distance"] != 0 || errs.Numbers["distance"] > 0.001 {
		t.Errorf("got %v ± %v, want 0", answer.Numbers, errs.Numbers)
	}
}

func TestWorkIsShared(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		x := Encrypt(b.Array("x", 2, -1, 1, ""))
		near := x.Sub([]float64{0.1, 0.2}).Square().Sum()
		far := x.Sub([]float64{3, 4}).Square().Sum()
		sum := near.Add(far)
		curve := sum.Div(9).Exp().Neg().Exp().Clamp(0.01, 0.2)
		b.Answer("sum", Join(curve, curve.Mul(2), sum.Sub(curve)).Decrypt(1).Sum(), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	products := slices.DeleteFunc(p.Steps, func(s map[string]any) bool { return s["op"] != "mul" })
	if len(products) != 1 || len(p.Series) != 1 {
		t.Errorf("got %d products and %d series, want one of each", len(products), len(p.Series))
	}
}

func TestPlanDoesNotDependOnSecrets(t *testing.T) {
	var responses []guest.Entries
	for _, text := range []string{rates, "region,base,rate\nsouth,0,0\nnorth,30,0\n"} {
		p, err := plan(premium, guest.Entries{"table:rates.csv": text})
		if err != nil {
			t.Fatal(err)
		}

		description := guest.ParseEntries(p.module.Respond(guest.Entries{"table:rates.csv": text}))
		p.response["description"] = description["report"] + description["tables"] +
			description["module_tables"]
		responses = append(responses, p.response)
	}

	for name, content := range responses[0] {
		if same := content == responses[1][name]; same != (name != "constants") {
			t.Errorf("%s is the same for both tables: %v", name, same)
		}
	}
}

func TestUnstableFunctionIsRefused(t *testing.T) {
	for name, differ := range map[string]func(b *Brain, x Value, run int){
		"weight":  func(b *Brain, x Value, run int) { b.Label(x.Mul(run), "a", 1, "b") },
		"limit":   func(b *Brain, x Value, run int) { b.Label(x, "a", run, "b") },
		"default": func(b *Brain, x Value, run int) { b.Default("x", run); b.Label(x, "a", 1, "b") },
	} {
		runs := 0
		unstable := func(b *Brain) {
			describe(b)
			x := Encrypt(b.Number("x", 0, 1000, "")).Decrypt(1)
			if b.Public("stable", "yes", "no") == "yes" {
				differ(b, x, 1)
			} else {
				runs++
				differ(b, x, runs)
			}
		}

		p, err := plan(unstable, guest.Entries{"variant": "1", "public": "stable"})
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = p.ask(t, Request{"x": 1.0, "stable": "no"}, 0)
		if err == nil || !strings.Contains(err.Error(), "in every run") {
			t.Errorf("%s: a client that has the plan of another run gets %v", name, err)
		}
		if response := p.module.Respond(nil); !strings.Contains(response, "instead of a map") {
			t.Errorf("%s: the build accepts it: %s", name, response)
		}
	}
}

// spike has a peak that no samples find.
func spike(x float64) float64 {
	if x == 0.123 {
		return 6
	}
	return x
}

func TestMapIsSampledUnlessTheClientChecksIt(t *testing.T) {
	for place, want := range []string{`"sampled":false`, `"sampled":true`, `"sampled":true`} {
		at := func(here int, v Value) Value {
			if here == place {
				return v.Map(spike)
			}
			return v
		}

		p, err := plan(func(b *Brain) {
			describe(b)
			x := Encrypt(at(0, b.Number("x", 0, 1, "")))
			b.Answer("y", at(2, at(1, x).Decrypt(1)), "")
		}, nil)
		if err != nil {
			t.Fatal(err)
		}

		if response := p.module.Respond(nil); !strings.Contains(response, want) {
			t.Errorf("place %d: got %s, want %s", place, response, want)
		}
		if _, _, err := p.ask(t, Request{"x": 0.123}, 0); (err != nil) != (place == 0) {
			t.Errorf("place %d: the request at the spike gets %v", place, err)
		}
	}
}

func TestUnreachableLimitGetsAWarning(t *testing.T) {
	module := guest.Module{Trace: tracer(func(b *Brain) {
		describe(b)
		b.Label(Encrypt(b.Number("share", 0, 1, "")).Decrypt(1), "low", 0.2, "high", 36, "too high")
	})}

	response := module.Respond(nil)
	if strings.Count(response, "never crosses") != 1 || !strings.Contains(response, "the limit 36") {
		t.Errorf("got %s", response)
	}
}

// Bernstein's constant says that the best polynomial of degree n misses |x| by 0.28017/n.
func TestFitReachesBernsteinsBound(t *testing.T) {
	domain := interval.Interval{Low: -1, High: 1}
	target := series.Target{Enclose: interval.Interval.Abs, Domain: domain}
	for _, degree := range []int{14, 30, 62} {
		best := 0.28017 / float64(degree)
		fitted, _ := series.Fit(target.At, degree)
		bound := fitted.Bound(target).Error
		if bound < 0.99*best || bound > 1.2*best {
			t.Errorf("degree %d: the bound is %v, and the least possible error %v", degree, bound, best)
		}
	}
}

// A named operation has a true bound, even if it is narrower than any grid of samples.
func TestBoundFindsANarrowPeak(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		distance := Encrypt(b.Number("x", 0, 1, "")).Sub(0.123).Abs()
		b.Answer("peak", distance.Mul(-1e7).Exp().Decrypt(1), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, _ := p.ask(t, Request{"x": 0.123}, 0)
	if got, stated := answer.Numbers["peak"], errs.Numbers["peak"]; math.Abs(got-1) > stated {
		t.Errorf("got %v ± %v, want 1", got, stated)
	}
}

func TestSteepEndOfARangeIsEnclosed(t *testing.T) {
	for high := 1.1; high < 4; high++ {
		p, err := plan(func(b *Brain) {
			describe(b)
			x := Encrypt(b.Number("x", 0.1, high, ""))
			b.Answer("y", x.Sub(0.1).Pow(0.1).Decrypt(1), "")
		}, nil)
		if err != nil {
			t.Fatal(err)
		}

		answer, errs, _ := p.ask(t, Request{"x": 0.1}, 0)
		if got, stated := answer.Numbers["y"], errs.Numbers["y"]; got > stated {
			t.Errorf("up to %v: got %v ± %v, want 0", high, got, stated)
		}
	}
}

func TestRangeOfAMapHasAPeakNearItsEnd(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		sine := b.Number("x", 0, 1.5708, "").Map(math.Sin)
		root := b.Number("y", 0, 1, "").Map(func(y float64) float64 { return y * y }).Sqrt()
		b.Answer("sum", Encrypt(sine, root).Sum().Decrypt(1), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	if _, _, err := p.ask(t, Request{"x": math.Pi / 2, "y": 0.0}, 0); err != nil {
		t.Error(err)
	}
}

func TestInputWithoutAnEffectIsNotSent(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		x := Encrypt(b.Number("x", 0, 1, "").Map(spike))
		y := Encrypt(b.Number("y", 0, 1, ""))
		sum := x.Exp().Mul(0).Add(x.Max(5)).Add(y.Square())
		b.Answer("sum", sum.Decrypt(1), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, _, _ := p.ask(t, Request{"x": 1.0, "y": 0.5}, 0)
	if len(p.Inputs) != 1 || math.Abs(answer.Numbers["sum"]-5.25) > 1e-9 {
		t.Errorf("got %v from the inputs %v", answer.Numbers, p.Inputs)
	}
	if _, _, err := p.ask(t, Request{"x": 0.123, "y": 0.5}, 0); err == nil {
		t.Error("the input left the range in which it has no effect, and was not refused")
	}
}

func TestUncheckedRangeOfAMapCountsAsSampled(t *testing.T) {
	module := guest.Module{Trace: tracer(func(b *Brain) {
		describe(b)
		x := b.Number("x", 0, 1, "")
		secret := Encrypt(x).Mul(b.SecretTable("t", 0, 1).Row("r")).Decrypt(1)
		b.Answer("y", secret.Mul(x.Map(math.Sin)).Require(0, 2), "")
	})}

	response := module.Respond(guest.Entries{"table:t": "name,x\nr,1"})
	if !strings.Contains(response, `"sampled":true`) {
		t.Errorf("got %s", response)
	}
}

func TestLargeOffsetCostsLittle(t *testing.T) {
	p, err := plan(func(b *Brain) {
		describe(b)
		elapsed := Encrypt(b.Number("time", 1e8, 1e8+1, "")).Sub(1e8)
		b.Answer("y", elapsed.Square().Decrypt(1), "")
	}, nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, _ := p.ask(t, Request{"time": 1e8 + 0.5}, 0)
	got, stated := answer.Numbers["y"], errs.Numbers["y"]
	if math.Abs(got-0.25) > stated || stated > 0.01 {
		t.Errorf("got %v ± %v, want 0.25", got, stated)
	}
}
