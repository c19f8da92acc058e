package squeeze_test

import (
	"bytes"
	"errors"
	"math"
	"math/rand/v2"
	"path"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// formulaFrac is the number of fractional bits of a formula's constants.
const formulaFrac = 40

// A formula records Programs of the shapes that the package calc makes. It computes with integers
// only, so that its Programs are the same on every machine.
type formula struct {
	recorder

	rng *rand.Rand
}

// A bounded node has no value above most, which is in units of 2^-formulaFrac.
type bounded struct {
	id   fhe.NodeID
	most int64
}

const formulaOne = 1 << formulaFrac

func newFormula(t testing.TB, params string, seed uint64) formula {
	t.Helper()

	return formula{record(t, params), rand.New(rand.NewPCG(seed, 4))}
}

func (f formula) number(name string, length int) bounded {
	const bound = 16

	in := abi.Input{Name: name, Packing: abi.PackSlots, Length: length, Bound: bound}

	return bounded{f.input(in), bound * formulaOne}
}

func (f formula) length(x bounded) int { return sure(f.b.Type(x.id)).Length }

// numbers returns a constant whose values have a size from most/2 to most, and either sign.
func (f formula) numbers(count int, most int64) fhe.NodeID {
	values := make([]int64, count)
	for i := range values {
		values[i] = (most/2 + f.rng.Int64N(most/2)) * pick(f.rng, int64(-1), 1)
	}

	return f.constant(formulaFrac, values...)
}

// weight returns the largest weight with which so many terms of x stay within most.
func weight(x bounded, terms int, most int64) int64 {
	const half = formulaFrac / 2

	return most / int64(terms) / (x.most>>half + 1) << half
}

// linear returns an affine function of the terms that has so many elements, and stays within most.
func (f formula) linear(rows int, most int64, terms ...bounded) bounded {
	share := most / int64(len(terms)+1)

	var sum fhe.NodeID
	for i, x := range terms {
		var term fhe.NodeID
		switch cols := f.length(x); rows {
		case cols:
			term = f.id(f.b.MulPlain(x.id, f.numbers(cols, weight(x, 1, share))))
		case 1:
			term = f.id(f.b.Dot(x.id, f.numbers(cols, weight(x, cols, share))))
		default:
			term = f.id(f.b.MatVec(f.numbers(rows*cols, weight(x, cols, share)), x.id, rows, cols))
		}

		if i > 0 {
			term = f.id(f.b.Add(sum, term))
		}
		sum = term
	}

	return bounded{f.id(f.b.Add(sum, f.numbers(rows, share))), most}
}

// shrunk multiplies all elements by one number, so that they stay within most.
func (f formula) shrunk(x bounded, most int64) bounded {
	values := make([]int64, f.length(x))
	for i := range values {
		values[i] = weight(x, 1, most)
	}

	return bounded{f.id(f.b.MulPlain(x.id, f.constant(formulaFrac, values...))), most}
}

// series returns a series whose coefficients fall by percent from each to the next. Its interval is
// from lo to 1.
func (f formula) series(x bounded, degree int, percent, lo int64) bounded {
	coeffs, size, most := make([]int64, degree+1), int64(formulaOne), int64(0)
	for k := range coeffs {
		coeffs[k] = (size/2 + f.rng.Int64N(size/2+1) + 1) * pick(f.rng, int64(-1), 1)
		most, size = most+size+1, size*(100-percent)/100
	}

	return bounded{f.id(f.b.Chebyshev(x.id, f.constant(formulaFrac, coeffs...), lo, 1, 0)), most}
}

func (f formula) product(x, y bounded) bounded {
	const half = formulaFrac / 2

	return bounded{f.id(f.b.Mul(x.id, y.id)), (x.most>>half + 1) * (y.most>>half + 1)}
}

// randomSeries returns a series of an affine function of the terms, which may be summed at a larger
// size first if its degree leaves a level for that.
func (f formula) randomSeries(rows, degreeMax int, terms ...bounded) bounded {
	degree := min(degreeMax, pick(f.rng, 3, 7, 15, 15, 31, 63, 3+f.rng.IntN(30)))

	x := f.linear(rows, formulaOne, terms...)
	if f.rng.IntN(3) == 0 && 2*degree < degreeMax {
		x = f.shrunk(f.linear(rows, 256*formulaOne, terms...), formulaOne)
	}

	return f.series(x, degree, pick(f.rng, int64(15), 30, 45, 70), pick(f.rng, int64(-1), -1, -2))
}

// randomFormula returns a Program with a series, several series or two matrices.
func randomFormula(t testing.TB, seed uint64) frozenCase {
	t.Helper()

	f := newFormula(t, "insecure-10-8", seed)
	rows, cols := pick(f.rng, 1, 1, 3, 8), pick(f.rng, 1, 7, 32)
	x, y, z := f.number("x", cols), f.number("y", rows), f.number("z", rows)

	var result bounded
	switch seed % 6 {
	case 0:
		result = f.randomSeries(rows, 63, x, y)
	case 1:
		result = f.shrunk(f.randomSeries(rows, 31, x), formulaOne>>f.rng.IntN(6))
	case 2:
		a, b := f.randomSeries(rows, 15, y, z), f.randomSeries(rows, 15, z)
		if f.rng.IntN(2) == 0 {
			a, b = b, a
		}
		result = f.product(f.linear(rows, 4*formulaOne, a, pick(f.rng, x, y, y)), b)
	case 3:
		result = f.linear(rows, 8*formulaOne,
			f.randomSeries(rows, 31, x), f.randomSeries(rows, 31, y), f.randomSeries(rows, 31, y, z))
	case 4:
		a, b := f.randomSeries(rows, 7, y), f.randomSeries(rows, 7, z)
		result = f.randomSeries(rows, 3, a, b)
		f.output("second", f.randomSeries(rows, 3, b, y).id)
	default:
		result = f.linear(rows, 8*formulaOne, x, f.product(x, x))
	}
	f.output("result", result.id)

	prog := f.finish()

	return frozenCase{program: prog, options: squeeze.Options{Outputs: declaredOutputs(prog, 16)}}
}

func compileAs(of frozenCase, v squeeze.Version) (*fhe.Compiled, error) {
	of.options.Version = v

	return squeeze.CompileWith(of.program, of.model, encode.New(), of.options)
}

// lostBitsMax is the most proven bits that the rules for calc may cost.
const lostBitsMax = 0.75

// lostBits returns the most proven bits that an output has fewer than in the other Plan.
func lostBits(c, other *fhe.Compiled) float64 {
	lost, before := math.Inf(-1), sure(other.Guarantee()).Outputs
	for i, o := range sure(c.Guarantee()).Outputs {
		lost = max(lost, math.Log2(o.Proven/before[i].Proven))
	}

	return lost
}

// TestCalcKeepsResults runs random Programs under encryption, and holds their results to the
// guarantee, and their guarantees and steps to those of version 6.
func TestCalcKeepsResults(t *testing.T) {
	cheaper, count := 0, slowtest.Or[uint64](28, 300)
	for seed := range count {
		of := randomFormula(t, seed/4*3+seed%4)
		if seed%4 == 3 {
			prog := randomProgram(t, seed)
			of = frozenCase{program: prog, options: squeeze.Options{Outputs: declaredOutputs(prog, 16)}}
		}

		version, usualVersion := squeeze.VersionCalc, squeeze.Version6
		if seed%5 == 0 {
			version, usualVersion = version.Many(), usualVersion.Many()
		}

		c, err := compileAs(of, version)
		usual, usualErr := compileAs(of, usualVersion)
		if errors.Is(err, fhe.ErrDepth) && usualErr != nil {
			continue
		} else if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}

		if usualErr == nil {
			saved := squeeze.Work(usual.Plan) - squeeze.Work(c.Plan)
			if lost := lostBits(c, usual); saved < 0 || lost > lostBitsMax {
				t.Errorf("seed %d saves the work %d, and loses %.2f bits", seed, saved, lost)
			}
			if saved > 0 {
				cheaper++
			}
		}

		inputs, want := randomRequest(seed, of.program, c.Plan)
		if ratio := checkGuarantee(t, c, inputs, want); t.Failed() {
			t.Fatalf("seed %d: the error is %g of the guarantee\n%s", seed, ratio, of.program.Text())
		}
	}

	if cheaper < int(count)/2 {
		t.Errorf("only %d of %d Plans are cheaper", cheaper, count)
	}
}

