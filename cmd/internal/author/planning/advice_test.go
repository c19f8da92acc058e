package planning

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/formulatest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

// answering returns the planner of a Brain that decrypts and answers one value.
func answering(maxError float64, value func(*calc.Brain) calc.Value) planner {
	return nativePlanner(func(b *calc.Brain) { b.Answer("y", value(b).Decrypt(maxError), "") })
}

// adviceOf returns the message of a build that must fail, with main.go:N in place of each line.
func adviceOf(t *testing.T, p planner, sources Sources) string {
	t.Helper()

	_, err := p.planBrain(t.Context(), sources)
	if err == nil {
		t.Fatal("the build succeeds")
	}
	return regexp.MustCompile(`\w+_test.go:\d+`).ReplaceAllString(err.Error(), "main.go:N")
}

// numberIn returns the number that follows some words of a message.
func numberIn(t *testing.T, message, words string) float64 {
	t.Helper()

	found := regexp.MustCompile(regexp.QuoteMeta(words) + `([\d.e+-]+)`).FindStringSubmatch(message)
	if found == nil {
		t.Fatalf("%q is missing in:\n%s", words, message)
	}
	return sure(strconv.ParseFloat(found[1], 64))
}

func mustName(t *testing.T, message, words string) {
	t.Helper()

	if !strings.Contains(message, words) {
		t.Fatalf("%q is missing in:\n%s", words, message)
	}
}

func mustReach(t *testing.T, maxError float64, p planner, sources Sources) {
	t.Helper()

	b, err := p.planBrain(t.Context(), sources)
	if err != nil {
		t.Fatalf("the advice leads to:\n%v", err)
	}
	if got := b.Accuracy[0]; got.Error > maxError {
		t.Errorf("the advice leads to %v, want %v", got, maxError)
	}
}

// counting counts the runs of a planner.
func counting(p planner, runs *int) planner {
	return func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
		*runs++
		return p(ctx, request)
	}
}

func brackets(income calc.Value) calc.Value {
	return income.Sub([]float64{0, 11600, 47150, 100525, 191950, 243725, 609350})
}

func taxOf(above calc.Value) calc.Value {
	return above.Dot([]float64{0.10, 0.02, 0.10, 0.02, 0.08, 0.03, 0.02})
}

func tax(b *calc.Brain) calc.Value {
	return taxOf(brackets(encrypted(b, "income", 0, 700000)).Max(0))
}

func TestAdviceMovesACorner(t *testing.T) {
	var runs int
	got := adviceOf(t, counting(answering(1, tax), &runs), Sources{})

	want := `main.go:N: the best accuracy here is 600, not 1
   87%  series at main.go:N  from -609400 to 700000, with a corner
   11%  rounding
    2%  encryption
  Decrypt(600) builds. To reach 1:
  - main.go:N has a corner: move it before Encrypt, where no proof covers it, or after Decrypt;
    for bands and thresholds, sealed rules compare exactly (cerberus brain new DIR --sealed)`
	if got != want || runs > 4 {
		t.Errorf("%d runs of the planner give:\n%s", runs, got)
	}

	mustReach(t, 600, answering(600, tax), Sources{})

	mustReach(t, 1, answering(1, func(b *calc.Brain) calc.Value {
		return taxOf(calc.Encrypt(brackets(b.Number("income", 0, 700000, "")).Max(0)))
	}), Sources{})

	mustReach(t, 1, nativePlanner(func(b *calc.Brain) {
		b.Answer("y", taxOf(brackets(encrypted(b, "income", 0, 700000)).Decrypt(1).Max(0)), "")
	}), Sources{})
}

