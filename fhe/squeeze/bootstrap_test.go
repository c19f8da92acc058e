package squeeze_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/bootstrap/chain"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const deepSet = "insecure-10b"

// must returns a function that fails the test if err is not nil, and otherwise returns v.
func must[T any](v T, err error) func(testing.TB) T {
	return func(tb testing.TB) T {
		tb.Helper()
		if err != nil {
			tb.Fatal(err)
		}
		return v
	}
}

// nativeRunner makes seeded keys for a Plan with one input and one output, and returns a function
// that runs it encrypted.
func nativeRunner(tb testing.TB, c *fhe.Compiled) func([]float64) []float64 {
	tb.Helper()
	ctx, random, plan := tb.Context(), rand.NewChaCha8([32]byte{1}), c.Plan
	secret := must(lattigo.GenerateSecret(plan.Params, random))(tb)
	engine := must(native.New(native.Options{}))(tb)
	set := must(lattigo.GenerateKeysFor(ctx, secret, plan.KeyNeed(), random, nil))(tb)
	keys, loaded := must(engine.LoadKeys(ctx, set))(tb), must(engine.LoadPlan(ctx, c))(tb)
	return func(x []float64) []float64 {
		in := must(lattigo.EncryptVector(secret, plan.Inputs[0], x, random))(tb)
		out := must(fhe.Execute(ctx, loaded, keys, in, fhe.RunOptions{}))(tb)
		return must(lattigo.DecryptVector(secret, plan.Outputs[0], out[0]))(tb)
	}
}

func uniformValues(n int, bound float64) []float64 {
	x, random := make([]float64, n), rand.New(rand.NewPCG(1, 2))
	for i := range x {
		x[i] = bound * (2*random.Float64() - 1)
	}
	return x
}

// errorBits returns the logarithms of the root mean square and of the largest difference.
func errorBits(got, want []float64) (rms, worst float64) {
	for i := range want {
		e := got[i] - want[i]
		rms, worst = rms+e*e, max(worst, math.Abs(e))
	}
	return math.Log2(rms/float64(len(want))) / 2, math.Log2(worst)
}

func TestBootstrapKeepsValues(t *testing.T) {
	slowtest.Heavy(t)
	p := must(fhe.ParamsByName(deepSet))(t)
	for _, c := range []struct{ count, bound int }{{1, 1}, {1, 13}, {slowtest.Or(2, 50), 1}} {
		compiled := must(chain.Compile(p, c.count, c.bound))(t)
		if n := squeeze.Count(compiled.Plan).Bootstraps; n != c.count {
			t.Fatalf("%d bootstraps, want %d", n, c.count)
		}
		if must(fhe.ParsePlan(compiled.Plan.Text()))(t).Digest() != compiled.Plan.Digest() {
			t.Error("the Plan's text does not round-trip")
		}
		run, b, n := nativeRunner(t, compiled), float64(c.bound), p.Slots()
		for name, x := range map[string][]float64{
			"uniform": uniformValues(n, b), "largest": slices.Repeat([]float64{b}, n),
			"sparse": append(make([]float64, n-1), -b),
		} {
			if _, worst := errorBits(run(x), x); !(worst <= math.Log2(b*float64(c.count))-15) {
				t.Errorf("%+v, %s: error 2^%.1f", c, name, worst)
			}
		}
	}
}

func TestBootstrapInTheSecureSet(t *testing.T) {
	slowtest.Only(t)
	p := must(fhe.ParamsByName("ckks-16b"))(t)
	x := uniformValues(p.Slots(), 1)
	rms, worst := errorBits(nativeRunner(t, must(chain.Compile(p, 1, 1))(t))(x), x)
	if !(rms <= -16 && worst <= -13) {
		t.Errorf("error 2^%.1f rms, and 2^%.1f at most", rms, worst)
	}
}

func BenchmarkBootstrap(b *testing.B) {
	p := must(fhe.ParamsByName("ckks-16b"))(b)
	c, x := must(chain.Compile(p, 1, 1))(b), uniformValues(p.Slots(), 1)
	run := nativeRunner(b, c)
	var rms, worst float64
	for b.Loop() {
		rms, worst = errorBits(run(x), x)
	}
	b.ReportMetric(-rms, "rms-bits")
	b.ReportMetric(-worst, "worst-bits")
	b.ReportMetric(squeeze.Count(c.Plan).Steps(), "steps")
	b.ReportMetric(float64(c.Plan.Cost().KeyBytes)/1e6, "key-MB")
}