// randomRequest returns different inputs for each place of a Plan, half of them at their bounds,
// and the plain results.
func randomRequest(seed uint64, prog *fhe.Program, plan *fhe.Plan) (
	inputs, want map[string][]float64,
) {
	rng, places := rand.New(rand.NewPCG(seed, 5)), squeeze.Places(prog, plan)

	requests, results := make(map[string][][]float64), make(map[string][][]float64)
	for range places {
		request := make(map[string][]float64)
		for _, in := range plan.Inputs {
			for range in.Length / places {
				v := pick(rng, -1, 1, 2*rng.Float64()-1, 2*rng.Float64()-1)
				request[in.Name] = append(request[in.Name], v*float64(in.Bound))
			}
			requests[in.Name] = append(requests[in.Name], request[in.Name])
		}

		for name, v := range sure(fhe.EvalClear(prog, fhe.Model{}, request)) {
			results[name] = append(results[name], v)
		}
	}

	interleave := func(vectors map[string][][]float64) map[string][]float64 {
		out := make(map[string][]float64)
		for name, v := range vectors {
			out[name] = squeeze.Interleave(v, places)
		}

		return out
	}

	return interleave(requests), interleave(results)
}

// TestCalcKeepsRanges runs Plans of random subsets of the passes without encryption. The guarantee
// relies on the ranges that the compiler declares, but is too wide to reveal a wrong one.
func TestCalcKeepsRanges(t *testing.T) {
	s, curves := newShadow(t, sure(fhe.ParamsByName("insecure-10-8"))), 0
	for seed := range slowtest.Or[uint64](12, 120) {
		of := randomFormula(t, seed)
		of.options.Without = subset(int(seed) * 38) // An even number keeps the pass fold.

		c, err := compileAs(of, squeeze.VersionCalc)
		if errors.Is(err, fhe.ErrDepth) {
			continue
		}

		inputs, want := randomRequest(seed, of.program, sure(c, err).Plan)
		checkOutputs(t, c.Plan, s.run(t, c, inputs), want, 0x1p-20)

		regs := s.registers(t, c, inputs)
		for _, curve := range c.Curves {
			slots := s.slots(s.coefficients(t, regs[curve.Reg], scaleOf(c.Plan, curve.Reg)))
			for i := range curve.Coeffs[0] {
				if low, high := curveRange(curve, i); slots[i] < low || slots[i] > high {
					t.Fatalf("seed %d: slot %d of register %d is %g, outside %g to %g", seed, i, curve.Reg,
						slots[i], low, high)
				}
			}
			curves++
		}
	}

	if curves < 40 {
		t.Errorf("%d registers are too few to say anything", curves)
	}
}

