package planning

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func encrypted(b *calc.Brain, name string, low, high float64) calc.Value {
	return calc.Encrypt(b.Number(name, low, high, ""))
}

func loan(maxError float64) planner {
	return nativePlanner(func(b *calc.Brain) {
		income, costs := encrypted(b, "income", 2000, 10000), encrypted(b, "costs", 0, 3000)
		b.Answer("share", costs.Max(600).Div(income).Decrypt(maxError), "")
	})
}

func division(maxError float64) planner {
	return nativePlanner(func(b *calc.Brain) {
		income, costs := encrypted(b, "income", 2000, 10000), encrypted(b, "costs", 600, 3000)
		b.Answer("share", costs.Div(income).Decrypt(maxError), "")
	})
}

// ratios is a logistic score of two ratios, which takes five series.
func ratios(maxError float64) planner {
	return nativePlanner(func(b *calc.Brain) {
		mass := encrypted(b, "weight", 40, 150).Div(encrypted(b, "height", 1.4, 2.1).Square())
		lipids := encrypted(b, "cholesterol", 100, 400).Div(encrypted(b, "hdl", 25, 100))

		score := mass.Log().Mul(1.5).Add(lipids.Log().Mul(0.8)).Sub(6)
		b.Answer("risk", score.Sigmoid().Decrypt(maxError), "")
	})
}

func sure[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// With the degrees 15 and 15 it has 461 steps, since the reciprocal's last coefficient is tiny.
func TestLoanStaysCheap(t *testing.T) {
	for maxError, stepsMax := range map[float64]float64{0.01: 352, 0.007: 399} {
		p := loan(maxError)
		chosen := sure(newLaboratory(p, sure(p.describe(t.Context(), nil))).find(t.Context()))[0]

		options := squeeze.OptionsFor(chosen.manifest, nil)
		plan := sure(squeeze.Preview(chosen.program, chosen.model, options))
		if steps := squeeze.Count(plan).Steps(); steps > stepsMax {
			t.Errorf("%v takes %.0f steps with %v", maxError, steps, chosen.layout)
		}
	}
}

func TestLargestSetComesLast(t *testing.T) {
	for maxError, want := range map[float64]string{2e-6: "ckks-14", 1e-6: "ckks-16"} {
		p := division(maxError)
		b := sure(p.planBrain(t.Context(), Sources{}))
		if got := b.Accuracy[0]; got.Params != want || got.Error > maxError {
			t.Errorf("got %v, want %s", got, want)
		}

		if _, err := p.planBrain(t.Context(), Sources{Choices: b.Choices}); err != nil {
			t.Errorf("its choices give %v", err)
		}
	}
}

func TestSeveralDegreesRiseAtOnce(t *testing.T) {
	p := ratios(2e-5)
	d := sure(p.describe(t.Context(), nil))

	var degrees []int
	for range 10 {
		c := sure(p.plan(t.Context(), d, 0, layoutsFor(degrees)[0], false))
		if _, ratio := c.fitExcess(false); ratio < 1 {
			// The later series must not be blamed for the errors of the earlier ones.
			if want := []int{7, 11, 15, 23, 11}; !slices.Equal(degrees, want) {
				t.Errorf("got the degrees %v, want %v", degrees, want)
			}
			return
		}
		degrees = c.raisedDegrees(false)
	}
	t.Errorf("ten rounds reach only the degrees %v", degrees)
}

func TestFiveSeriesHaveFiveDigits(t *testing.T) {
	slowtest.Only(t)

	b := sure(ratios(2e-5).planBrain(t.Context(), Sources{}))
	if got := b.Accuracy[0]; got.Params != "ckks-15" || got.Error > 2e-5 {
		t.Errorf("got %v", got)
	}
}

// These are the tightest accuracies of docs/reference/calc.md.
func TestBestAccuraciesAreReached(t *testing.T) {
	slowtest.Only(t)

	x := func(b *calc.Brain) calc.Value { return encrypted(b, "x", 0, 1) }
	y := func(b *calc.Brain) calc.Value { return encrypted(b, "y", 0, 1) }

	for maxError, value := range map[float64]func(*calc.Brain) calc.Value{
		5.1e-7: func(b *calc.Brain) calc.Value { return x(b).Mul(y(b)) },
		1.1e-6: func(b *calc.Brain) calc.Value { return encrypted(b, "x", -8, 8).Sigmoid() },
		2.8e-6: func(b *calc.Brain) calc.Value { return encrypted(b, "x", -8, 8).Sigmoid() },
		6.8e-7: func(b *calc.Brain) calc.Value { return b.Constant(1).Div(encrypted(b, "x", 1, 10)) },
		3.4e-6: func(b *calc.Brain) calc.Value { return b.Constant(1).Div(encrypted(b, "x", 1, 100)) },
		8.5e-6: func(b *calc.Brain) calc.Value { return x(b).SmoothAbove(y(b), 0.25) },
		0.004:  func(b *calc.Brain) calc.Value { return x(b).SmoothAbove(y(b), 0.1) },
		0.0026: func(b *calc.Brain) calc.Value { return x(b).Max(y(b)) },
	} {
		t.Run(fmt.Sprint(maxError), func(t *testing.T) {
			mustReach(t, maxError, answering(maxError, value), Sources{})
		})
	}
	mustReach(t, 1.4e-6, division(1.4e-6), Sources{})
}
