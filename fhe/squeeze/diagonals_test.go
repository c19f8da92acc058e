package squeeze_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A mapper records linear maps by their diagonals, or the same maps as dense matrices.
type mapper struct {
	formula

	dense bool
}

func periodOf(length int) int { return fhe.VectorType{Length: length}.Period() }

// spaced returns count offsets that are stride apart.
func spaced(first, stride, count int) []int {
	offsets := make([]int, count)
	for k := range offsets {
		offsets[k] = first + k*stride
	}

	return offsets
}

// mapped applies a map with random weights, whose result stays within 1.
func (m mapper) mapped(x bounded, shape fhe.Diagonals) bounded {
	cols := m.length(x)
	p, r := periodOf(cols), periodOf(shape.Length)
	n, width := max(p, r), shape.Blocks+shape.Repeat

	most := weight(x, len(shape.Offsets)*n/r, formulaOne)
	table := make([]int64, len(shape.Offsets)*width)
	for i := range table {
		table[i] = (most/2 + m.rng.Int64N(most/2)) * pick(m.rng, int64(-1), 1)
		if i%width >= shape.Blocks {
			table[i] = pick(m.rng, int64(-1), 0, 1) * formulaOne
		}
	}
	if !m.dense {
		return bounded{m.id(m.b.Diagonals(x.id, m.constant(formulaFrac, table...), shape)), formulaOne}
	}

	matrix := make([]int64, shape.Length*cols)
	for k, offset := range shape.Offsets {
		for i := range n {
			w := table[k*width+i/(n/shape.Blocks)]
			if shape.Repeat > 0 {
				w *= table[k*width+shape.Blocks+i%shape.Repeat] / formulaOne
			}
			if row, col := i%r, (i+offset+n)%p; row < shape.Length && col < cols {
				matrix[row*cols+col] += w
			}
		}
	}
	product := m.id(m.b.MatVec(m.constant(formulaFrac, matrix...), x.id, shape.Length, cols))

	return bounded{product, formulaOne}
}

// randomMap applies consecutive, centred, strided or scattered diagonals.
func (m mapper) randomMap(x bounded, rows int) bounded {
	n := max(periodOf(m.length(x)), periodOf(rows))
	count, stride := min(n, pick(m.rng, 1, 2, 3, 9, 21)), pick(m.rng, 1, 1, 2, 7)
	offsets := spaced(pick(m.rng, 0, -count/2*stride, m.rng.IntN(n)), stride, count)

	scattered := m.rng.IntN(4) == 0
	for k := range offsets {
		offsets[k] %= n
		if scattered {
			offsets[k] = m.rng.IntN(2*n+1) - n
		}
	}

	return m.mapped(x, fhe.Diagonals{
		Offsets: offsets, Length: rows,
		Blocks: pick(m.rng, 1, 1, n, min(n, 2)), Repeat: pick(m.rng, 0, 0, 0, min(n, 4)),
	})
}

func (m mapper) added(x, y bounded) bounded {
	return bounded{m.id(m.b.Add(x.id, y.id)), x.most + y.most}
}

// randomMaps returns a Program with maps that are alone, added, chained, multiplied or scaled.
func randomMaps(t testing.TB, seed uint64, dense bool) frozenCase {
	t.Helper()

	m := mapper{newFormula(t, "insecure-10-8", seed), dense}
	rows, cols := pick(m.rng, 1, 5, 29, 32, 70), pick(m.rng, 1, 7, 32, 100)
	x, y := m.number("x", cols), m.number("y", pick(m.rng, cols, rows))

	result := m.randomMap(x, rows)
	switch seed % 7 {
	case 1:
		result = m.added(m.added(result, m.randomMap(y, rows)), m.randomMap(x, rows))
	case 2:
		result = m.randomMap(m.product(result, m.randomMap(x, rows)), cols)
	case 3:
		result = m.shrunk(m.added(result, m.randomMap(y, rows)), formulaOne/8)
	case 4:
		result = m.randomMap(m.series(result, 7, 45, -2), rows)
	case 5:
		sum := bounded{m.id(m.b.Sum(result.id)), int64(rows) * formulaOne}
		mean := m.mapped(sum, fhe.Diagonals{Offsets: []int{0}, Blocks: 1, Length: rows})
		result.id = m.id(m.b.Sub(result.id, mean.id))
	case 6:
		m.output("second", m.randomMap(x, cols).id)
		result = m.added(result, m.linear(rows, formulaOne, x))
	}
	m.output("result", result.id)

	prog := m.finish()

	return frozenCase{program: prog, options: squeeze.Options{Outputs: declaredOutputs(prog, 16)}}
}

