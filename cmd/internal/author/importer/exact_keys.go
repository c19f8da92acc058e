package importer

import (
	"context"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A keyColumn is a column that the client of an exact Brain sends as a key.
type keyColumn struct {
	index int
	col   *column
	// values has the finite numbers of the known rows, in ascending order.
	values []float64
	// cuts has the thresholds of all questions about the column.
	cuts    []float64
	lattice recipe.Lattice
	// published and rounded are set if the lattice is a list of the thresholds, or of round numbers.
	published, rounded bool
}

// A stepFunction is the answer to a question as a function of a column's number, or of the index of
// its category.
type stepFunction struct {
	// The answer is first up to the first cut, and changes above each cut.
	first bool
	cuts  []float64
	// missing is the answer for a missing value.
	missing bool
}

func (s stepFunction) at(v float64) bool {
	if math.IsNaN(v) {
		return s.missing
	}
	below, _ := slices.BinarySearch(s.cuts, v)
	return s.first != (below%2 == 1)
}

// onIntegers returns a function with the same answers for all integers, whose cuts lie just below
// integers. The codes of categories then get consecutive keys.
func (s stepFunction) onIntegers() stepFunction {
	s.cuts = slices.Clone(s.cuts)
	for i, t := range s.cuts {
		if math.Abs(t) < 1<<20 {
			s.cuts[i] = widen(before(float32(math.Floor(t) + 1)))
		}
	}
	slices.Sort(s.cuts)
	return s
}

// stepFunction returns the answer as a function of the 64-bit value of the question's feature.
func (q *question) stepFunction() stepFunction {
	s := stepFunction{cuts: slices.Clone(q.exact), missing: q.missing}
	for _, t := range q.thresholds[len(q.exact):] {
		s.cuts = append(s.cuts, widen(t))
	}
	return s
}

// A columnAnswer is the answer to a question as a function of one of the forest's columns.
type columnAnswer struct {
	stepFunction

	column int
}

// A keyTest is a question about the key of one of the forest's columns. The answer is yes for the
// keys in the set or, with inverted, for the others.
type keyTest struct {
	set      forest.Set
	inverted bool
}

// chooseKeys gives each tested column a lattice that has its thresholds, and translates the
// questions into functions of the columns.
func (f *exactForest) chooseKeys(ctx context.Context, e *ensemble, t *table, known []int) error {
	c, rows := t.client, make([][]cell, len(known))
	for i, at := range known {
		rows[i] = t.rows[at]
	}
	features, bySource := make(map[int]*pullback), make(map[int]*keyColumn)
	// sets has the features that are tested for membership, as the codes of categories are.
	cuts, sets := make(map[int][]float64), make(map[int]bool)
	for q := range e.branches {
		cuts[q.column] = append(cuts[q.column], q.stepFunction().cuts...)
		sets[q.column] = sets[q.column] || len(q.thresholds) > 1
	}
	for at := range c.columns {
		if _, tested := e.reaches[feature{column: at}]; !tested {
			continue
		}
		g, err := c.function(at)
		if err != nil {
			return err
		}
		if bySource[g.source] == nil {
			k := &keyColumn{index: g.source, col: &c.columns[g.source], values: finiteIn(rows, g.source)}
			slices.Sort(k.values)
			bySource[g.source], f.columns = k, append(f.columns, k)
		}
		features[at] = newPullback(g, bySource[g.source], cuts[at])
	}
	f.answers = make(map[*question]columnAnswer)
	for q := range e.branches {
		if err := ctx.Err(); err != nil {
			return err
		}
		p := features[q.column]
		answer := p.of(q.stepFunction())
		if sets[q.column] && p.key.col.formula.integral() {
			answer = answer.onIntegers()
		}
		f.answers[q] = columnAnswer{answer, slices.Index(f.columns, p.key)}
		p.key.cuts = append(p.key.cuts, f.answers[q].cuts...)
	}
	for _, k := range f.columns {
		k.chooseLattice()
	}
	return nil
}

// test returns the test of the column's key that has the answers of a step function.
func (k *keyColumn) test(s stepFunction) keyTest {
	t := keyTest{inverted: s.first}
	if k.col.numeric() && k.col.empty && k.col.absent == "" && s.missing != s.first {
		t.set, t.inverted = forest.Set{0}, s.missing
	}
	for _, cut := range s.cuts {
		key, last := k.keyOf(cut), len(t.set)-1
		if last >= 0 && t.set[last] == key { // The answer changes twice in the same place.
			t.set = t.set[:last]
		} else {
			t.set = append(t.set, key)
		}
	}
	return t
}

// compared returns a cut in the type of the column's lattice.
func (k *keyColumn) compared(cut float64) float64 {
	if k.lattice.Float == 64 {
		return cut
	}
	return float64(floor32(cut))
}

// floor32 returns the largest float32 that is at most v.
func floor32(v float64) float32 {
	f := float32(v)
	if float64(f) > v {
		return before(f)
	}
	return f
}

// decimalsMax bounds the decimals of a lattice.
const decimalsMax = 6

// chooseLattice sets the public lattice from which clients compute the column's key. k.cuts must
// already hold the thresholds of all questions about the column.
//
// Comparing keys equals comparing numbers only if every threshold is a cut of the lattice (see
// [recipe.Lattice]). Otherwise numbers on both sides of a threshold would share a key, and some
// would take the wrong branch. The lattice of all floats always qualifies, but its keys have 32
// or 64 bits, and the upload grows with their width. It has 32 bits if each threshold is
// equivalent to a comparison of 32-bit floats.
//
// Columns usually have a few decimals, and libraries put thresholds in predictable places. So
// for each number of decimals that can express the known rows, fewest first, chooseLattice tries
// two lattices. One has a cut just below each multiple, where XGBoost splits. The other has a
// window of cuts around each half multiple, because the other libraries split halfway between
// two values, with some rounding. The first valid lattice that has every threshold is taken. For
// example, whole ages up to 90 with the threshold 30.5 get a window at each multiple of 1/2, and
// keys of 10 bits.
//
// The rows only guide the search. Each threshold is verified, so the keys are exact also for
// numbers with more decimals or beyond the known range. The choice reveals the column's
// decimals, sign and magnitude and the kind of its thresholds, but does not list them.
func (k *keyColumn) chooseLattice() {
	slices.Sort(k.cuts)
	k.cuts = slices.Compact(k.cuts)
	float := 32
	if slices.ContainsFunc(k.cuts, func(t float64) bool { return widen(floor32(t)) != t }) {
		float = 64
	}
	k.lattice = recipe.Lattice{Float: float, Bits: float}
	values, cuts := k.values, make([]float64, len(k.cuts))
	if k.col.values != nil {
		values = []float64{float64(len(k.col.values) - 1)}
	}
	for i, t := range k.cuts {
		cuts[i] = k.compared(t)
	}
	for decimals := range decimalsMax + 1 {
		per := math.Pow10(decimals)
		between := func(v float64) bool {
			return k.lattice.KeyOf(math.Round(v*per)/per) != k.lattice.KeyOf(v)
		}
		if !k.col.banded && slices.ContainsFunc(values, between) {
			continue
		}
		for _, l := range []recipe.Lattice{
			{Float: float, Per: int(per), Window: 1},
			{Float: float, Per: 2 * int(per), Window: recipe.WindowWide},
		} {
			l = spanning(l, slices.Concat(values, cuts))
			if k.within(l) {
				k.lattice = l
				return
			}
		}
	}
}

// spanning returns the lattice with the fewest bits that reaches the numbers.
func spanning(l recipe.Lattice, numbers []float64) recipe.Lattice {
	last := 0.0
	for _, v := range numbers {
		multiple := math.Round(v * float64(l.Per))
		last, l.Signed = max(last, math.Abs(multiple)), l.Signed || multiple < 0
	}
	// There are two more keys than cuts.
	l.Bits = bits.Len64((uint64(min(last, 0x1p55))+1)*uint64(l.Window)+1) + btoi(l.Signed)
	return l
}

// lines returns the encode section of the recipe. It removes the formulas from the client that the
// keys do not need, because those have trained parameters.
func (f *exactForest) lines(c *client) []recipe.Line {
	var slots []slot
	for _, k := range f.columns {
		slots = append(slots, slot{column: k.index})
	}
	c.send(slots)
	out := slices.Concat([]recipe.Line{&recipe.Vector{Name: inputVector, Length: f.Shape.Length()}},
		c.requestLines(), c.formulaLines())
	to := recipe.Place{Vector: inputVector}
	for _, k := range f.columns {
		value := k.col.value()
		if k.col.values != nil {
			l := &recipe.Lookup{Name: "category" + strconv.Itoa(k.index), Field: k.col.name, Otherwise: "0"}
			for i, v := range k.col.values[1:] {
				l.Cases = append(l.Cases, recipe.Case{Value: v, Number: strconv.Itoa(i + 1)})
			}
			out, value = append(out, l), recipe.Computed(l.Name)
		}
		out = append(out, &recipe.Key{To: to, Of: value, Lattice: k.lattice})
		to.Slot += k.lattice.Elements()
	}
	return append(out, c.clamps()...)
}

// A pullback expresses questions about a feature as questions about the column that the feature is
// a function of, so that the function's trained parameters stay secret.
type pullback struct {
	*function
	key *keyColumn
	// samples are ascending numbers of the column, and images the feature at each, or at each
	// category.
	samples, images []float64
	known           map[string]stepFunction
}

// newPullback samples the function so that no answer changes twice between two samples. cuts are
// those of all questions about the feature.
//
// Unless the function [formula.rounds], it only passes on the number, its magnitude or an integer
// beside it, or chooses by comparing those with constants. An answer can then change only at such a
// constant or a cut, at its negative, or at a multiple of 1/2 beside these. The samples include all
// those places and a number between any two. For other functions, which make a Brain approximate,
// they also include the numbers of the rows, and others within and far beyond the column's range.
func newPullback(g *function, k *keyColumn, cuts []float64) *pullback {
	p := &pullback{function: g, key: k, known: make(map[string]stepFunction)}
	for _, category := range k.col.values {
		p.images = append(p.images, g.at(cell{text: category}))
	}
	if g.isIdentity() || !k.col.numeric() {
		return p
	}
	const points, octaves = 512, 40
	x := slices.Concat(k.values, k.col.codes, []float64{0})
	for i := range points + 1 {
		x = append(x, k.col.low+float64((k.col.high-k.col.low)*float64(i)/points))
	}
	for i := range octaves {
		far := math.Ldexp(max(1, -k.col.low, k.col.high), i)
		x = append(x, far, -far)
	}
	for _, v := range g.constants() {
		cuts = append(cuts, v, shortest(float32(v)))
	}
	for _, v := range slices.Compact(slices.Sorted(slices.Values(cuts))) {
		below, above := math.Floor(v), math.Ceil(v)
		for _, near := range []float64{v, below - 1, below, above, above + 1} {
			if math.Abs(v) < math.MaxFloat32 {
				x = append(x, near, -near)
			}
		}
	}
	x = slices.Compact(slices.Sorted(slices.Values(x)))
	for i := range x[1:] {
		x = append(x, (x[i]+x[i+1])/2)
	}
	p.samples = slices.Compact(slices.Sorted(slices.Values(x)))
	for _, v := range p.samples {
		p.images = append(p.images, g.at(cell{number: v}))
	}
	return p
}

// of returns a question about the feature as one about the column. For a number, it finds each
// change of the answer between two samples by bisection, to the last bit.
func (p *pullback) of(s stepFunction) (out stepFunction) {
	if values := p.key.col.values; values != nil {
		out.first = s.at(p.images[0])
		for i, image := range p.images {
			if s.at(image) != out.at(float64(i)) {
				out.cuts = append(out.cuts, widen(before(float32(i))))
			}
		}
		return out
	}
	if p.isIdentity() {
		return s
	}
	text := fmt.Sprint(s)
	if out, ok := p.known[text]; ok {
		return out
	}
	answer := func(v float64) bool { return s.at(p.at(cell{number: v})) }
	out.first, out.missing = s.at(p.images[0]), answer(math.NaN())
	for i, below := 1, out.first; i < len(p.samples); i++ {
		if s.at(p.images[i]) != below {
			out.cuts = append(out.cuts, lastWith(p.samples[i-1], p.samples[i], answer))
			below = !below
		}
	}
	p.known[text] = out
	return out
}

// lastWith returns a number from low on that has the answer of low, and whose successor has that of
// high. The two must not have opposite signs.
func lastWith(low, high float64, answer func(float64) bool) float64 {
	want, sign := answer(low), math.Copysign(1, low+high)
	a, b := int64(math.Float64bits(math.Abs(low))), int64(math.Float64bits(math.Abs(high)))
	for a-b > 1 || b-a > 1 {
		if middle := a + (b-a)/2; answer(sign*math.Float64frombits(uint64(middle))) == want {
			a = middle
		} else {
			b = middle
		}
	}
	return sign * math.Float64frombits(uint64(a))
}
