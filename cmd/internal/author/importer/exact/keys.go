package exact

import (
	"context"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A keyColumn is a column that the client of an exact Brain sends as a key.
type keyColumn struct {
	index int
	col   *inputs.Column
	// values has the finite numbers of the known rows, in ascending order.
	values []float64
	// cuts has the thresholds of all questions about the column.
	cuts    []float64
	lattice recipe.Lattice
	// published and rounded are set if the lattice is a list of the thresholds, or of round numbers.
	published, rounded bool
}

// A stepFunctionOf is the answer to a question as a function of a column's number, or of the index
// of its category.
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
			s.cuts[i] = num.Widen(num.Before(float32(math.Floor(t) + 1)))
		}
	}
	slices.Sort(s.cuts)
	return s
}

// stepFunctionOf returns the answer as a function of the 64-bit value of the question's feature.
func stepFunctionOf(q *ensemble.Question) stepFunction {
	s := stepFunction{cuts: slices.Clone(q.Exact), missing: q.Missing}
	for _, t := range q.Thresholds[len(q.Exact):] {
		s.cuts = append(s.cuts, num.Widen(t))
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
func (f *keyedForest) chooseKeys(
	ctx context.Context, e *ensemble.Ensemble, t *inputs.Table, known []int,
) error {
	c := t.Client
	rows := make([][]inputs.Cell, len(known))
	for i, at := range known {
		rows[i] = t.Rows[at]
	}

	features := make(map[int]*pullback)
	bySource := make(map[int]*keyColumn)
	// sets has the features that are tested for membership, as the codes of categories are.
	cuts := make(map[int][]float64)
	sets := make(map[int]bool)
	for q := range e.Branches {
		cuts[q.Column] = append(cuts[q.Column], stepFunctionOf(q).cuts...)
		sets[q.Column] = sets[q.Column] || len(q.Thresholds) > 1
	}

	for at := range c.Columns {
		if _, tested := e.Reaches[ensemble.Feature{Column: at}]; !tested {
			continue
		}

		g, err := c.FunctionOf(at)
		if err != nil {
			return err
		}

		if bySource[g.Source] == nil {
			k := &keyColumn{
				index: g.Source, col: &c.Columns[g.Source], values: inputs.FiniteIn(rows, g.Source),
			}
			slices.Sort(k.values)
			bySource[g.Source], f.columns = k, append(f.columns, k)
		}

		features[at] = newPullback(g, bySource[g.Source], cuts[at])
	}

	f.answers = make(map[*ensemble.Question]columnAnswer)
	for q := range e.Branches {
		if err := ctx.Err(); err != nil {
			return err
		}

		p := features[q.Column]
		answer := p.of(stepFunctionOf(q))
		if sets[q.Column] && p.key.col.Formula.Integral() {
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
	if k.col.Numeric() && k.col.Empty && k.col.Absent == "" && s.missing != s.first {
		t.set = forest.Set{0}
		t.inverted = s.missing
	}

	for _, cut := range s.cuts {
		key := k.keyOf(cut)
		last := len(t.set) - 1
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
		return num.Before(f)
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
	if slices.ContainsFunc(k.cuts, func(t float64) bool { return num.Widen(floor32(t)) != t }) {
		float = 64
	}

	k.lattice = recipe.Lattice{Float: float, Bits: float}
	values, cuts := k.values, make([]float64, len(k.cuts))
	if k.col.Values != nil {
		values = []float64{float64(len(k.col.Values) - 1)}
	}

	for i, t := range k.cuts {
		cuts[i] = k.compared(t)
	}

	for decimals := range decimalsMax + 1 {
		per := math.Pow10(decimals)
		between := func(v float64) bool {
			return k.lattice.KeyOf(math.Round(v*per)/per) != k.lattice.KeyOf(v)
		}
		if !k.col.Banded && slices.ContainsFunc(values, between) {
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
		last = max(last, math.Abs(multiple))
		l.Signed = l.Signed || multiple < 0
	}
	// There are two more keys than cuts.
	l.Bits = bits.Len64((uint64(min(last, 0x1p55))+1)*uint64(l.Window)+1) + num.Bit(l.Signed)
	return l
}

// lines returns the encode section of the recipe. It removes the formulas from the client that the
// keys do not need, because those have trained parameters.
func (f *keyedForest) lines(c *inputs.Client) []recipe.Line {
	var slots []inputs.Slot
	for _, k := range f.columns {
		slots = append(slots, inputs.Slot{Column: k.index})
	}

	c.Send(slots)
	out := slices.Concat([]recipe.Line{
		&recipe.Vector{Name: inputs.VectorName, Length: f.Shape.Length()},
	},
		c.RequestLines(), c.FormulaLines())

	to := recipe.Place{Vector: inputs.VectorName}
	for _, k := range f.columns {
		value := k.col.Value()
		if k.col.Values != nil {
			l := &recipe.Lookup{Name: "category" + strconv.Itoa(k.index), Field: k.col.Name, Otherwise: "0"}
			for i, v := range k.col.Values[1:] {
				l.Cases = append(l.Cases, recipe.Case{Value: v, Number: strconv.Itoa(i + 1)})
			}
			out, value = append(out, l), recipe.Computed(l.Name)
		}

		out = append(out, &recipe.Key{To: to, Of: value, Lattice: k.lattice})
		to.Slot += k.lattice.Elements()
	}

	return append(out, c.Clamps()...)
}
