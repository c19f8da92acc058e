//go:build !wasip1

package calc_test

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/formulatest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// A triple is a function of three numbers, written with package calc and with plain numbers.
type triple struct {
	ranges [3][2]float64
	traced func(x, y, z calc.Value) calc.Value
	plain  func(x, y, z float64) float64
}

func (f triple) define(b *calc.Brain) {
	var inputs [3]calc.Value
	for i, r := range f.ranges {
		inputs[i] = calc.Encrypt(b.Number("xyz"[i:i+1], r[0], r[1], ""))
		inputs[i].Require(r[0], r[1]) // The build refuses an input that nothing uses.
	}
	b.Answer("f", f.traced(inputs[0], inputs[1], inputs[2]).Decrypt(1), "")
}

// check plans the function, and fails the test if an answer is further from the plain one than its
// stated error. It returns the largest errors, which are 0 unless the Program has a surface.
func (f triple) check(t *testing.T, entries guest.Entries) (stated, occurs float64) {
	t.Helper()

	p, err := calc.Plan(f.define, entries)
	if err != nil {
		return 0, 0
	}

	// Only a surface has more steps of series than degrees, or else it has a single term.
	var chebyshevs int
	for _, step := range p.Steps {
		if step["op"] == "chebyshev" {
			chebyshevs++
		}
	}
	if chebyshevs <= len(p.Series) {
		return 0, 0
	}

	random := rand.New(rand.NewPCG(1, 6))
	for range 200 {
		var v [3]float64
		for i, r := range f.ranges {
			v[i] = min(max(r[0]+(1.6*random.Float64()-0.3)*(r[1]-r[0]), r[0]), r[1])
		}

		answer, errs, err := p.Ask(t, calc.Request{"x": v[0], "y": v[1], "z": v[2]}, 0)
		got, want := answer.Numbers["f"], f.plain(v[0], v[1], v[2])
		if err != nil || !(math.Abs(got-want) <= errs.Numbers["f"]) {
			t.Fatalf("%v gives %v ± %v with %v, want %v: %v", v, got, errs.Numbers["f"], entries, want, err)
		}
		stated, occurs = max(stated, errs.Numbers["f"]), max(occurs, math.Abs(got-want))
	}
	return stated, occurs
}

// annuity is the monthly payment for a rate in percent, a number of years and a principal.
func annuity(traced func(r, n, principal calc.Value) calc.Value) triple {
	return triple{
		[3][2]float64{{0.5, 10}, {5, 35}, {5e4, 1e6}},
		func(x, y, z calc.Value) calc.Value { return traced(x.Div(1200), y.Mul(12), z) },
		func(x, y, z float64) float64 { return z * x / 1200 / -math.Expm1(-12*y*math.Log1p(x/1200)) },
	}
}

func discount(r, n calc.Value) calc.Value { return r.Add(1).Pow(n.Neg()).Neg().Add(1) }

func TestAnnuityIsAccurateHoweverItIsWritten(t *testing.T) {
	type v = calc.Value
	for name, traced := range map[string]func(r, n, principal v) v{
		"principal first": func(r, n, p v) v { return p.Mul(r).Div(discount(r, n)) },
		"principal last":  func(r, n, p v) v { return r.Div(discount(r, n)).Mul(p) },
		"with constants":  func(r, n, p v) v { return p.Mul(r.Mul(8)).Div(4).Div(discount(r, n)).Div(2) },
		"present value":   func(r, n, p v) v { return p.Div(discount(r, n).Div(r)) },
		"compounded": func(r, n, p v) v {
			growth := r.Add(1).Pow(n)
			return p.Mul(r).Mul(growth).Div(growth.Sub(1))
		},
	} {
		stated, occurs := annuity(traced).check(t, guest.Entries{"degrees": "7 15"})
		if !(stated > 0 && stated < 0.2 && occurs > stated/3) {
			t.Errorf("%s: the stated error is %v, and the real one %v", name, stated, occurs)
		}
	}
}

func TestTotalSharesTheSurfaceOfThePayment(t *testing.T) {
	p, err := calc.Plan(func(b *calc.Brain) {
		r := calc.Encrypt(b.Number("x", 0.5, 10, "")).Div(1200)
		n := calc.Encrypt(b.Number("y", 5, 35, "")).Mul(12)
		payment := r.Div(discount(r, n))
		b.Answer("payment", payment.Decrypt(1), "")
		b.Answer("total", payment.Mul(n).Decrypt(1), "")
	}, guest.Entries{"degrees": "7 15"})
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, err := p.Ask(t, calc.Request{"x": 0.5, "y": 5.0}, 0)
	off := math.Abs(answer.Numbers["total"] - annuity(nil).plain(0.5, 5, 60))
	stated := errs.Numbers["total"]
	if err != nil || len(p.Series) != 2 || !(off <= stated && stated < 1e-4) {
		t.Errorf("%d series give %v ± %v: %v", len(p.Series), answer, errs, err)
	}
}