// deepCase records at least 60 levels of random nodes. The values stay within 1, and every layer
// keeps much of its operand, so that an early error reaches the output.
func deepCase(t testing.TB, d *dice) frozenCase {
	r, n := record(t, deepSet), []int{5, 32, 100, 512}[d.roll(4)]
	x := r.slots("x", n)
	period := fhe.VectorType{Length: n}.Period()
	for range 15 {
		y := x
		switch d.roll(3) {
		case 0:
			rows := 1 + d.roll(12)
			y = r.id(r.b.MatVec(r.constant(20, d.numbers(rows*n, 1<<20/n)...), y, rows, n))
		case 1:
			y = r.id(r.b.Rotate(y, d.roll(period)))
		default:
			y = r.id(r.b.Bound(r.id(r.b.Mul(y, y)), 1))
		}
		shape := fhe.Diagonals{Blocks: 1 << d.roll(4), Repeat: 1 << d.roll(5) / 2, Length: n}
		for range 1 + d.roll(6) {
			shape.Offsets = append(shape.Offsets, d.roll(2*period)-period)
		}
		table := d.numbers(len(shape.Offsets)*(shape.Blocks+shape.Repeat), 1<<20)
		y = r.id(r.b.Diagonals(y, r.constant(20, table...), shape))
		y = r.id(r.b.Chebyshev(y, r.constant(20, d.numbers(8, 1<<14)...), -12, 13, 0))
		x = r.id(r.b.Add(y, r.id(r.b.MulPlain(x, r.constant(3, slices.Repeat([]int64{7}, n)...)))))
		x = r.id(r.b.Bound(x, 1+d.roll(3)))
	}
	r.output("y", x)
	return frozenCase{program: r.finish()}
}

func TestDeepProgramsEqualTheirTwins(t *testing.T) {
	slowtest.Heavy(t)
	for seed := range slowtest.Or(4, 24) {
		d := dice(seed)
		prog := must(fhe.ParseProgram(deepCase(t, &d).program.Text()))(t)
		var opts squeeze.Options
		if seed%4 == 3 {
			opts = opts.Baseline()
		}
		c := must(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts))(t)
		x := uniformValues(prog.Nodes[0].Type.Length, 1)
		want := must(fhe.EvalRequest(prog, fhe.Model{}, map[string][]float64{"x": x}, nil))(t)
		if _, worst := errorBits(nativeRunner(t, c)(x), want["y"]); !(worst < -14) {
			t.Errorf("seed %d: error 2^%.1f", seed, worst)
		}
		if n := squeeze.Count(c.Plan); n.Bootstraps < 3 || n.Keys > 13 {
			t.Errorf("seed %d: %d bootstraps and %d keys", seed, n.Bootstraps, n.Keys)
		}
	}
}

func TestBootstrapsArePlacedOnlyWhereNeeded(t *testing.T) {
	for levels, want := range map[int]int{15: 0, 16: 1, 30: 1, 31: 2} {
		r := record(t, deepSet)
		x := r.slots("x", 4)
		for range levels {
			x = r.id(r.b.Bound(r.id(r.b.Mul(x, x)), 1))
		}
		r.output("y", x)
		plan := must(squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{}))(t)
		if got := squeeze.Count(plan).Bootstraps; got != want {
			t.Errorf("%d levels have %d bootstraps, want %d", levels, got, want)
		}
	}
}

func TestDeepProgramNeedsBounds(t *testing.T) {
	r := record(t, deepSet)
	x := r.slots("x", 4)
	for range 8 { // the Builder counts one level for each, and the compiler two
		x = r.id(r.b.Poly(x, r.constant(4, 0, 1, 1)))
	}
	r.output("y", x)
	_, err := squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{}.Baseline())
	if !errors.Is(err, fhe.ErrDepth) || !strings.Contains(err.Error(), "node 0 (input) to node 16") {
		t.Errorf("16 levels without a bound: %v", err)
	}
	_, err = squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{Version: squeeze.Version5})
	if !errors.Is(err, squeeze.ErrTooOld) {
		t.Errorf("version 5: %v", err)
	}
}