// diagonalVersions are the versions that the manifests of sealed and public Brains select.
func diagonalVersions() []squeeze.Version {
	return squeeze.WithMany([]squeeze.Version{squeeze.Version6, squeeze.VersionCalc})
}

// TestDiagonalsEqualDenseMatrices runs Plans of random passes and budgets of keys without
// encryption, and compares them with the plain results of dense matrices.
func TestDiagonalsEqualDenseMatrices(t *testing.T) {
	s := newShadow(t, sure(fhe.ParamsByName("insecure-10-8")))
	for seed := range slowtest.Or[uint64](28, 280) {
		of := randomMaps(t, seed, false)
		if seed%3 == 0 {
			of.options.Without = subset(int(seed) * 37)
		}
		if seed%5 == 0 {
			of.options.RotationKeysMax = 12
		}

		c, err := compileAs(of, diagonalVersions()[seed%4])
		if errors.Is(err, fhe.ErrLimit) && of.options.RotationKeysMax > 0 {
			continue
		}

		inputs, want := randomRequest(seed, randomMaps(t, seed, true).program, sure(c, err).Plan)
		_, twin := randomRequest(seed, of.program, c.Plan)
		checkOutputs(t, c.Plan, s.run(t, c, inputs), want, 0x1p-20)
		checkOutputs(t, c.Plan, twin, want, 0x1p-40)
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
}

// TestDiagonalsKeepTheirGuarantee runs Plans under encryption. They must be about as precise as
// those of dense matrices.
func TestDiagonalsKeepTheirGuarantee(t *testing.T) {
	for seed := range slowtest.Or[uint64](7, 84) {
		version, dense := diagonalVersions()[seed%4], randomMaps(t, seed, true)
		c := sure(compileAs(randomMaps(t, seed, false), version))

		inputs, want := randomRequest(seed, dense.program, c.Plan)
		ratio := checkGuarantee(t, c, inputs, want)
		lost := lostBits(c, sure(compileAs(dense, version)))
		if lost > 1 || t.Failed() {
			t.Fatalf("seed %d: the error is %g of the guarantee, which has %.2f bits fewer than that of "+
				"dense matrices", seed, ratio, lost)
		}
	}
}

func TestDiagonalsInBlocks(t *testing.T) {
	for _, length := range []int{20, 100} {
		m := mapper{formula: newFormula(t, "insecure-10-8", 1)}
		x := m.number("x", length)
		x = m.mapped(x, fhe.Diagonals{Offsets: spaced(-2, 1, 5), Blocks: 1, Length: length})
		m.output("y", m.mapped(x, fhe.Diagonals{Offsets: []int{0, 1}, Blocks: 1, Length: 2}).id)

		checkBlock(t, m.finish())
	}
}

// A filterFunc applies a filter with these offsets to an input.
type filterFunc func(input string, offsets ...int) bounded

// filters returns a Program in ckks-13 that applies filters to 1000 samples.
func filters(t testing.TB, record func(m mapper, filter filterFunc)) *fhe.Program {
	t.Helper()

	m := mapper{formula: newFormula(t, "ckks-13", 1)}
	record(m, func(name string, offsets ...int) bounded {
		return m.mapped(m.number(name, 1000), fhe.Diagonals{Offsets: offsets, Blocks: 1, Length: 970})
	})

	return m.finish()
}

func oneFilter(t testing.TB, offsets []int) *fhe.Program {
	t.Helper()

	return filters(t, func(m mapper, filter filterFunc) {
		m.output("y", filter("x", offsets...).id)
	})
}

// gallery returns the scores of 1000 embeddings of 512 elements.
func gallery(t testing.TB) frozenCase {
	t.Helper()

	const rows, cols = 1000, 512

	f, weights := newFormula(t, "ckks-13", 1), make([]byte, rows*cols)
	for i := range weights {
		weights[i] = byte(f.rng.Uint32())
	}

	model := fhe.ReadModel(weights)
	matrix := f.id(f.b.Model(fhe.ModelRange{
		Digest: model.Digest(), Type: abi.Int8, Count: rows * cols, Frac: 20,
	}))
	f.output("y", f.id(f.b.MatVec(matrix, f.number("x", cols).id, rows, cols)))

	return frozenCase{program: f.finish(), model: model}
}

func TestFilterAndGallerySaveHalf(t *testing.T) {
	for name, of := range map[string]frozenCase{
		"filter": {program: oneFilter(t, spaced(0, 1, 31))}, "gallery": gallery(t),
	} {
		options := squeeze.Options{Version: squeeze.VersionCalc}
		work := squeeze.Work(sure(squeeze.Preview(of.program, of.model, options)))
		baseline := squeeze.Work(sure(squeeze.Preview(of.program, of.model, options.Baseline())))
		if 2*work > baseline {
			t.Errorf("the %s takes %d of the baseline's %d", name, work, baseline)
		}
	}
}

// The roundings of a long mean, and those of its weights, must not add up.
func TestDiagonalsKeepMeansPrecise(t *testing.T) {
	for blocks, want := range map[int]int{1: 22, 4096: 17} {
		m := mapper{formula: newFormula(t, "ckks-13", 1)}
		shape := fhe.Diagonals{Offsets: []int{0}, Blocks: blocks, Length: 1}
		m.output("y", m.mapped(m.number("x", 4000), shape).id)

		for _, v := range diagonalVersions()[:2] {
			c := sure(compileAs(frozenCase{program: m.finish()}, v))
			if bits := sure(c.Guarantee()).Outputs[0].ProvenBits; bits < want {
				t.Errorf("%s proves %d bits with %d weights", v, bits, blocks)
			}
		}
	}
}

// The product of both tables would lose the second diagonal, which no noise bound can see.
func TestDiagonalsRefuseWideProducts(t *testing.T) {
	r := record(t, "insecure-10-8")
	shape := fhe.Diagonals{Offsets: []int{0, 1}, Blocks: 1, Repeat: 1, Length: 2}
	table := r.constant(30, 1<<45, 1<<45, 1<<10, 1<<10)
	r.output("y", r.id(r.b.Diagonals(r.slots("x", 2), table, shape)))

	_, err := squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{})
	if !errors.Is(err, fhe.ErrRange) || !strings.Contains(err.Error(), "too wide") {
		t.Errorf("got %v", err)
	}
}

