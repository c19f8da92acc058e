//go:build !wasip1

package calc

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// An operation is written twice: with this package, and with plain numbers. c is a constant from
// 0.5 to 2.
type operation struct {
	traced func(x, y Value, c float64) Value
	plain  func(x, y, c float64) float64
}

func operations() []operation {
	type v = Value
	type f = float64
	return []operation{
		{func(x, y v, _ f) v { return x.Add(y) }, func(x, y, _ f) f { return x + y }},
		{func(x, y v, c f) v { return x.Mul(c).Sub(y) }, func(x, y, c f) f { return x*c - y }},
		{func(x, _ v, c f) v { return x.Neg().Add(c) }, func(x, _, c f) f { return c - x }},
		{func(x, y v, _ f) v { return x.Mul(y) }, func(x, y, _ f) f { return x * y }},
		{func(x, _ v, c f) v { return x.Sub(c).Square() }, func(x, _, c f) f { return (x - c) * (x - c) }},
		{func(x, y v, c f) v { return x.Div(y.Abs().Add(c)) }, func(x, y, c f) f { return x / (math.Abs(y) + c) }},
		{func(x, y v, _ f) v { return x.Max(y) }, func(x, y, _ f) f { return max(x, y) }},
		{func(x, y v, _ f) v { return x.Min(y) }, func(x, y, _ f) f { return min(x, y) }},
		{func(x, _ v, c f) v { return x.Clamp(-c, c) }, func(x, _, c f) f { return min(max(x, -c), c) }},
		{func(x, _ v, _ f) v { return x.Abs().Sqrt() }, func(x, _, _ f) f { return math.Sqrt(math.Abs(x)) }},
		{func(x, _ v, c f) v { return x.Square().Add(c).Log() }, func(x, _, c f) f { return math.Log(x*x + c) }},
		{func(x, _ v, _ f) v { return x.Square().Neg().Exp() }, func(x, _, _ f) f { return math.Exp(-x * x) }},
		{func(x, _ v, _ f) v { return x.Sigmoid() }, func(x, _, _ f) f { return (1 + math.Tanh(x/2)) / 2 }},
		{func(x, _ v, _ f) v { return x.Pow(3) }, func(x, _, _ f) f { return x * x * x }},
		{func(x, _ v, _ f) v { return x.Map(math.Atan) }, func(x, _, _ f) f { return math.Atan(x) }},
		{
			func(x, y v, c f) v { return x.Abs().Add(c).Pow(y.Sigmoid()) },
			func(x, y, c f) f { return math.Pow(math.Abs(x)+c, 1/(1+math.Exp(-y))) },
		},
		{
			func(x, y v, c f) v { return If(x.SmoothAbove(y, c), y, c) },
			func(x, y, c f) f { return c + (y-c)*(1+math.Erf(2.19*(x-y)/c))/2 },
		},
	}
}

// An instruction applies an operation to two earlier values. Before that, shape may reduce the
// second to its sum or its last element, or swap its halves.
type instruction struct {
	operation
	x, y, shape int
	constant    float64
}

// A randomFormula has the inputs a and b, and a secret row. All have two elements.
type randomFormula struct {
	ranges       [2][2]float64
	secret       []float64
	instructions []instruction
	// encrypted is the number of instructions before Decrypt.
	encrypted int
}

func newRandomFormula(random *rand.Rand) *randomFormula {
	r := &randomFormula{secret: []float64{random.Float64(), -random.Float64()}}
	for i := range r.ranges {
		low := 4*random.Float64() - 3
		r.ranges[i] = [2]float64{low, low + math.Pow(10, 2*random.Float64()-1.5)}
	}

	// The secret row is value 0, and each instruction uses the latest value.
	r.encrypted = 1 + random.IntN(4)
	for i := range r.encrypted + random.IntN(2) {
		all := operations()
		in := instruction{all[random.IntN(len(all))], i + 2, random.IntN(i + 3), random.IntN(6), 0}
		in.constant = 0.5 + 1.5*random.Float64()
		if i >= r.encrypted {
			in.y = in.x
		}
		r.instructions = append(r.instructions, in)
	}
	return r
}

func (r *randomFormula) define(b *Brain) {
	describe(b)
	values := []Value{
		b.SecretTable("t", -1, 1).Row("r"),
		Encrypt(b.Array("a", 2, r.ranges[0][0], r.ranges[0][1], "")),
		Encrypt(b.Array("b", 2, r.ranges[1][0], r.ranges[1][1], "")),
	}

	for i, in := range r.instructions {
		y := values[in.y]
		y = []Value{y.Sum(), y.At(1), Join(y.At(1), y.At(0)), y, y, y}[in.shape]

		result := in.traced(values[in.x], y, in.constant)
		if i+1 == r.encrypted {
			result = result.Decrypt(1)
		}
		values = append(values, result)
	}

	b.Answer("0", values[len(values)-1].At(0), "")
	b.Answer("1", values[len(values)-1].At(1), "")
}

func (r *randomFormula) plain(a, b []float64) []float64 {
	values := [][]float64{r.secret, a, b}
	for _, in := range r.instructions {
		x, y := values[in.x], values[in.y]
		y = [][]float64{{y[0] + y[1], y[0] + y[1]}, {y[1], y[1]}, {y[1], y[0]}, y, y, y}[in.shape]
		values = append(values, []float64{
			in.plain(x[0], y[0], in.constant), in.plain(x[1], y[1], in.constant),
		})
	}
	return values[len(values)-1]
}

