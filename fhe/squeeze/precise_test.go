package squeeze_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestRandomProgramsWithCurves compiles random Programs by the precise rules, with subsets of the
// passes and budgets of keys. It checks the results, and every register that is claimed to be a
// curve.
func TestRandomProgramsWithCurves(t *testing.T) {
	curves := 0
	for seed := range slowtest.Or(24, 256) {
		g := randomNodes(t, uint64(seed), fhe.CurveBound)
		last, argument := g.nodes[len(g.nodes)-1], g.nodes[g.rng.IntN(len(g.nodes))]
		shape, _ := g.b.Type(argument)
		degree := 2 << (seed % 3)
		table := g.constant(7, pattern((degree-1)*shape.Length, seed)...)
		y, err := g.b.Curves(argument, table, degree)
		if errors.Is(err, fhe.ErrDepth) {
			continue
		}
		g.output("curves", g.id(y, err))
		g.output("last", last)
		prog, opts := g.finish(), squeeze.Options{RotationKeysMax: seed % 4 * 3}
		if seed%5 > 2 {
			opts.Without = subset(seed * 37)
		}
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts)
		if errors.Is(err, fhe.ErrDepth) || errors.Is(err, fhe.ErrLimit) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		inputs, s := randomInputs(c.Plan, uint64(seed)), newShadow(t, prog.Params)
		want, err := fhe.EvalRequest(prog, fhe.Model{}, inputs, nil)
		if err != nil {
			t.Fatal(err)
		}
		checkOutputs(t, c.Plan, s.run(t, c, inputs), want, 0x1p-18)
		checkCurves(t, c, s, inputs)
		if curves += len(c.Curves); t.Failed() {
			t.Fatalf("seed %d:\n%s", seed, prog.Text())
		}
	}
	if curves < 50 {
		t.Errorf("%d registers are too few to say anything", curves)
	}
}

// checkCurves checks a Plan with one curves node: each register of Curves must hold its polynomials
// of the first one, which is the argument.
func checkCurves(t *testing.T, c *fhe.Compiled, s *shadow, inputs map[string][]float64) {
	t.Helper()
	regs := s.registers(t, c, inputs)
	slots := func(r fhe.Reg) []float64 {
		return s.slots(s.coefficients(t, regs[r], scaleOf(c.Plan, r)))
	}
	x := slots(c.Curves[0].Reg)
	for _, curve := range c.Curves {
		for slot, got := range slots(curve.Reg) {
			i := slot % len(curve.Coeffs[0])
			want, previous, power := float64(curve.Coeffs[0][i]), 2.0, x[slot]
			for _, row := range curve.Coeffs[1:] {
				want, previous, power = want+float64(row[i])*power, power, x[slot]*power-previous
			}
			if want = math.Ldexp(want, -curve.Frac); math.Abs(got-want) > 0x1p-18 {
				t.Errorf("slot %d of register %d is %v, its curve is %v", slot, curve.Reg, got, want)
				return
			}
		}
	}
}

// TestArrangementsOfInputs runs one network with a spread input, a plain one, and many requests, on
// both engines.
func TestArrangementsOfInputs(t *testing.T) {
	prog := network(t, "insecure-10-8", 200, 4, 2)
	fast, err := native.New(native.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for name, opts := range map[string]squeeze.Options{
		"spread": {RotationKeysMax: 8},
		"plain":  {Without: []squeeze.Pass{squeeze.PassSplit}},
		"many":   {RotationKeysMax: 8, Version: squeeze.Version5.Many()},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts)
			if err != nil {
				t.Fatal(err)
			}
			if c.Plan, err = fhe.ParsePlan(c.Plan.Text()); err != nil { // as a client stores it
				t.Fatal(err)
			}
			places, spread := squeeze.Places(prog, c.Plan), c.Plan.Inputs[0].Spread
			if (spread != fhe.Spread{}) != (name == "spread") || (places > 1) != (name == "many") {
				t.Fatalf("%d places and the arrangement %+v", places, spread)
			}
			inputs, want := make(map[string][][]float64), make(map[string][][]float64)
			for place := range places {
				request := randomQuestion(prog, uint64(place))
				answer, err := fhe.EvalRequest(prog, fhe.Model{}, request, nil)
				if err != nil {
					t.Fatal(err)
				}
				gather(inputs, request)
				gather(want, answer)
			}
			s := newSession(t, prog.Params)
			for _, s.engine = range []fhe.Engine{s.engine, fast} {
				checkNoise(t, c, s.run(t, c, interleaved(inputs)), interleaved(want))
			}
		})
	}
}

