//go:build !wasip1

package calc_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/formulatest"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

func TestRandomFormulasStayWithinTheirError(t *testing.T) {
	const formulas, requests = 200, 60

	var tightness []float64
	for seed := range uint64(formulas) {
		random := rand.New(rand.NewPCG(seed, 1))
		r := formulatest.New(random)
		r.Secret = true

		degree := []string{"3 ", "7 ", "15 ", "31 "}[random.IntN(4)]
		p, err := calc.Plan(r.Define, guest.Entries{
			"table:t": r.Table(),
			"degrees": strings.Repeat(degree, 12),
			"gain":    []string{"1", "4", "64"}[random.IntN(3)],
			"boost":   strconv.Itoa(random.IntN(2)),
		})
		if err != nil {
			t.Logf("formula %d: %v", seed, err)
			continue
		}

		var closest float64
		for i := range requests {
			a, b := r.Draw(random)
			answer, errs, err := p.Ask(t, calc.Request{"a": a, "b": b}, []float64{0, 0, 1e-3, -1e-3}[i%4])
			if err != nil {
				t.Fatalf("formula %d refuses %v and %v: %v", seed, a, b, err)
			}

			for j, want := range r.Plain(a, b) {
				got, stated := answer.Numbers[strconv.Itoa(j)], errs.Numbers[strconv.Itoa(j)]
				off := math.Abs(got - want)
				if !(off <= stated+1e-13*(1+math.Abs(want))) {
					t.Fatalf("formula %d gives %v ± %v for %v and %v, want %v", seed, got, stated, a, b, want)
				}
				// A bound is not refined beyond seven digits, which the series of a sine soon exceeds.
				if i%4 < 2 && stated > 1e-7 {
					closest = max(closest, off/stated)
				}
			}
		}
		if closest > 0 {
			tightness = append(tightness, closest)
		}
	}

	// A bound that is always huge would pass the checks above.
	slices.Sort(tightness)
	median := tightness[len(tightness)/2]
	t.Logf("%d formulas with series; at the median, the real error is %.2f of the stated one",
		len(tightness), median)
	if len(tightness) < formulas/3 || median < 0.5 {
		t.Error("too few formulas were planned, or their errors are overstated")
	}
}

func TestRandomWholeFormulasAreExact(t *testing.T) {
	const formulas, requests = 300, 40

	var exact int
	for seed := range uint64(formulas) {
		random := rand.New(rand.NewPCG(seed, 2))
		r, whole := formulatest.NewWhole(random)

		entries := calc.Rounding()
		entries["table:t"] = r.Table()
		entries["degrees"] = strings.Repeat([]string{"3 ", "15 ", "31 "}[random.IntN(3)], 12)
		p, err := calc.Plan(r.Define, entries)
		if err != nil {
			continue
		}

		var own float64
		for _, part := range p.Outputs[0].Errors {
			own += part * p.Outputs[0].Unit
		}

		for i := range requests {
			a, b := r.Draw(random)
			request, noise := calc.Request{"a": a, "b": b}, []float64{0, 0.1, -0.2, 0.45, -0.7}[i%5]
			answer, errs, err := p.Ask(t, request, noise/p.Outputs[0].Unit)
			if err != nil {
				t.Fatalf("formula %d refuses %v: %v", seed, request, err)
			}

			reference, err := calc.ExactWith(r.Define, r.Table(), request)
			if err != nil {
				t.Fatal(err)
			}

			for j, want := range r.Plain(a, b) {
				name := strconv.Itoa(j)
				got, stated := answer.Numbers[name], errs.Numbers[name]
				if reference.Numbers[name] != want || !(math.Abs(got-want) <= stated*(1+1e-9)) {
					t.Fatalf("formula %d gives %v ± %v for %v, and exactly %v, want %v", seed, got, stated,
						request, reference, want)
				}

				if whole && own+math.Abs(noise) < 0.25 {
					exact++
					if stated != 0 {
						t.Fatalf("formula %d gives %v ± %v for %v, want no error", seed, got, stated, request)
					}
				}
			}
		}
	}

	t.Logf("%d numbers had to be exact", exact)
	if exact < 5*formulas {
		t.Error("too few formulas were planned")
	}
}
