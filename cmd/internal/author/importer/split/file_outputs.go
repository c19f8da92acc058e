package split

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// fileInputsOf are the inputs of the whole file. They must be taken from a table before [View.look]
// adapts it to the part of the model that the node computes.
type fileInputs struct {
	// rows has the rows of the table, and places their indices in its file.
	rows   map[string]*onnx.Tensor
	places []int
	// probes has one row whose numeric columns are all 0, and one where they are all 1.
	probes map[string]*onnx.Tensor
}

// run evaluates the whole file. It uses no result of the analysis of the graph.
func (in fileInputs) run(ctx context.Context, m *onnx.Model) (Outputs, error) {
	a := graph.AnswerOf(m)
	values, err := widenThresholds(ctx, m, in.probes).RunContext(ctx, in.rows, a.Outputs()...)
	if err != nil {
		return Outputs{}, unevaluated(ctx, err)
	}

	out, err := outputsOf(a, values, len(in.places))
	if err != nil {
		return out, err
	}

	for i, v := range out.Numbers.Values {
		if !(math.Abs(v) < num.ErrorMax) {
			return out, invalidOutput(m, in.places[i/out.Numbers.Cols]+1, v)
		}
	}

	return out, nil
}

func fileInputsOf(t *inputs.Table) fileInputs {
	probes := [][]inputs.Cell{slices.Clone(t.Rows[0]), slices.Clone(t.Rows[0])}
	for i, col := range t.Client.Columns {
		if col.Numeric() {
			probes[0][i].Number = 0
			probes[1][i].Number = 1
		}
	}
	return fileInputs{t.Client.Given(t.Rows), t.Places, t.Client.Given(probes)}
}

// invalidOutput returns the problem of a row for which the file computes v.
func invalidOutput(m *onnx.Model, row int, v float64) spec.Problem {
	has := func(op string) bool {
		return slices.ContainsFunc(m.Nodes, func(n *onnx.Node) bool { return n.From == op })
	}
	// K-means is exported as sqrt(|x|² - 2x·c + |c|²), and rounding can make the argument negative.
	if math.IsNaN(v) && has("ReduceSumSquare") && has("Sqrt") {
		return spec.Problem{
			What: fmt.Sprintf("the file's distance for row %d is NaN, as happens when columns are too far "+
				"from 0 for float32", row),
			Try: "centre the columns, as StandardScaler() does, and train again",
		}
	}
	return spec.Problem{
		What: fmt.Sprintf("the model's output for row %d is %v", row, v),
		Try:  "correct or remove that row",
	}
}

// widenThresholds returns the model with trees that take a scaled feature within rounding error of
// a threshold as equal to it.
//
// XGBoost's thresholds are values of the training data, so many rows lie exactly on one. The file
// rounds the constants of a scaler, which would send those rows to either side at random.
func widenThresholds(
	ctx context.Context, m *onnx.Model, probes map[string]*onnx.Tensor,
) *onnx.Model {
	out := *m
	out.Nodes = slices.Clone(m.Nodes)
	for i, n := range m.Nodes {
		if n.Forest == nil {
			continue
		}

		values, err := m.RunContext(ctx, probes, n.Inputs[0])
		if err != nil || len(values[n.Inputs[0]].Values) < 2*n.Forest.Columns {
			continue // The model accepts only real rows, and keeps its thresholds.
		}

		features := values[n.Inputs[0]].Values
		node := *n
		forest := *n.Forest
		node.Forest, out.Nodes[i], forest.Trees = &forest, &node, nil
		for _, tree := range n.Forest.Trees {
			forest.Trees = append(forest.Trees,
				widened(tree, num.Grid{Rows: 2, Cols: len(features) / 2, Values: features}))
		}
	}

	return &out
}

// widened is [widenThresholds] for one tree. The two rows of features are those for columns that
// are all 0 and all 1.
func widened(tree onnx.Tree, features num.Grid) onnx.Tree {
	tree = slices.Clone(tree)
	for i := range tree {
		b := &tree[i]
		if b.Test == "" {
			continue
		}

		offset := features.Row(0)[b.Column]
		one := features.Row(1)[b.Column]
		by := num.Rounding * (math.Abs(b.Edge) + math.Abs(offset))
		switch {
		case offset == 0 && one == 1 || !(by < num.ErrorMax):
		case b.Test == "<" || b.Test == ">=":
			b.Edge -= by
		case b.Test == "<=" || b.Test == ">":
			b.Edge += by
		}
	}
	return tree
}
