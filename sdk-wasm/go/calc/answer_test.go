//go:build !wasip1

package calc

import (
	"math"
	"slices"
	"strings"
	"testing"
)

func TestVectorIsAnsweredWithItsErrors(t *testing.T) {
	define := func(b *Brain) {
		describe(b)
		x := Encrypt(b.Array("x", 4, 0, 10, ""))
		steps := x.Slice(1, 4).Sub(x.Slice(0, 3)).Decrypt(0.01)

		b.Answer("steps", steps.Mul([]int{1, 10, 100}), "m")
		b.Answer("total", steps.Sum(), "m")
	}
	request := Request{"x": []float64{1, 3, 2, 7}}
	want := []float64{2, -10, 500}

	exact, err := Exact(define, request)
	if err != nil || !slices.Equal(exact.Vectors["steps"], want) || len(exact.Numbers) != 1 {
		t.Fatalf("got %+v: %v", exact, err)
	}

	answer, errs := askWithNoise(t, define, request)
	for i := range want {
		off, stated := math.Abs(answer.Vectors["steps"][i]-want[i]), errs.Vectors["steps"][i]
		if off == 0 || off > stated || stated > 1.1*off {
			t.Errorf("element %d is off by %g, and states %g", i, off, stated)
		}
	}
}

// Intervals alone would multiply the error of this filter by 1.3 in each step.
func TestFilterAfterDecryptKeepsItsError(t *testing.T) {
	for _, length := range []int{40, 600} {
		define := func(b *Brain) {
			describe(b)
			z := Encrypt(b.Array("z", length, 0, 10, "")).Decrypt(0.01)

			estimates := []Value{z.At(0)}
			for estimate, i := z.At(0), 1; i < length; i++ {
				estimate = estimate.Add(z.At(i).Sub(estimate).Mul(0.3))
				estimates = append(estimates, estimate)
			}
			b.Answer("estimates", Join(estimates...), "")
		}

		answer, errs := askWithNoise(t, define, Request{"z": slices.Repeat([]float64{4}, length)})
		for i := range length {
			off, stated := math.Abs(answer.Vectors["estimates"][i]-4), errs.Vectors["estimates"][i]
			if off > stated || stated > 1.1*off {
				t.Fatalf("element %d of %d is off by %g, and states %g", i, length, off, stated)
			}
		}
	}
}

func askWithNoise(t *testing.T, define func(*Brain), request Request) (answer, errs Answer) {
	t.Helper()

	p, err := plan(define, nil)
	if err != nil {
		t.Fatal(err)
	}

	answer, errs, err = p.ask(t, request, 1e-4)
	if err != nil {
		t.Fatal(err)
	}
	return answer, errs
}

func TestVectorsThatNoManifestHoldsAreRefused(t *testing.T) {
	for want, answer := range map[string]func(*Brain, Value){
		`"x[0]" is taken`: func(b *Brain, x Value) {
			b.Answer("x", x, "")
			b.Answer("x[0]", x.At(0), "")
		},
		"have 16386 elements, and may have 16384 in all": func(b *Brain, x Value) {
			b.Answer("long", x.At(0).Mul(make([]float64, elementsMax)), "")
			b.Answer("x", x.Slice(0, 2), "")
		},
		`the answer "x" differs between the values of a public field`: func(b *Brain, x Value) {
			b.Answer("x", x.Slice(0, len(b.Public("size", "ab", "abc"))), "")
		},
	} {
		_, err := Exact(func(b *Brain) {
			describe(b)
			answer(b, Encrypt(b.Array("x", 3, 0, 1, "")).Decrypt(1))
		}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