// curveRange samples the polynomial of one slot, and adds some room for the gaps and for rounding.
func curveRange(curve fhe.Curve, slot int) (low, high float64) {
	const points = 1024

	low, high = math.Inf(1), math.Inf(-1)
	for j := range points + 1 {
		y := float64(curve.Coeffs[0][slot])
		for k, row := range curve.Coeffs[1:] {
			y += float64(row[slot]) * 2 * math.Cos(math.Pi*float64(j*(k+1))/points)
		}

		y = math.Ldexp(y, -curve.Frac)
		low, high = min(low, y), max(high, y)
	}

	room := (high-low)*0x1p-13 + 0x1p-22

	return low - room, high + room
}

// TestCalcSavings holds Programs like those of the three example Brains to their shares of the
// baseline's steps, and their guarantees and baselines to those of version 6.
func TestCalcSavings(t *testing.T) {
	for _, c := range []struct {
		name, params string
		share        float64
		record       func(f formula) bounded
	}{
		{"score", "ckks-14", 0.68, func(f formula) bounded {
			sum := f.linear(1, 256*formulaOne, f.number("x", 7))
			return f.series(f.shrunk(sum, formulaOne), 15, 30, -1)
		}},
		{"distances", "ckks-13", 0.5, func(f formula) bounded {
			x := f.number("x", 32)
			return f.linear(8, formulaOne, x, f.product(x, x))
		}},
		{"quotient of a maximum", "ckks-14", 0.4, func(f formula) bounded {
			x, y := f.number("x", 1), f.number("y", 1)
			maximum := f.series(f.linear(1, formulaOne, x, y), 15, 20, -1)
			inverse := f.series(f.linear(1, formulaOne, f.number("z", 1)), 15, 60, -1)
			return f.product(f.linear(1, 8*formulaOne, x, y, maximum), inverse)
		}},
	} {
		f := newFormula(t, c.params, 1)
		f.output("result", c.record(f).id)
		prog := f.finish()

		options := squeeze.Options{Version: squeeze.VersionCalc}
		plan := sure(squeeze.Preview(prog, fhe.Model{}, options))
		baseline := sure(squeeze.Preview(prog, fhe.Model{}, options.Baseline()))
		if share := float64(squeeze.Work(plan)) / float64(squeeze.Work(baseline)); share > c.share {
			t.Errorf("%s takes %.3f of the baseline's steps", c.name, share)
		}

		of := frozenCase{program: prog}
		lost := lostBits(sure(compileAs(of, options.Version)), sure(compileAs(of, squeeze.Version6)))
		if lost > lostBitsMax {
			t.Errorf("%s loses %.2f bits", c.name, lost)
		}

		options.Version = squeeze.Version6
		released := sure(squeeze.Preview(prog, fhe.Model{}, options.Baseline()))
		if !bytes.Equal(baseline.Text(), released.Text()) {
			t.Errorf("%s has another baseline", c.name)
		}
	}
}