// draw returns an input whose elements are often at the ends of their range.
func draw(random *rand.Rand, limits [2]float64) []float64 {
	input := make([]float64, 2)
	for i := range input {
		part := min(max(1.4*random.Float64()-0.2, 0), 1)
		input[i] = min(limits[0]+part*(limits[1]-limits[0]), limits[1])
	}
	return input
}

func TestRandomFormulasStayWithinTheirError(t *testing.T) {
	const formulas, requests = 200, 60

	var tightness []float64
	for seed := range uint64(formulas) {
		random := rand.New(rand.NewPCG(seed, 1))
		r := newRandomFormula(random)
		degree := []string{"3 ", "7 ", "15 ", "31 "}[random.IntN(4)]
		p, err := plan(r.define, guest.Entries{
			"table:t": fmt.Sprintf("name,x,y\nr,%v,%v", r.secret[0], r.secret[1]),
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
			a, b := draw(random, r.ranges[0]), draw(random, r.ranges[1])
			answer, errs, err := p.ask(t, Request{"a": a, "b": b}, []float64{0, 0, 1e-3, -1e-3}[i%4])
			if err != nil {
				t.Fatalf("formula %d refuses %v and %v: %v", seed, a, b, err)
			}

			for j, want := range r.plain(a, b) {
				got, stated := answer.Numbers[strconv.Itoa(j)], errs.Numbers[strconv.Itoa(j)]
				off := math.Abs(got - want)
				if !(off <= stated+1e-13*(1+math.Abs(want))) {
					t.Fatalf("formula %d gives %v ± %v for %v and %v, want %v", seed, got, stated, a, b, want)
				}
				if i%4 < 2 && stated > 1e-9 {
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
	if len(tightness) < formulas/2 || median < 0.3 {
		t.Error("too few formulas were planned, or their errors are overstated")
	}
}

// wholeOperations returns operations that keep numbers whole, and last two that do not. c is whole.
func wholeOperations() []operation {
	type v = Value
	type f = float64
	return []operation{
		{func(x, y v, _ f) v { return x.Add(y) }, func(x, y, _ f) f { return x + y }},
		{func(x, y v, c f) v { return x.Mul(c).Sub(y) }, func(x, y, c f) f { return x*c - y }},
		{func(x, y v, _ f) v { return x.Mul(y) }, func(x, y, _ f) f { return x * y }},
		{func(x, _ v, c f) v { return x.Sub(c).Square() }, func(x, _, c f) f { return (x - c) * (x - c) }},
		{func(x, y v, _ f) v { return x.Max(y) }, func(x, y, _ f) f { return max(x, y) }},
		{func(x, y v, _ f) v { return x.Abs().Min(y) }, func(x, y, _ f) f { return min(math.Abs(x), y) }},
		{func(x, _ v, c f) v { return x.Clamp(-c, c) }, func(x, _, c f) f { return min(max(x, -c), c) }},
		{func(x, y v, _ f) v { return x.Div(4).Add(y) }, func(x, y, _ f) f { return x/4 + y }},
		{func(x, _ v, c f) v { return x.Min(c - 0.5) }, func(x, _, c f) f { return min(x, c-0.5) }},
	}
}

// newWholeFormula returns a formula of whole inputs, and reports whether its result must be whole.
func newWholeFormula(random *rand.Rand) (r *randomFormula, whole bool) {
	r = &randomFormula{secret: []float64{1, -1}, encrypted: 1 + random.IntN(4)}
	for i := range r.ranges {
		low := float64(random.IntN(6) - 4)
		r.ranges[i] = [2]float64{low, low + float64(1+random.IntN(5))}
	}

	whole = true
	for i := range r.encrypted {
		all := wholeOperations()
		op, constant := random.IntN(len(all)), float64(1+random.IntN(3))
		in := instruction{all[op], i + 2, random.IntN(i + 3), random.IntN(6), constant}

		// The secret row counts as fractions.
		whole = whole && op < len(all)-2 && in.y > 0
		r.instructions = append(r.instructions, in)
	}
	return r, whole
}

func TestRandomWholeFormulasAreExact(t *testing.T) {
	const formulas, requests = 300, 40
	const table = "name,x,y\nr,1,-1"

	var exact int
	for seed := range uint64(formulas) {
		random := rand.New(rand.NewPCG(seed, 2))
		r, whole := newWholeFormula(random)
		define := func(b *Brain) {
			r.define(b)
			b.Whole("a")
			b.Whole("b")
		}

		entries := rounding()
		entries["table:t"] = table
		entries["degrees"] = strings.Repeat([]string{"3 ", "15 ", "31 "}[random.IntN(3)], 12)
		p, err := plan(define, entries)
		if err != nil {
			continue
		}

		var own float64
		for _, part := range p.Outputs[0].Errors {
			own += part * p.Outputs[0].Unit
		}

		for i := range requests {
			a, b := drawWhole(random, r.ranges[0]), drawWhole(random, r.ranges[1])
			request, noise := Request{"a": a, "b": b}, []float64{0, 0.1, -0.2, 0.45, -0.7}[i%5]
			answer, errs, err := p.ask(t, request, noise/p.Outputs[0].Unit)
			if err != nil {
				t.Fatalf("formula %d refuses %v: %v", seed, request, err)
			}

			f := tracer(define)(guest.Source{Table: func(string) string { return table }})
			reference, err := request.answer(f)
			if err != nil {
				t.Fatal(err)
			}

			for j, want := range r.plain(a, b) {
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

func drawWhole(random *rand.Rand, limits [2]float64) []float64 {
	input := draw(random, limits)
	return []float64{math.Round(input[0]), math.Round(input[1])}
}