func countRotations(plan *fhe.Plan) int {
	count := 0
	for _, s := range plan.Steps {
		if s.Op == fhe.StepRotate || s.Op == fhe.StepRotateExtended {
			count++
		}
	}

	return count
}

func TestDiagonalsShareRotations(t *testing.T) {
	taps := spaced(0, 1, 31)
	image := slices.Concat(spaced(0, 1, 5), spaced(28, 1, 5), spaced(56, 1, 5), spaced(84, 1, 5))
	ofOneVector := filters(t, func(m mapper, filter filterFunc) {
		m.output("a", filter("x", taps...).id)
		m.output("b", filter("x", taps[:12]...).id)
		m.output("c", filter("x", taps[3:9]...).id)
	})
	added := filters(t, func(m mapper, filter filterFunc) {
		m.output("y", m.added(m.added(filter("x", 5), filter("y", 5)), filter("z", 5)).id)
	})

	for name, c := range map[string]struct {
		prog            *fhe.Program
		rotations, keys int
	}{
		"no shift":      {oneFilter(t, []int{0}), 0, 0},
		"slice":         {oneFilter(t, []int{17}), 1, 1},
		"consecutive":   {oneFilter(t, taps), 10, 8},
		"centred":       {oneFilter(t, spaced(-15, 1, 31)), 11, 9},
		"strided":       {oneFilter(t, spaced(0, 7, 31)), 10, 8},
		"image":         {oneFilter(t, image), 7, 5},
		"of one vector": {ofOneVector, 13, 12},
		"added":         {added, 1, 1},
	} {
		for _, v := range diagonalVersions() {
			plan := sure(squeeze.Preview(c.prog, fhe.Model{}, squeeze.Options{Version: v}))
			have := countRotations(plan)
			if have > c.rotations || have < len(plan.Galois) || len(plan.Galois) > c.keys {
				t.Errorf("%s, %s: %d rotations with %d keys", name, v, have, len(plan.Galois))
			}
		}
	}
}

// The steps of a sealed Brain's Plan must not tell which weights are zero or equal.
func TestDiagonalsHideTheirWeights(t *testing.T) {
	steps := func(v squeeze.Version, table []int64) (text string) {
		r := record(t, "insecure-10-8")
		shape := fhe.Diagonals{Offsets: spaced(0, 1, len(table)), Blocks: 1, Length: 16}
		x, weights := r.slots("x", 32), r.constant(8, table...)
		y := r.id(r.b.Diagonals(x, weights, shape))
		z := r.id(r.b.Diagonals(x, r.constant(8, 1, 1, 1, 1, 1, 1, 1, 1, 2), shape))
		r.output("y", r.id(r.b.Mul(y, z)))

		plan := sure(squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{Version: v}))
		for _, s := range plan.Steps {
			text += fmt.Sprintln(s.Op, s.A, s.B, s.Level)
		}

		return text + fmt.Sprint(plan.Galois)
	}

	for _, v := range []squeeze.Version{squeeze.Version6, squeeze.VersionBlock} {
		want := steps(v, []int64{2, 3, 4, 5, 6, 7, 8, 9, 10})
		for _, table := range [][]int64{make([]int64, 9), slices.Repeat([]int64{1}, 9)} {
			if steps(v, table) != want {
				t.Errorf("%s: the weights %v show in the steps", v, table)
			}
		}
	}
}