// TestSpreadShapes runs matrices of several shapes on one input, which may be spread only if
// nothing else takes it.
func TestSpreadShapes(t *testing.T) {
	for _, c := range []struct {
		name       string
		rows, cols int
		other      func(r recorder, x fhe.NodeID) fhe.NodeID
		spread     bool
	}{
		{name: "wide", rows: 30, cols: 100, spread: true},
		{name: "tall", rows: 100, cols: 30, spread: true},
		{name: "all slots taken", rows: 32, cols: 500},
		{name: "few rows", rows: 3, cols: 100},
		{"equal rows", 30, 100, func(r recorder, x fhe.NodeID) fhe.NodeID {
			return r.dense(x, 17, 100, 12)
		}, true},
		{"other rows", 30, 100, func(r recorder, x fhe.NodeID) fhe.NodeID {
			return r.dense(x, 16, 100, 12)
		}, false},
		{"negated", 30, 100, func(r recorder, x fhe.NodeID) fhe.NodeID {
			return r.id(r.b.Neg(x))
		}, false},
		{"an output", 30, 100, func(_ recorder, x fhe.NodeID) fhe.NodeID { return x }, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := record(t, "insecure-10-4")
			x := r.slots("x", c.cols)
			r.output("y", r.curves(r.dense(x, c.rows, c.cols, 12), 2))
			if c.other != nil {
				r.output("other", c.other(r, x))
			}
			if spread := compute(t, r.finish(), 0x1p-22).Inputs[0].Spread; (spread.Run > 0) != c.spread {
				t.Errorf("the arrangement is %+v", spread)
			}
		})
	}
}

// TestEncodingErrorsAreMeasured moves one coefficient of each constant in turn. The bound must grow
// by about as much as the result can.
func TestEncodingErrorsAreMeasured(t *testing.T) {
	r := record(t, "insecure-10-4")
	r.output("y", r.curves(r.slots("x", 3), 4))
	c := compile(t, r.finish())
	for i, k := range c.Plan.Constants {
		const shift = 10
		original := c.Encoded[i]
		c.Encoded[i] = original.Clone()
		for l, limb := range c.Encoded[i].Limbs { // adds 2^-shift to every slot
			limb[0] = (limb[0] + 1<<(k.Scale.Log2Floor()-shift)) % c.Plan.Params.Q(l)
		}
		c.Plan = new(*c.Plan) // The bounds of a Plan are cached.
		noise, err := c.Noise()
		if err != nil {
			t.Fatal(err)
		}
		if have := noise.Outputs[0].ProvenBits; have > shift+1 {
			t.Errorf("constant %d is off by 2^-%d, but %d bits are proven", i, shift, have)
		}
		c.Encoded[i] = original
	}
	c.Plan, c.Values = new(*c.Plan), c.Values[1:]
	if _, err := c.Noise(); !errors.Is(err, fhe.ErrPlan) {
		t.Errorf("values are missing: error %v", err)
	}
}

// TestBoundCoversPadding puts a large error into a slot beyond the output's length. Such an error
// can make the coefficients wrap around the modulus, which corrupts the other slots.
func TestBoundCoversPadding(t *testing.T) {
	r := record(t, "insecure-10-4")
	r.output("y", r.curves(r.slots("x", 3), 2))
	c := compile(t, r.finish())
	last := len(c.Encoded) - 1 // it is added to the result
	k, values := c.Plan.Constants[last], slices.Clone(c.Values[last])
	values[3] = 100 << k.Frac
	var err error
	if c.Encoded[last], err = encode.New().EncodeConstant(c.Plan.Params, k, values); err != nil {
		t.Fatal(err)
	}
	noise, err := c.Noise()
	if err != nil {
		t.Fatal(err)
	}
	if have := noise.Outputs[0].Proven; have < 100 {
		t.Errorf("the padding is off by 100, but the bound is %g", have)
	}
}

// checkBound runs a Program under encryption and holds the result to its proven bound.
func checkBound(t *testing.T, prog *fhe.Program, inputs map[string][]float64) {
	t.Helper()
	want, err := fhe.EvalRequest(prog, fhe.Model{}, inputs, nil)
	if err != nil {
		t.Fatal(err)
	}
	c := compile(t, prog)
	checkNoise(t, c, newSession(t, prog.Params).run(t, c, inputs), want)
}

// TestBoundCoversRoundedInputs encrypts a vector whose coefficients are all rounded to zero, so
// that the roundings add up in one slot.
func TestBoundCoversRoundedInputs(t *testing.T) {
	r := record(t, "ckks-14m32")
	x := make([]float64, 8192)
	x[0] = 4090 * 0x1p-40
	r.output("y", r.slots("x", len(x)))
	checkBound(t, r.finish(), map[string][]float64{"x": x})
}

