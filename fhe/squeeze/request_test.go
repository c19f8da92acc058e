package squeeze_test

import (
	"errors"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// requestWithin draws a request whose numbers are at most so large, half of them exactly.
func requestWithin(plan *fhe.Plan, most float64, seed uint64) map[string][]float64 {
	rng := rand.New(rand.NewPCG(seed, 9))
	inputs := make(map[string][]float64)
	for _, in := range plan.Inputs {
		for range in.Length {
			v := 2*rng.Float64() - 1
			if rng.IntN(2) == 0 {
				v = math.Copysign(1, v)
			}
			inputs[in.Name] = append(inputs[in.Name], v*min(most, float64(in.Bound)))
		}
	}
	return inputs
}

func declaredOutputs(prog *fhe.Program, bound int) []abi.Output {
	var out []abi.Output
	for _, o := range prog.Outputs {
		out = append(out, abi.Output{
			Name: o.Name, Length: prog.Nodes[o.Node].Type.Length, Bound: bound,
		})
	}
	return out
}

// TestLossOfOtherRequests asks what no example has shown, up to the inputs' bounds, under
// encryption: a result is within the loss that was declared, or the request is refused.
func TestLossOfOtherRequests(t *testing.T) {
	slowtest.Heavy(t)
	const lossBits, bound = 4, 8
	allowed := math.Ldexp(bound, -lossBits)
	answered, wrong := 0, 0
	for _, c := range lossyPrograms() {
		prog := programOf(t, "insecure-11-8", c)
		declared, e := declaredOutputs(prog, bound), examplesFor(prog, 3, lossBits, 1)
		for _, sets := range [][]*fhe.Params{nil, {smallParams(t, 10, 8)}} {
			e.allowance.Sets = sets
			compiled, err := squeeze.CompileWith(prog, e.model, encode.New(),
				squeeze.Options{Loss: e.allowance, Outputs: declared})
			if err != nil {
				t.Fatal(err)
			}
			s := newSession(t, compiled.Plan.Params)
			for i, inputs := range append(e.inputs, requestWithin(compiled.Plan, 1, 1),
				requestWithin(compiled.Plan, 2, 2), requestWithin(compiled.Plan, 3, 3),
				requestWithin(compiled.Plan, 4, 4), requestWithin(compiled.Plan, 4, 5)) {
				want, err := fhe.EvalRequest(prog, e.model, inputs, declared)
				if err != nil {
					continue
				}
				off := compare(t, s.run(t, compiled, inputs), want)
				err = compiled.CheckLoss(e.model, inputs, want, declared, lossBits)
				switch {
				case err == nil && off > allowed:
					t.Errorf("%s, request %d: off by %g of %g", c.name, i, off, allowed)
				case err == nil:
					answered++
				case i < len(e.inputs) || !errors.Is(err, fhe.ErrRange):
					t.Errorf("%s, request %d: %v", c.name, i, err)
				case off > allowed:
					wrong++
				}
			}
		}
	}
	if answered < 30 || wrong < 4 {
		t.Errorf("%d answers and %d wrong ones that nobody gets show nothing", answered, wrong)
	}
}

// TestLossThatDoesNotFit: the best short polynomials can have large coefficients that cancel, for
// which the modulus has no room. What compiles without a loss compiles with one.
func TestLossThatDoesNotFit(t *testing.T) {
	slowtest.Heavy(t)
	coefficients := make([]int64, 24)
	for i := range coefficients {
		coefficients[i] = 1 << 10 / int64(i+1)
	}
	prog := programOf(t, "insecure-10-8", counted{record: func(r recorder) {
		x := r.slots("x", 64)
		r.output("y", r.id(r.b.Chebyshev(x, r.constant(10, coefficients...), -4, 4, 0)))
	}})
	for _, most := range []float64{0.5, 1, 2} {
		for _, sets := range [][]*fhe.Params{nil, {smallParams(t, 9, 8)}} {
			e := examplesFor(prog, 3, 8, most)
			e.allowance.Sets = sets
			opts := squeeze.Options{Loss: e.allowance}
			if _, err := squeeze.CompileWith(prog, e.model, encode.New(), opts); err != nil {
				t.Errorf("examples up to %g: %v", most, err)
			}
		}
	}
}

// TestExamplesAreAnswered: what a lossy pass leaves of one series may reach beyond the interval of
// the next one. On the examples it must not, or nobody could ask them.
func TestExamplesAreAnswered(t *testing.T) {
	const lossBits = 2
	prog := programOf(t, "insecure-11-8", counted{record: func(r recorder) {
		h := r.id(r.b.Chebyshev(r.slots("x", 64), r.constant(4, 0, 17, 0, -1), -1, 1, 0)) // up to 1
		r.output("y", r.id(r.b.Chebyshev(h, r.constant(4, 0, 15, 0, 1), -1, 1, 0)))
	}})
	e := examplesFor(prog, 3, lossBits, 1)
	compiled, err := squeeze.CompileWith(prog, e.model, encode.New(),
		squeeze.Options{Loss: e.allowance})
	if err != nil {
		t.Fatal(err)
	}
	if compiled.Relaxed == nil {
		t.Error("nothing was changed")
	}
	declared := declaredOutputs(prog, 1)
	for i, inputs := range e.inputs {
		want, err := fhe.EvalRequest(prog, e.model, inputs, declared)
		if err != nil {
			t.Fatal(err)
		}
		if err := compiled.CheckLoss(e.model, inputs, want, declared, lossBits); err != nil {
			t.Errorf("example %d: %v", i, err)
		}
	}
}

// TestLargeIntermediates adds x to a value of a random Program, far beyond what fits where results
// are, and takes that value away again. Inputs at their bounds make it large.
func TestLargeIntermediates(t *testing.T) {
	slowtest.Heavy(t)
	const most, room = 1 << 14, 1 << 5 // q_0 has 46 bits, a scale 40
	p, err := fhe.ParamsByName("insecure-10-8")
	if err != nil {
		t.Fatal(err)
	}
	s, beyond := newSession(t, p), 0
	for seed := range uint64(150) {
		g := randomNodes(t, seed, most)
		x, large := g.nodes[0], g.nodes[0]
		t0, _ := g.b.Type(x)
		for _, id := range g.nodes {
			if u, _ := g.b.Type(id); u.Length == t0.Length && g.bound[id] > g.bound[large] {
				large = id
			}
		}
		g.output("x", g.id(g.b.Sub(g.id(g.b.Add(large, x)), large)))
		c, err := squeeze.Compile(g.finish(), fhe.Model{}, encode.New())
		if errors.Is(err, fhe.ErrDepth) || errors.Is(err, fhe.ErrRange) {
			continue // too deep, or with a constant that is too large itself
		}
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		inputs := requestWithin(c.Plan, 1, seed)
		g.output("large", large)
		values, err := fhe.EvalClear(g.finish(), fhe.Model{}, inputs)
		if err != nil {
			t.Fatal(err)
		}
		if max(slices.Max(values["large"]), -slices.Min(values["large"])) > room {
			beyond++
		}
		want := map[string][]float64{"x": inputs["x"]}
		if d := compare(t, s.run(t, c, inputs), want); d > encryptedTolerance {
			t.Errorf("seed %d: off by %g", seed, d)
		}
	}
	if beyond < 8 {
		t.Errorf("only %d values were too large for a result", beyond)
	}
}

// TestCoefficientsAtTheirBounds sums up inputs that are as large as may be, in one ciphertext and
// in several of which the last is full or not, to a result that takes all the room there is.
func TestCoefficientsAtTheirBounds(t *testing.T) {
	const most, factor = 4, 3 // of an input, and its weight
	for _, n := range []int{1, 1023, 1024, 1025, 2048, 2049} {
		bound := most * factor * n
		scaleBits := 44 - bits.Len(uint(bound-1)) // q_0 has 46
		c, x := make([]int64, n), make([]float64, n)
		for i := range c {
			c[i], x[i] = factor, most
			if i%3 == 0 {
				c[i], x[i] = -factor, -most
			}
		}
		r := record(t, "insecure-10-4")
		r.output("y", r.id(r.b.Dot(r.coeffs("x", n, scaleBits), r.constant(0, c...))))
		prog := r.finish()
		compiled, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(),
			squeeze.Options{Outputs: declaredOutputs(prog, bound)})
		if err != nil {
			t.Fatal(err)
		}
		got := newSession(t, prog.Params).run(t, compiled, map[string][]float64{"x": x})
		if d := math.Abs(got["y"][0] - float64(bound)); d > 0x1p-8 {
			t.Errorf("%d elements: off by %g", n, d)
		}
	}
}

// TestScaleThatDoesNotFit: values that cancel have room in the author's parameter set, and none in
// a smaller one, which is then not taken.
func TestScaleThatDoesNotFit(t *testing.T) {
	for shift, fits := range map[int64]bool{1: true, 24: false} {
		prog := programOf(t, "insecure-11-8", counted{record: func(r recorder) {
			x, y := r.slots("x", 64), r.slots("y", 64)
			c := r.constant(0, slices.Repeat([]int64{shift}, 64)...)
			up := r.id(r.b.Add(r.id(r.b.Mul(x, x)), c))
			down := r.id(r.b.Sub(r.id(r.b.Mul(y, y)), c))
			r.output("out", r.id(r.b.Add(up, down)))
		}})
		e, small := examplesFor(prog, 3, 8, 1), smallParams(t, 10, 8)
		e.allowance.Sets = []*fhe.Params{small}
		compiled, err := squeeze.CompileWith(prog, e.model, encode.New(),
			squeeze.Options{Loss: e.allowance})
		if err != nil {
			t.Fatalf("with %d: %v", shift, err)
		}
		if moved := compiled.Plan.Params.Equal(small); moved != fits {
			t.Errorf("with %d: moved to the smaller set: %v", shift, moved)
		}
	}
}
