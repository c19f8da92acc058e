package squeeze_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// checkGuarantee compares an encrypted run with the guarantee, and returns the largest ratio of an
// error to its bound.
func checkGuarantee(t *testing.T, c *fhe.Compiled, inputs, want map[string][]float64) float64 {
	t.Helper()
	got, ratio := newSession(t, c.Plan.Params).run(t, c, inputs), 0.0
	for _, o := range sure(c.Guarantee()).Outputs {
		off := compare(t, got, map[string][]float64{o.Name: want[o.Name]})
		if off > o.Proven || off > math.Ldexp(1, -o.ProvenBits) {
			t.Errorf("the error is %g, %.1f times the guarantee %+v", off, off/o.Proven, o)
		}
		if off > 0 {
			ratio = max(ratio, off/o.Proven)
		}
	}
	return ratio
}

// A small sparse vector vanishes in encoding, because each of its coefficients rounds to zero.
func TestGuaranteeCoversVanishingValues(t *testing.T) {
	const period = 4096
	for name, offset := range map[string]int64{"constant": 0, "nearly uniform constant": 1 << 23} {
		t.Run(name, func(t *testing.T) {
			r, weights := record(t, "ckks-13"), slices.Repeat([]int64{offset}, period)
			weights[0] += 15
			x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: period, Bound: 1 << 20})
			r.output("y", r.id(r.b.MulPlain(x, r.constant(33, weights...))))
			prog, inputs := r.finish(), map[string][]float64{"x": make([]float64, period)}
			inputs["x"][0] = 1 << 20
			want := sure(fhe.EvalClear(prog, fhe.Model{}, inputs))
			if ratio := checkGuarantee(t, compile(t, prog), inputs, want); ratio < 0.4 {
				t.Errorf("the error is only %g of the guarantee", ratio)
			}
		})
	}
	t.Run("input", func(t *testing.T) {
		r, x := record(t, "ckks-15"), make([]float64, 4*period)
		x[0] = 15 * 0x1p-31
		r.output("x", r.slots("x", len(x)))
		inputs := map[string][]float64{"x": x}
		checkGuarantee(t, compile(t, r.finish()), inputs, inputs)
	})
}

// TestGuaranteeCoversWrapping decrypts the largest output that the noise and the loss allow.
func TestGuaranteeCoversWrapping(t *testing.T) {
	for _, packing := range []abi.Packing{abi.PackSlots, abi.PackCoeffs} {
		r := record(t, "insecure-10-4")
		r.output("y", r.input(abi.Input{Name: "x", Packing: packing, Length: 1, Bound: 1, ScaleBits: 40}))
		prog := r.finish()
		c, s, q := compile(t, prog), newSession(t, prog.Params), prog.Params.Q(0)
		const bound = 24 // The output wraps at 32.
		c.Declared, c.Relaxed = declared(1, bound), prog
		for lossBits, wraps := range map[int]bool{1: true, 2: false} {
			c.LossBits = lossBits
			loss := bound >> lossBits
			ct := sure(lattigo.EncryptVector(s.secret, c.Plan.Inputs[0], []float64{0}, s.rng))[0]
			ct.C[0].Limbs[0][0] = (ct.C[0].Limbs[0][0] + uint64(bound+loss*3/4)<<40) % q
			got := sure(lattigo.DecryptVector(s.secret, c.Plan.Outputs[0], ct))[0]
			proven := sure(c.Guarantee()).Outputs[0].Proven
			if got < 0 != wraps || math.Abs(got-float64(bound)) > proven ||
				!wraps && proven > float64(loss+1) {
				t.Errorf("%v: %d decrypts as %g, and the guarantee is %g", packing, bound, got, proven)
			}
		}
	}
}

// The guarantee of a shipped Brain gains on the bound that admits it, if its scores are means.
func TestGuaranteeOfShippedBrains(t *testing.T) {
	for name, gain := range map[string]int{"digits": 4, "medical": 6, "sentiment": 0} {
		for _, b := range shippedBrain(t, squeeze.Version4, name) {
			c := sure(squeeze.CompileWith(b.program, b.model, encode.New(), b.options))
			got, want := sure(c.Guarantee()).Outputs[0], sure(c.Noise()).Outputs[0]
			t.Logf("%s: %+v, admitted with %+v", name, got, want)
			if got.ProvenBits < want.ProvenBits+gain {
				t.Errorf("%s: the guarantee gains less than %d bits", name, gain)
			}
		}
	}
}

const awkwardKinds = 6

