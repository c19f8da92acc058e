package planning

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func planned(t *testing.T, define func(*calc.Brain)) *Brain {
	t.Helper()
	b, err := nativePlanner(define).planBrain(t.Context(), withTable("name,a,b\nr,1,2\n"))
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// wholeInput declares a whole number from 0 to high, and encrypts it.
func wholeInput(b *calc.Brain, name string, high float64) calc.Value {
	v := b.Number(name, 0, high, "")
	b.Whole(name)
	return calc.Encrypt(v)
}

func TestWhatIsRounded(t *testing.T) {
	type outcome struct{ rounded, exact bool }
	for name, c := range map[string]struct {
		value    func(b *calc.Brain) calc.Value
		maxError float64
		want     outcome
	}{
		"a loose accuracy": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 9).Mul(3) }, 5, outcome{true, true},
		},
		"fractions": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 9).Div(2) }, 0.01, outcome{},
		},
		"a series just below a half": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 10).Max(5) }, 0.49,
			outcome{true, true},
		},
		"a product just below a half": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 640).Mul(wholeInput(b, "y", 640)) },
			0.49,
			outcome{true, true},
		},
		"a seal just below a half": {
			func(b *calc.Brain) calc.Value {
				weights := b.SecretTable("t.csv", -50, 50).Row("r").Round()
				return calc.Join(wholeInput(b, "x", 9), wholeInput(b, "y", 9)).Dot(weights)
			}, 0.49, outcome{true, true},
		},
		"a large error with room": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 1e7).Mul(3) }, 1000,
			outcome{true, false},
		},
		// The series is off by 0.7, which rounding could make 1.
		"a large error without room": {
			func(b *calc.Brain) calc.Value { return wholeInput(b, "x", 20).Max(10) }, 0.9, outcome{},
		},
	} {
		b := planned(t, func(b *calc.Brain) { b.Answer("y", c.value(b).Decrypt(c.maxError), "") })

		accuracy := b.Accuracy[0]
		got := outcome{strings.Contains(b.stored, "rounded:0:y0"), accuracy.Exact}
		if got != c.want || accuracy.MaxError != c.maxError || accuracy.Error > c.maxError {
			t.Errorf("%s: got %+v with %v", name, got, accuracy)
		}
	}
}

func TestWarningsOfTies(t *testing.T) {
	points := func(b *calc.Brain, weights ...float64) calc.Value {
		return calc.Encrypt(b.Boolean("a"), b.Boolean("b")).Dot(weights).Decrypt(0.01)
	}
	label := func(b *calc.Brain, v calc.Value, limit float64) { b.Label(v, "low", limit, "high") }
	measured := func(b *calc.Brain) calc.Value {
		return calc.Encrypt(b.Number("x", 0, 9, "")).Mul(2).Decrypt(0.01)
	}

	for i, c := range []struct {
		define func(b *calc.Brain)
		want   string
	}{
		{func(b *calc.Brain) { label(b, points(b, 1, 2), 2) }, ""},
		{func(b *calc.Brain) { label(b, points(b, 1, 2).Div(4), 0.5) }, ""},
		{func(b *calc.Brain) { label(b, points(b, 1.5, 3), 3) }, "may equal the limit 3"},
		{func(b *calc.Brain) { label(b, points(b, 0.1, 0.7), 0.7) }, "may equal the limit 0.7"},
		{func(b *calc.Brain) { label(b, points(b, 1.5, 3), 2) }, ""},
		{func(b *calc.Brain) { label(b, points(b, 1.5, 3).Mul(2).Round(), 6) }, ""},
		{func(b *calc.Brain) { label(b, points(b, 0.31417, 0.52713), 0.5) }, ""},
		{func(b *calc.Brain) { label(b, measured(b), 4) }, ""},
		{func(b *calc.Brain) { label(b, measured(b).Min(4), 4) }, "may equal the limit 4"},
		{
			func(b *calc.Brain) { label(b, wholeInput(b, "x", 1e7).Mul(3).Decrypt(1000), 300) },
			"may equal the limit 300",
		},
		{func(b *calc.Brain) { b.Answer("y", points(b, 1, 2).Floor().IsAbove(1), "") }, ""},
		{func(b *calc.Brain) { b.Answer("y", points(b, 1.5, 3).IsAbove(1.5), "") }, "a compared value"},
		{func(b *calc.Brain) { b.Answer("y", points(b, 1.5, 3).IsAbove(2), "") }, ""},
		{func(b *calc.Brain) { b.Answer("y", points(b, 1.5, 3).Floor(), "") }, "Floor or Ceil"},
		{func(b *calc.Brain) { b.Answer("y", points(b, 1.5, 3).Add(0.25).Floor(), "") }, ""},
		{
			func(b *calc.Brain) {
				b.LabelLargest(calc.Join(points(b, 1.5, 3), b.Constant(3)), []string{"x", "y"})
			},
			"an element may equal another",
		},
	} {
		got := strings.Join(planned(t, c.define).Warnings, "\n")
		located := strings.HasPrefix(got, "whole_test.go:") && strings.Contains(got, "Round")
		if !strings.Contains(got, c.want) || located != (c.want != "") || c.want == "" && got != "" {
			t.Errorf("formula %d: got %q, want %q", i, got, c.want)
		}
	}
}
