//go:build !wasip1

package calc_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/formulatest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// planCurve plans a function of one number, and returns a function that fails the test if the
// answer for a number is further from an exact one than its stated error.
func planCurve(
	t *testing.T, low, high float64, degree string, curve func(x calc.Value) calc.Value,
) (check func(x, exact float64) (stated float64)) {
	t.Helper()

	p, err := calc.Plan(func(b *calc.Brain) {
		b.Answer("y", curve(calc.Encrypt(b.Number("x", low, high, ""))).Decrypt(1), "")
	}, guest.Entries{"degrees": degree})
	if err != nil {
		t.Fatal(err)
	}

	return func(x, exact float64) float64 {
		t.Helper()

		answer, errs, err := p.Ask(t, calc.Request{"x": x}, 0)
		if err != nil {
			t.Fatal(err)
		}

		got, stated := answer.Numbers["y"], errs.Numbers["y"]
		if !(math.Abs(got-exact) <= stated) {
			t.Fatalf("%v gives %v ± %v, want %v", x, got, stated, exact)
		}
		return stated
	}
}

// The second is so steep at one end that its curvature there must not count for all cells.
func TestSmoothSeriesHaveSixDigits(t *testing.T) {
	for high, degree := range map[float64]string{5: "23", 64: "63"} {
		check := planCurve(t, 1, high, degree, func(x calc.Value) calc.Value { return x.Pow(-1) })

		for x := 1.0; x <= high; x += (high - 1) / 256 {
			if stated := check(x, 1/x); stated > 1e-6 {
				t.Fatalf("the error at %v of up to %v is %v", x, high, stated)
			}
		}
	}
}

// A spike between the ends of a cell shows only in the slope. So it has to pass through the rule of
// each operation, by either operand.
func TestRandomSpikesStayWithinTheirError(t *testing.T) {
	const steepness = 1e6

	random := rand.New(rand.NewPCG(1, 3))
	for _, op := range formulatest.Operations() {
		for operand := range 2 {
			at, c := random.Float64(), 1+random.Float64()
			height := []float64{0.5, -0.5}[random.IntN(2)]

			check := planCurve(t, 0, 1, "15 15 15", func(x calc.Value) calc.Value {
				spike := x.Sub(at).Mul(steepness).Square().Neg().Exp().Mul(height)
				operands := []calc.Value{x.Div(8).Add(0.6), x.Div(16).Add(0.8)}
				operands[operand] = operands[operand].Add(spike)
				return op.Traced(operands[0], operands[1], c)
			})

			operands := []float64{at/8 + 0.6, at/16 + 0.8}
			operands[operand] += height
			check(at, op.Plain(operands[0], operands[1], c))
		}
	}
}

// Near 30 the sigmoid has only a few hundred floats left below 1, so this function has steps of
// 0.002, which its slope does not show.
func TestSeriesCoverTheStepsOfFloats(t *testing.T) {
	exact := func(x float64) float64 { return math.Log(1 - 1/(1+math.Exp(-x))) }

	for _, degree := range []string{"31", "47", "63"} {
		check := planCurve(t, 0, 30, degree, func(x calc.Value) calc.Value {
			return x.Sigmoid().Neg().Add(1).Log()
		})

		// The error is largest on either side of a step.
		for high := 30.0; high > 29.5; {
			var low float64
			low, high = stepBelow(exact, high)
			check(low, exact(low))
			check(high, exact(high))
			high = low
		}
	}
}

// stepBelow returns the neighbouring floats at the last step of a falling function before x.
func stepBelow(f func(float64) float64, x float64) (low, high float64) {
	low, high = x-1, x
	for math.Nextafter(low, high) < high {
		if middle := (low + high) / 2; f(middle) == f(x) {
			high = middle
		} else {
			low = middle
		}
	}
	return low, high
}

func TestLongSumsKeepTheirRegistersBounds(t *testing.T) {
	const length = 4096

	for _, boost := range []string{"0", "1"} {
		p, err := calc.Plan(func(b *calc.Brain) {
			mean := calc.Encrypt(b.Array("x", length, -1, 1, "")).Mean()
			b.Answer("y", mean.Exp().Decrypt(1), "")
		}, guest.Entries{"gain": "64", "boost": boost})
		if err != nil {
			t.Fatal(err)
		}

		// The host fails the test if the argument of the series is beyond 1.
		for _, end := range []float64{-1, 1} {
			answer, errs, err := p.Ask(t, calc.Request{"x": slices.Repeat([]float64{end}, length)}, 0)
			if err != nil || !(math.Abs(answer.Numbers["y"]-math.Exp(end)) <= errs.Numbers["y"]) {
				t.Errorf("%v gives %v ± %v: %v", end, answer, errs, err)
			}
		}
	}
}
