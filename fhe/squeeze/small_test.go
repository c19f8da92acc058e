package squeeze_test

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// smallParams returns a set with small scales.
func smallParams(t testing.TB, logN, primes int) *fhe.Params {
	t.Helper()
	set, err := rns.GeneratePrimes(rns.PrimeShape{
		LogN: logN, FirstBits: 31, ScaleBits: 26, SpecialBits: 30, QCount: primes, PCount: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	set.Name = "insecure-small"
	p, err := fhe.NewParams(set)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func meanSquare(got, want map[string][]float64) float64 {
	sum, count := 0.0, 0
	for name, w := range want {
		for i, x := range w {
			sum += (got[name][i] - x) * (got[name][i] - x)
			count++
		}
	}
	return sum / float64(count)
}

// TestSampledNoiseIsMeasured holds the noise that the compiler counts on to that of encrypted runs.
func TestSampledNoiseIsMeasured(t *testing.T) {
	slowtest.Heavy(t)
	p := smallParams(t, 10, 8)
	s := newSession(t, p)
	runs, logs := 0, 0.0
	for seed := range uint64(40) {
		prog := randomProgram(t, seed)
		prog.Params = p
		c, err := squeeze.Compile(prog, fhe.Model{}, encode.New())
		if err != nil || c.Plan.Inputs[0].Packing != abi.PackSlots {
			continue
		}
		inputs := randomInputs(c.Plan, seed)
		want, err := fhe.EvalClear(prog, fhe.Model{}, inputs)
		if err != nil {
			t.Fatal(err)
		}
		measured, sampled := 0.0, 0.0
		for run := range uint64(2) {
			out, err := squeeze.Sample(prog, inputs, run)
			if err != nil {
				t.Fatal(err)
			}
			measured += meanSquare(s.run(t, c, inputs), want)
			sampled += meanSquare(out, want)
		}
		ratio := math.Log2(measured/sampled) / 2
		if runs, logs = runs+1, logs+ratio; math.Abs(ratio) > 2 {
			t.Errorf("seed %d: measured 2^%.1f times the sampled noise\n%s", seed, ratio, prog.Text())
		}
	}
	if mean := logs / float64(runs); runs < 20 || math.Abs(mean) > 0.25 {
		t.Errorf("measured 2^%.2f times the sampled noise, on average of %d Programs", mean, runs)
	}
}

// TestScalesGetSmaller moves Programs to a smaller ring, where their results stay within the
// allowance, and only where they do.
func TestScalesGetSmaller(t *testing.T) {
	slowtest.Heavy(t)
	small := smallParams(t, 10, 8)
	for _, c := range lossyPrograms() {
		prog := programOf(t, "insecure-11-8", c)
		for _, bits := range []int{8, 20} {
			e := examplesFor(prog, 3, bits, 1)
			e.allowance.Sets = []*fhe.Params{smallParams(t, 9, 2), small}
			opts := squeeze.Options{Loss: e.allowance, Without: []squeeze.Pass{
				squeeze.PassDegree, squeeze.PassPrune,
			}}
			a, err := squeeze.AblateLossy(prog, e.model, opts)
			if err != nil {
				t.Fatal(err)
			}
			compiled, err := squeeze.CompileWith(prog, e.model, encode.New(), opts)
			if err != nil {
				t.Fatal(err)
			}
			moved := compiled.Plan.Params.Equal(small)
			if moved != (bits == 8) || moved != (len(a.All.Changes) == 1) {
				t.Errorf("%s, 2^-%d: %s, %v", c.name, bits, compiled.Plan.Params, a.All.Changes)
			}
			if !moved {
				continue
			}
			if before, after := a.Lossless.Counters.Work, a.All.Counters.Work; 2*after > before {
				t.Errorf("%s: %d products of %d are left", c.name, after, before)
			}
			s := newSession(t, small)
			for _, inputs := range e.inputs {
				want, err := fhe.EvalClear(prog, e.model, inputs)
				if err != nil {
					t.Fatal(err)
				}
				// Another draw of the same noise may be a little larger.
				loss := a.All.Losses[0]
				if d := compare(t, s.run(t, compiled, inputs), want); d > 2*loss.Measured ||
					2*loss.Measured > loss.Allowed {
					t.Errorf("%s: off by %g, sampled %g of %g", c.name, d, loss.Measured, loss.Allowed)
				}
			}
		}
	}
}

// TestScalesStay where the pass is left out, a value needs coefficients, or a vector more slots
// than there are.
func TestScalesStay(t *testing.T) {
	slots := programOf(t, "insecure-11-8", lossyPrograms()[0])
	r := record(t, "insecure-11-8")
	r.output("y", r.id(r.b.Dot(r.coeffs("x", 8, 20), r.constant(4, 1, 2, 3, 4, 5, 6, 7, 8))))
	coeffs := r.finish()
	wide := programOf(t, "insecure-11-8", lossyPrograms()[2])
	for name, c := range map[string]struct {
		prog *fhe.Program
		logN int
		opts squeeze.Options
	}{
		"left out":     {slots, 10, squeeze.Options{Without: []squeeze.Pass{squeeze.PassScale}}},
		"coefficients": {coeffs, 10, squeeze.Options{}},
		"wide":         {wide, 5, squeeze.Options{}},
	} {
		e := examplesFor(c.prog, 2, 2, 1)
		e.allowance.Sets = []*fhe.Params{smallParams(t, c.logN, 8)}
		c.opts.Loss = e.allowance
		compiled, err := squeeze.CompileWith(c.prog, e.model, encode.New(), c.opts)
		if err != nil || !compiled.Plan.Params.Equal(c.prog.Params) {
			t.Errorf("%s: moved (%v)", name, err)
		}
	}
}

// TestSmallSetsAreForUnprovenPrecision: whoever asks for a proven precision keeps large scales.
func TestSmallSetsAreForUnprovenPrecision(t *testing.T) {
	m := &abi.Manifest{LossBits: 6}
	if sets := squeeze.OptionsFor(m, nil).Loss.Sets; len(sets) != 1 || !sets[0].Secure() {
		t.Errorf("no precision asked for: %v", sets)
	}
	m.ToleranceBits = 1
	if sets := squeeze.OptionsFor(m, nil).Loss.Sets; sets != nil {
		t.Errorf("a bit asked for: %v", sets)
	}
}
