package attribution

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

const columns = 5

// randomForest returns fitted uneven trees that test columns repeatedly, and further rows.
func randomForest(t *testing.T, depth int) (*Forest, [][]float64) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	var grow func(tree Tree, depth int) Tree
	grow = func(tree Tree, depth int) Tree {
		if depth == 0 || len(tree) > 0 && random.IntN(5) == 0 {
			return append(tree, Node{Value: random.NormFloat64(), Cover: random.ExpFloat64()})
		}
		at, column, threshold := len(tree), random.IntN(columns), random.Float64()
		test := func(row []float64) bool { return row[column] > threshold }
		tree = grow(append(tree, Node{Column: column, Test: test}), depth-1)
		tree[at].Yes = len(tree)
		return grow(tree, depth-1)
	}
	f := &Forest{Columns: []int{0, 1, 2, 3, 4}, GroupOf: []int{0, 1, 2, 3, 3}, Groups: 4}
	for range 12 {
		f.Trees = append(f.Trees, grow(nil, depth))
	}
	rows := make([][]float64, 800)
	for i := range len(rows) * columns {
		rows[i/columns] = append(rows[i/columns], random.Float64())
	}
	if err := f.Fit(t.Context(), rows[:400]); err != nil {
		t.Fatal(err)
	}
	return f, rows[400:]
}

// expected returns a subtree's mean value if only a set of columns is known.
func expected(t Tree, at int, row []float64, known uint) float64 {
	switch n := t[at]; {
	case n.Test == nil:
		return n.Value
	case known>>n.Column&1 == 0:
		return (t[at+1].Cover*expected(t, at+1, row, known) +
			t[n.Yes].Cover*expected(t, n.Yes, row, known)) / n.Cover
	case n.Test(row):
		return expected(t, n.Yes, row, known)
	}
	return expected(t, at+1, row, known)
}

// TestSHAP compares with the definition, a weighted sum over all sets of columns.
func TestSHAP(t *testing.T) {
	f, rows := randomForest(t, 6)
	for _, row := range rows[:20] {
		errs := f.SHAP(row)
		for c, g := range f.GroupOf {
			for set := range uint(1<<columns - 1) {
				size := float64(bits.OnesCount(set))
				weight := math.Gamma(size+1) * math.Gamma(columns-size) / math.Gamma(columns+1)
				for _, tree := range f.Trees {
					errs[g] -= weight * (expected(tree, 0, row, set|1<<c) - expected(tree, 0, row, set))
				}
			}
		}
		effects, rest := f.Effects(row)
		for _, v := range effects {
			rest -= v
		}
		for _, e := range append(errs, rest) {
			if !(math.Abs(e) < 1e-9) {
				t.Fatalf("SHAP is off by %v, and the sum of the effects by %v", errs, rest)
			}
		}
	}
}

func TestFitImprovesOnPaths(t *testing.T) {
	f, rows := randomForest(t, 4)
	fitted := f.Agreement(rows, 0)
	for _, tree := range f.Trees {
		f.creditPaths(tree)
	}
	if paths := f.Agreement(rows, 0); fitted.First < paths.First+0.05 || fitted.Rows != 120 {
		t.Errorf("got %+v, and %+v without the fit", fitted, paths)
	}
}

func TestStumps(t *testing.T) {
	f, rows := randomForest(t, 1)
	a := f.Agreement(rows, f.FitError)
	speedup := f.Speedup(rows)
	if a.First != 1 || a.SameList != 1 || f.FitError != 0 || speedup <= 1 || speedup > 16 {
		t.Errorf("got %+v, the error %v and the speedup %v", a, f.FitError, speedup)
	}
}

func TestFitErrorMakesWrongSignsRare(t *testing.T) {
	f, rows := randomForest(t, 4)
	without := f.Agreement(rows, 0)
	with := f.Agreement(rows, f.FitError)
	if without.WrongSign < 0.05 || with.WrongSign > 0.01 || with.Unexplained > 0.1 {
		t.Errorf("got %+v, and %+v without the margin %v", with, without, f.FitError)
	}
}

func TestAgreementCountsEachPlace(t *testing.T) {
	var got Agreement
	for _, effects := range [][]float64{
		{5, 4, 3, 2, -1}, // the same list
		{5, 4, 3, 1, -1}, // a shorter list
		{4, 5, 3, 2, -1}, // another order
		{5, 4, 3, 1, 2},  // a wrong sign
		{1, 1, 1, 1, -1}, // no reason
	} {
		got.count(effects, []float64{5, 4, 3, 2, -1}, 1)
	}

	want := Agreement{
		First: 4, FirstTwo: 5, SameList: 1, ShorterList: 1, WrongSign: 1, Unexplained: 1,
		Places: [...]Place{{4, 3}, {4, 3}, {4, 4}, {3, 2}}, LargestError: 4,
	}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestWeighKeepsRecordedCovers(t *testing.T) {
	f := &Forest{GroupOf: []int{0, 1, 2}}
	positive := func(row []float64) bool { return row[0] > 0 }
	for column, cover := range []float64{0, 500, 1} {
		root := Node{Column: column, Test: positive, Yes: 2}
		f.Trees = append(f.Trees, Tree{root, {Cover: cover}, {Cover: cover}})
	}

	groups := f.Weigh([][]float64{{1}, {1}, {1}, {0}}, 0)
	covers := []float64{f.Trees[0][2].Cover, f.Trees[1][2].Cover, f.Trees[2][2].Cover}
	if !slices.Equal(groups, []int{0, 2}) || !slices.Equal(covers, []float64{3, 500, 3}) {
		t.Errorf("got the groups %v and the covers %v", groups, covers)
	}
}