func TestAdviceKeepsASecretCornerFromTheRequest(t *testing.T) {
	sources := withTable("name,limit\na,0.5\n")
	excess := func(b *calc.Brain) calc.Value {
		return encrypted(b, "x", 0, 1).Sub(b.SecretTable("t.csv", 0, 1).Rows()[0])
	}

	got := adviceOf(t, answering(0.001, func(b *calc.Brain) calc.Value {
		return excess(b).Max(0)
	}), sources)

	mustName(t, got, "has a corner: move it after Decrypt, which shows clients its argument;")
	mustReach(t, 0.001, nativePlanner(func(b *calc.Brain) {
		b.Answer("y", excess(b).Decrypt(0.001).Max(0), "")
	}), sources)
}

func TestAdviceNarrowsAWideArgument(t *testing.T) {
	// Each range begins where its function is hardest to fit.
	for name, function := range map[string]func(calc.Value) calc.Value{
		"logarithm": calc.Value.Log,
		"sigmoid":   func(x calc.Value) calc.Value { return x.Sub(10).Div(2).Sigmoid() },
	} {
		within := func(width float64) planner {
			return answering(0.001, func(b *calc.Brain) calc.Value {
				return function(encrypted(b, "x", 1, 1+width))
			})
		}

		got := adviceOf(t, within(1000), Sources{})
		mustName(t, got, "series at main.go:N  from 1 to 1001\n")

		width := numberIn(t, got, "too wide an argument: narrow it to a width of about ")
		if width < 5 {
			t.Errorf("%s: %v is needlessly narrow", name, width)
		}
		mustReach(t, 0.001, within(width), Sources{})
	}
}

func TestAdviceNarrowsTheInputsForMoreDigits(t *testing.T) {
	upTo := func(principal float64) planner {
		return answering(0.01, func(b *calc.Brain) calc.Value {
			return encrypted(b, "principal", 0, principal).Mul(encrypted(b, "factor", 0, 0.5))
		})
	}

	factor := numberIn(t, adviceOf(t, upTo(1e6), Sources{}), "the range of this value is about ")
	if factor > 100 {
		t.Errorf("%v times is needlessly narrow", factor)
	}
	mustReach(t, 0.01, upTo(1e6/factor), Sources{})
}

func TestAdviceNormalizesACosine(t *testing.T) {
	got := adviceOf(t, answering(0.01, func(b *calc.Brain) calc.Value {
		x, y := calc.Encrypt(b.Array("x", 64, -1, 1, "")), calc.Encrypt(b.Array("y", 64, -1, 1, ""))
		return x.Dot(y).Div(x.Square().Sum().Mul(y.Dot(y)).Require(0.25, 4).Sqrt())
	}), Sources{})

	mustName(t, got, "main.go:N divides by the length of a vector; call Normalize")
	mustReach(t, 0.01, answering(0.01, func(b *calc.Brain) calc.Value {
		x, y := b.Array("x", 64, -1, 1, "").Normalize(), b.Array("y", 64, -1, 1, "").Normalize()
		return calc.Encrypt(x).Dot(calc.Encrypt(y))
	}), Sources{})
}

func TestAdviceBeginsWhereARangeGrows(t *testing.T) {
	// The logistic map stays between 0 and 1.
	steps := func(narrow func(calc.Value) calc.Value) planner {
		return answering(0.01, func(b *calc.Brain) calc.Value {
			x := encrypted(b, "x", 0, 1)
			for range 4 {
				x = narrow(x.Sub(x.Square()).Mul(3.5))
			}
			return x
		})
	}

	got := adviceOf(t, steps(func(x calc.Value) calc.Value { return x }), Sources{})
	_, fixes, _ := strings.Cut(got, "\n  - ")
	if !strings.HasPrefix(fixes, "the range grows by") {
		t.Fatalf("got:\n%s", got)
	}

	mustReach(t, 0.01, steps(func(x calc.Value) calc.Value { return x.Require(0, 1) }), Sources{})
}

func TestAdviceShortensALongChain(t *testing.T) {
	squared := func(x calc.Value, times int) calc.Value {
		for range times {
			x = x.Square()
		}
		return x
	}

	got := adviceOf(t, answering(0.001, func(b *calc.Brain) calc.Value {
		return squared(encrypted(b, "x", 0, 1), 18)
	}), Sources{})

	mustName(t, got, "move the first before Encrypt")
	mustReach(t, 0.001, answering(0.001, func(b *calc.Brain) calc.Value {
		return squared(calc.Encrypt(squared(b.Number("x", 0, 1, ""), 15)), 3)
	}), Sources{})
}

