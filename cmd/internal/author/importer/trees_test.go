package importer_test

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// TestTreesAreExact covers every mode of a branch, a set of categories, a split on whether a value
// is missing, and two targets in different units. Later rows have gaps and lie far outside.
func TestTreesAreExact(t *testing.T) {
	t.Parallel()
	g := newGrower(1e5, 1e-3)
	member, nan := g.tree(1), math.NaN()
	set := g.tree(0)
	for _, category := range []float32{7, 1, 4} {
		set = &split{mode: "EQ", column: 2, threshold: category, yes: member, no: set}
	}
	present := &split{mode: "LEQ", threshold: float32(math.Inf(1)), yes: g.tree(1), no: g.tree(0)}
	trees := append(g.forest(3, 3), set, present)
	later := append(g.rows(30), []float64{nan, nan, nan}, []float64{nan, 3, 4}, []float64{2, nan, 7},
		[]float64{1e30, -1e300, 1e9}, []float64{-5, 1e6, nan})
	for edges, note := range map[string]string{
		"":     "the node evaluates the trees (--edges model), because",
		"walk": "clients walk the trees (--edges walk); the node only adds",
	} {
		o := treeOptions(t, g.rows(60), regressor(trees, "X", "p"))
		o.Edges = edges
		m := importTrees(t, o)
		m.checkNumbers(t, later, func(row []float64) []float64 { return predict(trees, row) }, 1e5, 1e-3)
		if !m.noted(note) || m.noted("some rows") || (m.Costs.KeyBytes == 0) != (edges == "walk") {
			t.Errorf("--edges %q: %s", edges, m.Text())
		}
	}
}

// TestTreesBehindScaler has thresholds that are scaled values of the rows, as XGBoost's are. The
// library scales in float64, and the file has the scaler's constants as float32.
func TestTreesBehindScaler(t *testing.T) {
	t.Parallel()
	mean, deviation := []float64{4.7213, 1003.37, 0}, []float64{2.9137, -0.7331, 0.031}
	scaled := func(row []float64) (out []float64) {
		for i, v := range row {
			out = append(out, (v-mean[i])/deviation[i])
		}
		return out
	}
	var (
		rows            [][]float64
		trees           []*split
		offsets, scales []float32
	)
	for i := range 40 {
		rows = append(rows, []float64{float64(i) / 10, 1000 + float64(i)/10, float64(i-20) / 100})
		for column, z := range scaled(rows[i]) {
			trees = append(trees, &split{
				mode: []string{"LT", "LEQ"}[i%2], column: column, threshold: float32(z),
				yes: leafOf(0), no: leafOf(1),
			})
		}
	}
	// LightGBM separates 0 from negative numbers in this way.
	trees = append(trees, &split{
		mode: "LEQ", column: 2, threshold: -1e-35, yes: leafOf(0), no: leafOf(1),
	})
	for i := range mean {
		offsets, scales = append(offsets, float32(mean[i])), append(scales, float32(1/deviation[i]))
	}
	o := treeOptions(t, rows, node("Scaler", "ai.onnx.ml", []string{"X"}, []string{"z"},
		floats("offset", offsets...), floats("scale", scales...)), regressor(trees, "z", "p"))
	o.Edges, o.MaxError = spec.EdgesWalk, 0.01
	m := importTrees(t, o)
	m.checkNumbers(t, rows, func(row []float64) []float64 { return predict(trees, scaled(row)) }, 10)
	if !m.noted("the trees test numbers that are computed from c0, c1, c2") {
		t.Error(m.Text())
	}
}