func TestCallOptionHasSixDigits(t *testing.T) {
	const strike, rate, volatility = 100, 0.03, 0.3
	cdf := func(x float64) float64 { return math.Erfc(-x/math.Sqrt2) / 2 }

	call := triple{
		[3][2]float64{{50, 150}, {0.25, 2}, {0, 1}},
		func(spot, years, _ calc.Value) calc.Value {
			spread := years.Sqrt().Mul(volatility)
			d := spot.Div(strike).Log().Add(years.Mul(rate + volatility*volatility/2)).Div(spread)
			cost := years.Mul(-rate).Exp().Mul(strike)
			return spot.Mul(d.NormalCDF()).Sub(cost.Mul(d.Sub(spread).NormalCDF()))
		},
		func(spot, years, _ float64) float64 {
			spread, cost := volatility*math.Sqrt(years), strike*math.Exp(-rate*years)
			d := math.Log(spot/cost) / spread
			return spot*cdf(d+spread/2) - cost*cdf(d-spread/2)
		},
	}

	if stated, _ := call.check(t, guest.Entries{"degrees": "23 15"}); !(stated > 0 && stated < 6e-5) {
		t.Errorf("the stated error is %v", stated)
	}
}

// The loans share their number of months. With a gain of 1 the input of their rates can be the
// argument of the series, although it runs the other way.
func TestSurfaceOfAVector(t *testing.T) {
	loans := annuity(nil)
	for _, gain := range []string{"1", "4", "64"} {
		p, err := calc.Plan(func(b *calc.Brain) {
			r := calc.Encrypt(b.Array("x", 2, -10, -0.5, "")).Mul([]float64{-1, -1}).Div(1200)
			n := calc.Encrypt(b.Number("y", 5, 35, "")).Mul(12)
			payments := r.Mul([]float64{1e5, 1e6}).Div(discount(r, n))
			b.Answer("f", payments.Sum().Decrypt(1), "")
		}, guest.Entries{"degrees": "7 15", "gain": gain})
		if err != nil {
			t.Fatal(err)
		}

		answer, errs, err := p.Ask(t, calc.Request{"x": []float64{-1, -8}, "y": 7.0}, 0)
		off := math.Abs(answer.Numbers["f"] - loans.plain(1, 7, 1e5) - loans.plain(8, 7, 1e6))
		if err != nil || !(off <= errs.Numbers["f"] && errs.Numbers["f"] < 0.2) {
			t.Errorf("the gain %s gives %v ± %v: %v", gain, answer, errs, err)
		}
	}
}

// No sample of the fit meets the spike, so only the derivatives can show it.
func TestSurfaceCoversASpike(t *testing.T) {
	const steepness, height = 3000, 1e-3

	for axis, at := range []float64{5.25, 20} {
		f := annuity(nil)
		f.traced = func(x, y, z calc.Value) calc.Value {
			spike := []calc.Value{x, y}[axis].Sub(at).Mul(steepness).Square().Neg().Exp()
			r := x.Div(1200)
			return z.Mul(r).Mul(spike.Mul(height).Add(1)).Div(discount(r, y.Mul(12)))
		}

		p, err := calc.Plan(f.define, guest.Entries{"degrees": "7 15"})
		if err != nil {
			t.Fatal(err)
		}

		answer, errs, err := p.Ask(t, calc.Request{"x": 5.25, "y": 20.0, "z": 1e6}, 0)
		off := math.Abs(answer.Numbers["f"] - (1+height)*f.plain(5.25, 20, 1e6))
		if err != nil || !(off <= errs.Numbers["f"]) {
			t.Errorf("a spike at %v gives %v ± %v: %v", at, answer, errs, err)
		}
	}
}

// Each formula adds and subtracts functions of the same two inputs, so that the operands
// are related. An offset makes the range of some narrow for its size.
func TestRandomSurfacesStayWithinTheirError(t *testing.T) {
	formulas := slowtest.Or(40, 2000)

	var surfaces, tight int
	for seed := range uint64(formulas) {
		random := rand.New(rand.NewPCG(seed, 7))
		degrees := strings.Fields("3 3 5 6 7 11 15 23 63")

		stated, occurs := randomTriple(random).check(t, guest.Entries{
			"degrees": degrees[random.IntN(len(degrees))] + " " + degrees[random.IntN(len(degrees))],
			"gain":    []string{"1", "4", "64"}[random.IntN(3)],
		})
		if stated > 0 {
			surfaces++
		}
		if occurs > stated/3 {
			tight++
		}
	}

	t.Logf("%d formulas have a surface, and %d of them a tight error", surfaces, tight)
	if surfaces < formulas/10 || tight < surfaces/3 {
		t.Error("too few formulas have a surface, or their errors are overstated")
	}
}

func randomTriple(random *rand.Rand) triple {
	var f triple
	for i := range f.ranges {
		low := 4*random.Float64() - 3
		f.ranges[i] = [2]float64{low, low + math.Pow(10, random.Float64()-0.5)}
	}

	all := formulatest.Operations()
	first, second := all[random.IntN(len(all))], all[random.IntN(len(all))]
	c, offset := 0.5+1.5*random.Float64(), []float64{0, 0, 100}[random.IntN(3)]

	f.traced = func(x, y, z calc.Value) calc.Value {
		u := first.Traced(x.Add(y.Tanh()), y, c).Add(x)
		v := second.Traced(u.Sigmoid(), x, c).Div(8).Add(offset)
		return v.Add(u).Sub(u.Div(4).Atan().Mul(4)).Mul(z)
	}
	f.plain = func(x, y, z float64) float64 {
		u := first.Plain(x+math.Tanh(y), y, c) + x
		v := second.Plain(1/(1+math.Exp(-u)), x, c)/8 + offset
		return (v + u - 4*math.Atan(u/4)) * z
	}
	return f
}