// TestBoundCoversRoundedConstants takes Chebyshev intervals so wide that their scales do not fit
// the compiler's fixed-point numbers.
func TestBoundCoversRoundedConstants(t *testing.T) {
	for name, end := range map[string]int64{"zero": 5 << 59, "one unit": 3 << 58} {
		t.Run(name, func(t *testing.T) {
			r := record(t, "insecure-10-4")
			x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 1, Bound: 1 << 20})
			x = r.id(r.b.MulPlain(x, r.constant(0, 1<<39)))
			r.output("y", r.id(r.b.Chebyshev(x, r.constant(0, 0, 1), -end, end, 0)))
			r.output("curves", r.curves(r.slots("z", 1), 2))
			checkBound(t, r.finish(), map[string][]float64{"x": {1 << 20}, "z": {0}})
		})
	}
}

func TestMixedPrimes(t *testing.T) {
	fits := network(t, "ckks-14m32", 20, 8, 4)
	if plan, err := squeeze.Preview(fits, fhe.Model{}, squeeze.Options{}); err != nil {
		t.Error(err)
	} else if err := plan.Check(); err != nil {
		t.Error(err)
	}
	_, err := squeeze.Preview(network(t, "ckks-14m32", 20, 4, 8), fhe.Model{}, squeeze.Options{})
	if !errors.Is(err, fhe.ErrDepth) {
		t.Errorf("a product of ciphertexts at a short prime: error %v", err)
	}
	r := record(t, "ckks-14m32")
	r.output("y", r.dense(r.slots("x", 2), 2, 2, 8))
	_, err = squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{Version: squeeze.Version4})
	if !errors.Is(err, squeeze.ErrTooOld) {
		t.Errorf("version 4: error %v", err)
	}
	if slices.Contains(fhe.DeeperParams(1), fits.Params) {
		t.Error("the set is offered for every Program")
	}
}

// imageNetwork has the shape of a classifier for MNIST, 784-128-64-10. Its weights and coefficients
// are as large as those of a trained ReLU network whose scores are scaled to a bound of 8.
func imageNetwork(t *testing.T, params string, second int) *fhe.Program {
	t.Helper()
	r := record(t, params)
	relu := func(x fhe.NodeID, units int, coeffs ...int64) fhe.NodeID {
		var table []int64
		for _, c := range coeffs {
			table = append(table, slices.Repeat([]int64{c}, units)...)
		}
		return r.id(r.b.Curves(x, r.constant(0, table...), len(coeffs)+1))
	}
	x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 784, Bound: 1})
	h := r.dense(relu(r.dense(x, 128, 784, 12), 128, 16, 6, 2, -1, 1, 1, -1), 64, 128, 14)
	if second == 2 {
		r.output("y", r.dense(relu(h, 64, 2), 10, 64, 11))
	} else {
		r.output("y", r.dense(relu(h, 64, 9, 3, 2), 10, 64, 14))
	}
	return r.finish()
}

// TestImageNetwork holds a network of the size of MNIST to 50 MB of keys and 6 proven bits. It has
// fewer bits if a fold comes after its rescale or baby steps are composed.
func TestImageNetwork(t *testing.T) {
	slowtest.Only(t)
	for params, second := range map[string]int{"ckks-14": 2, "ckks-14m32": 4} {
		t.Run(params, func(t *testing.T) {
			prog := imageNetwork(t, params, second)
			opts := squeeze.Options{Outputs: declaredOutputs(prog, 8), RotationKeysMax: 8}
			c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), opts)
			if err != nil {
				t.Fatal(err)
			}
			noise, err := c.Noise()
			if err != nil {
				t.Fatal(err)
			}
			bytes := c.Plan.Cost().KeyBytes
			t.Logf("%d bytes of keys, %.1f proven bits", bytes, math.Log2(8/noise.Outputs[0].Proven))
			if err := noise.Check(opts.Outputs, 6); err != nil || bytes > 50e6 {
				t.Fatalf("%d bytes of keys, %v", bytes, err)
			}
			inputs, s := randomInputs(c.Plan, 1), newSession(t, prog.Params)
			want, err := fhe.EvalRequest(prog, fhe.Model{}, inputs, opts.Outputs)
			if err != nil {
				t.Fatal(err)
			}
			if s.engine, err = native.New(native.Options{}); err != nil {
				t.Fatal(err)
			}
			checkNoise(t, c, s.run(t, c, inputs), want)
		})
	}
}