// TestSeveralForests has the form of a MultiOutputRegressor. Its second forest was trained on
// sparse data, in which 0 is missing, and is too deep for a node.
func TestSeveralForests(t *testing.T) {
	t.Parallel()
	g := newGrower(1)
	first, second := g.forest(2, 2), g.forest(1, 8)
	m := importTrees(t, treeOptions(t, g.rows(60), regressor(first, "X", "a"),
		node("Imputer", "ai.onnx.ml", []string{"X"}, []string{"sparse"},
			floats("imputed_value_floats", float32(math.NaN()))),
		regressor(second, "sparse", "b"),
		node("Concat", "", []string{"a", "b"}, []string{"p"}, &format.AttributeProto{
			Name: new("axis"), Type: format.AttributeProto_INT.Enum(), I: new(int64(1)),
		})))
	m.checkNumbers(t, append(g.rows(100), []float64{0, 0, 0}), func(row []float64) []float64 {
		sparse := slices.Clone(row)
		for i, v := range row {
			if v == 0 {
				sparse[i] = math.NaN()
			}
		}
		return append(predict(first, row), predict(second, sparse)...)
	}, 1)
	if !m.noted("clients walk the trees (--edges walk), because the trees have depth 8, more than 7") {
		t.Error(m.Text())
	}
}

// TestForestVotes checks that a tie goes to the first class, that leaves with the same vote share a
// slot, and that a file without directions for missing values gets a note.
func TestForestVotes(t *testing.T) {
	t.Parallel()
	const count = 6
	g, labels := newGrower(), []string{"a", "b", "c"}
	var grow func(depth int) *split
	grow = func(depth int) *split {
		if depth == 0 {
			leaf := leafOf(0, 0, 0)
			leaf.values[g.IntN(len(labels))] = 1.0 / count
			return leaf
		}
		return &split{
			mode: "LEQ", column: g.IntN(treeColumns), threshold: float32(g.IntN(10)),
			yes: grow(depth - 1), no: grow(depth - 1),
		}
	}
	var trees []*split
	for range count {
		trees = append(trees, grow(8))
	}
	rows, ties := append(g.rows(90), []float64{1, math.NaN(), 2}), 0
	m := importTrees(t, treeOptions(t, rows, node("TreeEnsembleClassifier", "ai.onnx.ml",
		[]string{"X"}, []string{"label", "p"},
		append(ensembleAttributes("class", trees), texts("classlabels_strings", labels...))...)))
	for _, row := range rows {
		votes := predict(trees, row)
		best := slices.Index(votes, slices.Max(votes))
		ties += btoi(slices.Contains(votes[best+1:], votes[best]))
		if a := m.ask(requestFor(row)); a.Label != labels[best] || a.Numbers[0].Value < 0 {
			t.Errorf("%v has the votes %v, and the answer %+v", row, votes, a)
		}
	}
	if slots := m.Manifest().Inputs[0].Length; ties < 10 || slots != count*len(labels) {
		t.Errorf("%d ties and %d slots", ties, slots)
	}
	if !m.noted("1536 leaves, more than 1024") ||
		!strings.Contains(m.Text(), "all send the same way") {
		t.Error(m.Text())
	}
}

// TestManyScores has more scores than a task has outputs, and more leaves than one input has slots.
func TestManyScores(t *testing.T) {
	t.Parallel()
	g := newGrower(slices.Repeat([]float32{1}, 17)...)
	trees := g.forest(5, 10)
	m := importTrees(t, treeOptions(t, g.rows(30), regressor(trees, "X", "p")))
	m.checkNumbers(t, g.rows(5), func(row []float64) []float64 { return predict(trees, row) }, 1)
	if inputs := m.Manifest().Inputs; len(inputs) != 2 {
		t.Errorf("the inputs are %+v", inputs)
	}
}

// treeRefusal returns the message with which a model is refused.
func treeRefusal(t *testing.T, o spec.Options) string {
	t.Helper()
	_, err := importer.Convert(t.Context(), o)
	if !errors.Is(err, spec.ErrModel) {
		t.Fatalf("the error is %v, want ErrModel", err)
	}
	return err.Error()
}