// Whichever version a party tries, the manifest must lead it to the same Plan and the same name.
func TestManifestSelectsCalc(t *testing.T) {
	states := abi.Answer{Errors: abi.ErrorsBounded}
	public, silent := &abi.Manifest{Answer: states}, &abi.Manifest{}
	sealed := &abi.Manifest{Answer: states, Model: &abi.Model{Sealed: &abi.Sealed{}}}

	check := func(m *abi.Manifest, v, want squeeze.Version) {
		t.Helper()

		if got := v.OptionsFor(m, nil).Version; got != want {
			t.Errorf("%s compiles with %s instead of %s", v, got, want)
		}
	}

	for _, v := range squeeze.Versions() {
		check(public, v, squeeze.VersionCalc)
		check(public, v.Many(), squeeze.VersionCalc.Many())
		check(silent, v, v)
		check(sealed, v, v)
	}
	for _, v := range []squeeze.Version{squeeze.VersionCalc, squeeze.VersionBlock, "other"} {
		check(public, v, v)
	}

	for _, v := range squeeze.WithMany([]squeeze.Version{squeeze.VersionCalc}) {
		if c := sure(compileAs(randomFormula(t, 5), v)); c.Squeezer != string(v) {
			t.Errorf("a Plan of %s is named %s", v, c.Squeezer)
		}
	}
}

func TestFrozenCalcPlans(t *testing.T) {
	formulas := frozenFamily{"formulas", 36, func(t testing.TB, d *dice) frozenCase {
		t.Helper()

		return randomFormula(t, uint64(*d))
	}}

	for _, v := range squeeze.WithMany([]squeeze.Version{squeeze.VersionCalc}) {
		t.Run(path.Base(string(v)), func(t *testing.T) { holdFamily(t, v, formulas) })
	}
}