// awkward returns equal, extreme or sparse values up to most, whose rounding errors are correlated.
func awkward(rng *rand.Rand, kind, n int, most float64) []float64 {
	v := make([]float64, n)
	switch kind {
	case 0:
		return slices.Repeat([]float64{most * pick(rng, 0.1, -0.4, 0.9)}, n)
	case 1:
		return slices.Repeat([]float64{pick(rng, -most, most)}, n)
	case 2:
		for i := range v {
			v[i] = pick(rng, -most, most)
		}
	case 3:
		v[rng.IntN(n)] = most
	case 4:
		v[rng.IntN(n)] = 0.45 * float64(n) * 0x1p-40 // vanishes at a scale of 2^40
	}
	return v
}

// awkwardCase returns a Program of one of five families.
func awkwardCase(t *testing.T, rng *rand.Rand, seed int) frozenCase {
	t.Helper()
	r, d := record(t, "insecure-10-4"), dice(seed)
	weights := func(kind, n, frac int) fhe.NodeID {
		var values []int64
		for _, v := range awkward(rng, kind%awkwardKinds, n, 0x1p-12) {
			values = append(values, int64(math.Ldexp(v, frac)))
		}
		return r.constant(frac, values...)
	}
	switch round := seed / 5; seed % 5 {
	case 0:
		n := pick(rng, 100, 256)
		x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: n, Bound: 1 << 16})
		r.output("y", r.id(r.b.MulPlain(x, weights(round+4, n, 50))))
	case 1:
		const n = 1 << 16
		r.output("y", r.id(r.b.Dot(r.coeffs("x", n, 20), weights(round+1, n, 12+round%2*38))))
	case 2:
		r.output("y", r.curves(r.slots("x", 1+rng.IntN(30)), pick(rng, 2, 4, 8)))
	case 3:
		return frozenLossy(t, &d)
	default:
		prog := randomProgram(t, uint64(seed))
		return frozenCase{
			program: prog,
			options: squeeze.Options{Outputs: declaredOutputs(prog, genBound), ToleranceBits: 12},
		}
	}
	prog := r.finish()
	return frozenCase{program: prog, options: squeeze.Options{Outputs: declaredOutputs(prog, 16)}}
}

// awkwardRequest returns inputs for every place of a Plan, and their plain results. It fails with
// [fhe.ErrRange] if a client would refuse them.
func awkwardRequest(rng *rand.Rand, kind int, of frozenCase, c *fhe.Compiled) (
	inputs, want map[string][]float64, err error,
) {
	inputs, outputs := make(map[string][]float64), of.options.Outputs
	if outputs == nil {
		outputs = declaredOutputs(of.program, 1)
	}
	places := squeeze.Places(of.program, c.Plan)
	for _, in := range c.Plan.Inputs {
		inputs[in.Name] = awkward(rng, kind, in.Length/places, float64(in.Bound))
	}
	if want, err = fhe.EvalWithin(of.program, of.model, inputs, outputs, c.FactorMax); err == nil {
		err = c.CheckLoss(of.model, inputs, want, outputs, c.LossBits)
	}
	return fillPlaces(inputs, places), fillPlaces(want, places), err
}

// TestGuaranteeHolds compares the bound that clients state with encrypted runs.
func TestGuaranteeHolds(t *testing.T) {
	// Version 6 is version 5 for every set that has a bound.
	versions := squeeze.WithMany([]squeeze.Version{squeeze.Version5, squeeze.Version4})
	for i, version := range append(versions, squeeze.VersionCalc) {
		t.Run(string(version), func(t *testing.T) {
			runs, lossy, worst := 0, 0, 0.0
			for seed := range slowtest.Or(5, 40) {
				rng := rand.New(rand.NewPCG(uint64(seed), uint64(i)))
				of := awkwardCase(t, rng, seed)
				of.options.Version = version
				c, err := squeeze.CompileWith(of.program, of.model, encode.New(), of.options)
				if errors.Is(err, squeeze.ErrTooOld) || errors.Is(err, fhe.ErrDepth) ||
					version.IsMany() && errors.Is(err, fhe.ErrType) {
					continue
				} else if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				for kind := range awkwardKinds {
					inputs, want, err := awkwardRequest(rng, kind, of, c)
					if errors.Is(err, fhe.ErrRange) {
						continue
					}
					if worst = max(worst, checkGuarantee(t, c, inputs, sure(want, err))); t.Failed() {
						t.Fatalf("seed %d, values of kind %d", seed, kind)
					}
					if runs++; c.Relaxed != nil {
						lossy++
					}
				}
			}
			t.Logf("%d runs, %d lossy; the largest error is %.2f of its bound", runs, lossy, worst)
			if lossy == 0 || worst < 0.1 {
				t.Error("the cases are too weak to test the bound")
			}
		})
	}
}