// TestBootstrapClearsThePadding iterates a map that converges for the elements, and doubles any
// noise in the fourth slot.
func TestBootstrapClearsThePadding(t *testing.T) {
	r := record(t, deepSet)
	x := r.slots("x", 3)
	for range 60 {
		x = r.id(r.b.Bound(r.id(r.b.Sub(r.id(r.b.Add(x, x)), r.id(r.b.Mul(x, x)))), 1))
	}
	r.output("y", x)
	c := must(squeeze.Compile(r.finish(), fhe.Model{}, encode.New()))(t)
	got := nativeRunner(t, c)([]float64{0.5, 0.5, 0.5})
	if _, worst := errorBits(got, []float64{1, 1, 1}); !(worst < -14) {
		t.Errorf("got %v, want ones", got)
	}
	if keys := squeeze.SharedKeys(c.Plan).Elements(); len(keys) != 12 { // two distances coincide
		t.Errorf("the shared keys are %v", keys)
	}
}

func TestValueBeyondItsBoundIsRefused(t *testing.T) {
	r := record(t, deepSet)
	x := r.slots("x", 2)
	r.output("y", r.id(r.b.Bound(r.id(r.b.Add(x, x)), 1)))
	for v, refused := range map[float64]bool{0.5: false, -0.5: false, 0.5001: true, -0.5001: true} {
		_, err := fhe.EvalRequest(r.finish(), fhe.Model{}, map[string][]float64{"x": {0, v}}, nil)
		if errors.Is(err, fhe.ErrRange) != refused {
			t.Errorf("twice %v: %v", v, err)
		}
	}
}

func TestDiagonalsFoldToAShorterResult(t *testing.T) {
	r := record(t, deepSet)
	table := r.constant(0, 1, 2, 1, 0, 3, 0, 1, -1)
	shape := fhe.Diagonals{Offsets: []int{0, -1}, Blocks: 2, Repeat: 2, Length: 2}
	r.output("y", r.id(r.b.Diagonals(r.slots("x", 4), table, shape)))
	x, want := []float64{0.1, 0.2, 0.4, 0.8}, []float64{0.1 + 2*0.4 + 3*0.8, -3 * 0.1}
	twin := must(fhe.EvalClear(r.finish(), fhe.Model{}, map[string][]float64{"x": x}))(t)
	c := must(squeeze.Compile(r.finish(), fhe.Model{}, encode.New()))(t)
	for _, got := range [][]float64{twin["y"], nativeRunner(t, c)(x)} {
		if _, worst := errorBits(got, want); !(worst < -20) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

// TestNarrowConstantsEqualFullOnes compares the two encoders, which may round differently only next
// to a tie.
func TestNarrowConstantsEqualFullOnes(t *testing.T) {
	p, d := must(fhe.ParamsByName(deepSet))(t), dice(1)
	for _, period := range []int{1, 2, 32, p.Slots()} {
		c := fhe.PlanConstant{
			Arrangement: fhe.ArrangeSlots, Period: period, Frac: 20, Level: 4, Extended: true,
			Scale: fhe.ScaleOfInt(p.Q(4)).DivInt(3),
		}
		values := d.numbers(period, 1<<20)
		full := must(encode.New().EncodeConstant(p, c, values))(t)
		c.Narrow = true
		narrow := must(encode.New().EncodeConstant(p, c, values))(t)
		if !c.Widen(p, narrow).Equal(full) {
			t.Errorf("period %d: the polynomials differ", period)
		}
		narrow.Limbs[0][0] = 1 << fhe.NarrowBits
		if _, err := c.EncodedDigest(p, narrow); !errors.Is(err, fhe.ErrFormat) {
			t.Errorf("a wide coefficient: %v", err)
		}
	}
}

// TestGoldenDeepPlans is TestFrozenPlans for version 6. Its name makes `make cross` run it.
func TestGoldenDeepPlans(t *testing.T) {
	holdFamily(t, squeeze.Version6, frozenFamily{"deep", 6, deepCase})
	c := must(chain.Compile(must(fhe.ParamsByName("ckks-16b"))(t), 1, 3))(t)
	frozen(t, squeeze.Version6, "bootstrap", c.Plan.Digest().String()+"\n")
}