// The planners of earlier SDKs report only the line of a series.
func TestAdviceNeedsNoDetailsOfASeries(t *testing.T) {
	p, details := answering(1, tax), regexp.MustCompile(`,"argument":[^}]*`)
	earlier := func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
		vectors, err := p(ctx, request)
		response := sure(unpack(vectors["response"]))
		response["report"] = details.ReplaceAllString(response["report"], "")
		return map[string][]float64{"response": pack(response.text())}, err
	}

	got := adviceOf(t, earlier, Sources{})
	mustName(t, got, "here is 600, not 1\n   87%  series at main.go:N\n")
	mustName(t, got, "has a corner or too wide an argument")
}

func TestDegreesBeyondTheGasAreLeftOut(t *testing.T) {
	exhausted := func(maxError float64) planner {
		p := answering(maxError, tax)
		return func(ctx context.Context, request *hostcall.Request) (map[string][]float64, error) {
			vectors, err := p(ctx, request)
			if strings.Contains(sure(unpack(vectors["response"]))["report"], `"count":64`) {
				return nil, &runtime.RunError{Err: runtime.ErrGas}
			}
			return vectors, err
		}
	}

	reached := numberIn(t, adviceOf(t, exhausted(1), Sources{}), "Decrypt(")
	if reached < 700 || reached > 900 {
		t.Errorf("the advice names %v, which is not the error of degree 47", reached)
	}
	mustReach(t, reached, exhausted(reached), Sources{})
}

// The accuracy that a message names comes from one trial, without a second search.
func TestNamedAccuraciesOfSeveralSeriesBuild(t *testing.T) {
	slowtest.Only(t)

	bids := func(maxError float64) planner {
		return answering(maxError, func(b *calc.Brain) calc.Value {
			return calc.Encrypt(b.Array("bids", 8, 0, 10000, "")).Largest()
		})
	}

	for i, formula := range []func(float64) planner{bids, loan, division, ratios} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			var runs int
			reached := numberIn(t, adviceOf(t, counting(formula(1e-9), &runs), Sources{}), "Decrypt(")
			if runs > 16 {
				t.Errorf("the planner runs %d times", runs)
			}
			mustReach(t, reached, formula(reached), Sources{})
		})
	}
}

func TestNamedAccuraciesOfRandomFormulasBuild(t *testing.T) {
	var advised int
	for seed := range slowtest.Or(2, 200) {
		f := formulatest.New(rand.New(rand.NewPCG(uint64(seed), 5)))
		search := func(accuracy float64) error {
			f.Accuracy = accuracy
			p := nativePlanner(f.Define)

			lab := newLaboratory(p, sure(p.describe(t.Context(), nil)))
			lab.sets = []string{"insecure-10-4", "insecure-10-8", "insecure-10-18"}
			_, err := lab.find(t.Context())
			return err
		}

		advice := fmt.Sprint(search(1e-12))
		if !strings.Contains(advice, "the best accuracy") {
			continue
		}

		advised++
		if err := search(numberIn(t, advice, "Decrypt(")); err != nil {
			t.Errorf("seed %d: following\n%s\ngives\n%v", seed, advice, err)
		}
	}

	if advised < slowtest.Or(1, 100) {
		t.Errorf("only %d formulas got advice", advised)
	}
}

func TestLinearFormulaIsPlannedOnce(t *testing.T) {
	var runs int
	mustReach(t, 0.001, counting(answering(0.001, func(b *calc.Brain) calc.Value {
		return calc.Encrypt(b.Array("x", 32, 0, 1, "")).Mean()
	}), &runs), Sources{})

	if runs != 2 {
		t.Errorf("the planner runs %d times, want once to describe and once to plan", runs)
	}
}