// TestTreesBeyondNode checks that a refusal names only the limit that is exceeded, and that its
// first advice works.
func TestTreesBeyondNode(t *testing.T) {
	t.Parallel()
	g := newGrower(1)
	deep := g.tree(1)
	for i := range 12 {
		deep = &split{mode: "LT", threshold: float32(12 - i), yes: g.tree(0), no: deep}
	}
	for want, trees := range map[string][]*split{
		"the trees have depth 13, more than 12, which":      {deep},
		"the trees have 4160 leaves, more than 4096, which": g.forest(65, 6),
	} {
		o := treeOptions(t, g.rows(30), regressor(trees, "X", "p"))
		o.Edges = spec.EdgesModel
		got := treeRefusal(t, o)
		if !strings.Contains(got, want) || !strings.Contains(got, "omit --edges") {
			t.Errorf("got %q, want %q", got, want)
		}
		o.Edges = ""
		importTrees(t, o)
	}
}

// TestLargestTreesOnNode follows the second advice of those refusals.
func TestLargestTreesOnNode(t *testing.T) {
	slowtest.Only(t)
	g := newGrower(1)
	deep := g.tree(1)
	for i := range 11 {
		deep = &split{mode: "LT", threshold: float32(11 - i), yes: g.tree(0), no: deep}
	}
	for _, trees := range [][]*split{append(g.forest(60, 6), deep), g.forest(256, 4)} {
		o := treeOptions(t, g.rows(30), regressor(trees, "X", "p"))
		o.Edges = spec.EdgesModel
		importTrees(t, o).checkNumbers(t, g.rows(3), func(row []float64) []float64 {
			return predict(trees, row)
		}, 100)
	}
}

// TestTreesBeyondClient follows the advice for forests that are too large for a recipe, or for the
// inputs of a task.
func TestTreesBeyondClient(t *testing.T) {
	slowtest.Only(t)
	for _, c := range []struct {
		trees, depth, scores int
		want                 string
	}{{120, 12, 1, "have 491520 leaves and take"}, {70, 10, 17, "have 71680 different leaves"}} {
		g := newGrower(slices.Repeat([]float32{1}, c.scores)...)
		optionsFor := func(trees []*split) spec.Options {
			o := treeOptions(t, g.rows(30), regressor(trees, "X", "p"))
			o.Params = "ckks-13"
			return o
		}
		got := treeRefusal(t, optionsFor(g.forest(c.trees, c.depth)))
		advice := regexp.MustCompile(c.want + `(?s:.*)at most (\d+) leaves each`).FindStringSubmatch(got)
		if advice == nil {
			t.Fatal(got)
		}
		leaves, _ := strconv.Atoi(advice[1])
		var trees []*split
		for range c.trees {
			trees = append(trees, g.balanced(leaves))
		}
		importTrees(t, optionsFor(trees)).checkNumbers(t, g.rows(2), func(row []float64) []float64 {
			return predict(trees, row)
		}, 10)
	}
}

// TestRoundThresholds checks that --edges data is refused if rounding changes the answers, and that
// the default keeps them.
func TestRoundThresholds(t *testing.T) {
	t.Parallel()
	var (
		rows  [][]float64
		trees []*split
	)
	for i := range 60 {
		v := 1 + float64(i)*1e-6
		rows = append(rows, []float64{v, 0, 0})
		trees = append(trees, &split{mode: "LEQ", threshold: float32(v), yes: leafOf(0), no: leafOf(1)})
	}
	rows = append(rows, []float64{1000, 0, 0}, []float64{-1000, 0, 0})
	o := treeOptions(t, rows, regressor(trees, "X", "p"))
	o.Edges = spec.EdgesData
	if got := treeRefusal(t, o); !strings.Contains(got, "omit --edges") {
		t.Error(got)
	}
	o.Edges = ""
	importTrees(t, o).checkNumbers(t, rows[:10], func(row []float64) []float64 {
		return predict(trees, row)
	}, 60)
}
