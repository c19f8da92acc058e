package importer_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/host/hostcall"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// This file builds the decision trees of the tests, and evaluates them as their libraries do.

// split is a branch of a tree, or a leaf if it has values.
type split struct {
	mode       string
	column     int
	threshold  float32
	missingYes bool
	yes, no    *split
	values     []float32
}

func leafOf(values ...float32) *split { return &split{values: values} }

// predict returns the sums of the leaves that a row reaches.
func predict(trees []*split, row []float64) (sums []float64) {
	for _, s := range trees {
		for s.values == nil {
			v, t := float32(row[s.column]), s.threshold
			holds := map[string]bool{
				"LEQ": v <= t, "LT": v < t, "GTE": v >= t, "GT": v > t, "EQ": v == t, "NEQ": v != t,
			}
			if holds[s.mode] || s.missingYes && math.IsNaN(row[s.column]) {
				s = s.yes
			} else {
				s = s.no
			}
		}
		if sums == nil {
			sums = make([]float64, len(s.values))
		}
		for k, v := range s.values {
			sums[k] += float64(v)
		}
	}
	return sums
}

// treeColumns is the number of columns that the trees of the tests have.
const treeColumns = 3

// grower makes balanced trees with random splits on whole numbers from 0 to 9.
type grower struct {
	*rand.Rand
	// units has the largest value of a leaf for each target.
	units []float32
}

func newGrower(units ...float32) grower { return grower{rand.New(rand.NewPCG(1, 2)), units} }

func (g grower) tree(depth int) *split { return g.balanced(1 << depth) }

func (g grower) balanced(leaves int) *split {
	if leaves == 1 {
		s := new(split)
		for _, unit := range g.units {
			s.values = append(s.values, unit*g.Float32())
		}
		return s
	}
	modes := []string{"LEQ", "LT", "GTE", "GT", "EQ", "NEQ"}
	return &split{
		mode: modes[g.IntN(len(modes))], column: g.IntN(treeColumns), threshold: float32(g.IntN(10)),
		missingYes: g.IntN(2) == 0, yes: g.balanced(leaves / 2), no: g.balanced(leaves - leaves/2),
	}
}

func (g grower) forest(trees, depth int) (out []*split) {
	for range trees {
		out = append(out, g.tree(depth))
	}
	return out
}

// rows returns rows of halves from 0 to 9.5, so that many lie on a threshold.
func (g grower) rows(n int) (out [][]float64) {
	for range n {
		row := make([]float64, treeColumns)
		for i := range row {
			row[i] = float64(g.IntN(20)) / 2
		}
		out = append(out, row)
	}
	return out
}

func intList(name string, values ...int64) *format.AttributeProto {
	return &format.AttributeProto{Name: &name, Type: format.AttributeProto_INTS.Enum(), Ints: values}
}

// ensembleAttributes lists trees as ONNX does. prefix is "target" or "class".
func ensembleAttributes(prefix string, trees []*split) []*format.AttributeProto {
	var (
		tree, id, column, yes, no, missing, leafTree, leafID, target []int64
		thresholds, weights                                          []float32
		modes                                                        []string
	)
	ids := make(map[*split]int64)
	var add func(t int, s *split) int64
	add = func(t int, s *split) int64 {
		if at, shared := ids[s]; shared {
			return at
		}
		at := int64(len(id))
		ids[s] = at
		tree, id, column = append(tree, int64(t)), append(id, at), append(column, int64(s.column))
		yes, no, missing = append(yes, 0), append(no, 0), append(missing, int64(btoi(s.missingYes)))
		thresholds, modes = append(thresholds, s.threshold), append(modes, "LEAF")
		for k, v := range s.values {
			leafTree, leafID = append(leafTree, int64(t)), append(leafID, at)
			target, weights = append(target, int64(k)), append(weights, v)
		}
		if s.values == nil {
			first, second := add(t, s.yes), add(t, s.no)
			modes[at], yes[at], no[at] = "BRANCH_"+s.mode, first, second
		}
		return at
	}
	for t, root := range trees {
		add(t, root)
	}
	return []*format.AttributeProto{
		intList("nodes_treeids", tree...), intList("nodes_nodeids", id...),
		intList("nodes_featureids", column...), intList("nodes_truenodeids", yes...),
		intList("nodes_falsenodeids", no...), intList("nodes_missing_value_tracks_true", missing...),
		floats("nodes_values", thresholds...), texts("nodes_modes", modes...),
		intList(prefix+"_treeids", leafTree...), intList(prefix+"_nodeids", leafID...),
		intList(prefix+"_ids", target...), floats(prefix+"_weights", weights...),
	}
}

func regressor(trees []*split, in, out string) *format.NodeProto {
	targets := len(predict(trees, make([]float64, treeColumns)))
	n := node("TreeEnsembleRegressor", "ai.onnx.ml", []string{in}, []string{out},
		append(ensembleAttributes("target", trees), &format.AttributeProto{
			Name: new("n_targets"), Type: format.AttributeProto_INT.Enum(), I: new(int64(targets)),
		})...)
	n.Name = new("trees of " + out)
	return n
}

// treeOptions returns the default options for a model and its rows, which have no true answers.
func treeOptions(t *testing.T, rows [][]float64, nodes ...*format.NodeProto) spec.Options {
	t.Helper()
	var table strings.Builder
	table.WriteString("c0,c1,c2\n")
	for _, row := range rows {
		line := fmt.Sprintf("%v,%v,%v\n", row[0], row[1], row[2])
		table.WriteString(strings.ReplaceAll(line, "NaN", ""))
	}
	data := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(data, []byte(table.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	o := options(t, file(t, treeColumns, nodes...), data)
	o.Name = "trees"
	return o
}

// importedTrees is an imported model whose recipe runs natively.
type importedTrees struct {
	*importer.Draft
	t *testing.T
}

func importTrees(t *testing.T, o spec.Options) importedTrees {
	t.Helper()
	return importedTrees{converted(t, o), t}
}

// requestFor returns the request for a row, without its missing values.
func requestFor(row []float64) []byte {
	features := make(map[string]float64)
	for i, v := range row {
		if !math.IsNaN(v) {
			features[fmt.Sprint("c", i)] = v
		}
	}
	//nolint:errchkjson // The numbers are finite.
	request, _ := json.Marshal(map[string]any{"features": features})
	return request
}

func (m importedTrees) ask(request []byte) hostcall.Answer {
	m.t.Helper()
	answer, err := m.Ask(string(request))
	if err != nil {
		m.t.Fatalf("%s: %v", request, err)
	}
	return answer
}

// noted reports whether a note of the report has the text.
func (m importedTrees) noted(text string) bool {
	return strings.Contains(strings.Join(m.Notes, "\n"), text)
}

// checkNumbers compares the answers with want, to a part in 10,000 of each number's unit.
func (m importedTrees) checkNumbers(
	t *testing.T, rows [][]float64, want func([]float64) []float64, units ...float64,
) {
	t.Helper()
	for _, row := range rows {
		got := m.ask(requestFor(row)).Numbers
		for k, v := range want(row) {
			if !(math.Abs(got[k].Value-v) <= 1e-4*units[min(k, len(units)-1)]) {
				t.Fatalf("%v: number %d is %v, want %v", row, k, got[k].Value, v)
			}
		}
	}
}