// Whichever version a party tries, it must get the same Plan and the same name, also where only
// the backward walk admits that Plan.
func TestProgramSelectsDiagonals(t *testing.T) {
	m := mapper{formula: newFormula(t, "insecure-10-8", 1)}
	m.output("y", m.mapped(m.number("x", 64), fhe.Diagonals{
		Offsets: []int{0}, Blocks: 1, Length: 1,
	}).id)
	prog := m.finish()

	manifest := &abi.Manifest{Outputs: declared(1, 1), Answer: abi.Answer{Errors: abi.ErrorsBounded}}
	forward := sure(compileAs(frozenCase{program: prog}, squeeze.VersionCalc))
	bits := sure(forward.Noise()).Outputs[0].ProvenBits

	for _, v := range append(squeeze.Versions(), squeeze.VersionCalc, squeeze.VersionDiagonals) {
		for _, manifest.ToleranceBits = range []int{bits, bits + 2} {
			c := sure(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), v.OptionsFor(manifest, nil)))
			if c.Squeezer != string(squeeze.VersionDiagonals) || c.Plan.Digest() != forward.Plan.Digest() ||
				squeeze.ProgramLevel(prog) != level.Diagonals || v.For(prog) != squeeze.VersionDiagonals {
				t.Errorf("%s makes the Plan %s of %s", v, c.Plan.Digest().Short(), c.Squeezer)
			}

			err := sure(c.Noise()).Check(manifest.Outputs, manifest.ToleranceBits)
			if err != nil || c.Backward != (manifest.ToleranceBits > bits) {
				t.Errorf("%s with %d bits: backward is %v, %v", v, manifest.ToleranceBits, c.Backward, err)
			}
		}
	}

	lossy := squeeze.Options{Version: squeeze.VersionCalc, Loss: &squeeze.Allowance{Bits: 1}}
	if sure(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), lossy)).Relaxed != nil {
		t.Error("a lossy pass changed the Program")
	}

	have := squeeze.VersionDiagonals.For(randomFormula(t, 5).program)
	if have != squeeze.Version4 {
		t.Errorf("a Program without diagonals is compiled by %s", have)
	}
}

// A short Program can name more weights than a compiler has memory for.
func TestDiagonalsAreLimited(t *testing.T) {
	r := record(t, "ckks-16")
	shape := fhe.Diagonals{Offsets: spaced(0, 1, fhe.DiagonalsMax), Blocks: 1, Length: 1 << 15}
	table := r.constant(20, pattern(fhe.DiagonalsMax, 1)...)
	x := r.id(r.b.Diagonals(r.slots("x", shape.Length), table, shape))
	r.output("y", r.id(r.b.Diagonals(x, table, shape)))

	_, err := squeeze.Preview(r.finish(), fhe.Model{}, squeeze.Options{})
	if !errors.Is(err, fhe.ErrLimit) || !strings.Contains(err.Error(), "8192 diagonals") {
		t.Errorf("got %v", err)
	}
}

// TestFrozenDiagonalsPlans pins the Plans, and the bounds by which they are admitted.
func TestFrozenDiagonalsPlans(t *testing.T) {
	for i, v := range append(diagonalVersions(), squeeze.VersionBlock) {
		var text bytes.Buffer
		for seed := uint64(14 * i); seed < uint64(14*i+14); seed++ {
			of := randomMaps(t, seed, false)
			of.options.RotationKeysMax = int(seed) % 3 / 2 * 12
			fmt.Fprintf(&text, "%d: Program %x, ", seed, short(of.program.Digest()))
			text.WriteString(frozenPlan(t, v, of))

			c, err := compileAs(of, v)
			if err == nil && v == squeeze.VersionCalc {
				fmt.Fprintf(&text, ", proven %x", math.Float64bits(sure(c.Noise()).Outputs[0].Proven))
				c.Backward = true
				fmt.Fprintf(&text, " and %x", math.Float64bits(sure(c.Noise()).Outputs[0].Proven))
			}
			text.WriteByte('\n')
		}

		frozen(t, squeeze.VersionDiagonals, path.Base(string(v)), text.String())
	}
}
