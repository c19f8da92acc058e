package importer

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// The references that a report can compare a Brain with.
const (
	// ReferenceFile is the outputs of the ONNX file.
	ReferenceFile = "file"
	// ReferenceOriginal is the trained model's answers in the columns of [Options.Original].
	ReferenceOriginal = "original"
)

// fileInputs are the inputs of the whole file. They must be taken from a table before [view.look]
// adapts it to the part of the model that the node computes.
type fileInputs struct {
	// rows has the rows of the table, and places their indices in its file.
	rows   map[string]*onnx.Tensor
	places []int
	// probes has one row whose numeric columns are all 0, and one where they are all 1.
	probes map[string]*onnx.Tensor
}

func (t *table) fileInputs() fileInputs {
	probes := [][]cell{slices.Clone(t.rows[0]), slices.Clone(t.rows[0])}
	for i, col := range t.client.columns {
		if col.numeric() {
			probes[0][i].number, probes[1][i].number = 0, 1
		}
	}
	return fileInputs{t.client.given(t.rows), t.places, t.client.given(probes)}
}

// run evaluates the whole file. It uses no result of the analysis of the graph.
func (in fileInputs) run(ctx context.Context, m *onnx.Model) (outputs, error) {
	a := answerOf(m)
	values, err := widenThresholds(ctx, m, in.probes).RunContext(ctx, in.rows, a.outputs()...)
	if err != nil {
		return outputs{}, unevaluated(ctx, err)
	}
	out, err := outputsOf(a, values, len(in.places))
	if err != nil {
		return out, err
	}
	for i, v := range out.numbers.v {
		if !(math.Abs(v) < errorMax) {
			return out, invalidOutput(m, in.places[i/out.numbers.cols]+1, v)
		}
	}
	return out, nil
}

// invalidOutput returns the problem of a row for which the file computes v.
func invalidOutput(m *onnx.Model, row int, v float64) Problem {
	has := func(op string) bool {
		return slices.ContainsFunc(m.Nodes, func(n *onnx.Node) bool { return n.From == op })
	}
	// K-means is exported as sqrt(|x|² - 2x·c + |c|²), and rounding can make the argument negative.
	if math.IsNaN(v) && has("ReduceSumSquare") && has("Sqrt") {
		return Problem{
			fmt.Sprintf("the file's distance for row %d is NaN, as happens when columns are too far "+
				"from 0 for float32", row),
			"centre the columns, as StandardScaler() does, and train again",
		}
	}
	return Problem{
		fmt.Sprintf("the model's output for row %d is %v", row, v), "correct or remove that row",
	}
}

// rounding bounds the relative error of a feature that a scaler computes with 32-bit constants.
const rounding = 0x1p-22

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
		node, forest := *n, *n.Forest
		node.Forest, out.Nodes[i], forest.Trees = &forest, &node, nil
		for _, tree := range n.Forest.Trees {
			forest.Trees = append(forest.Trees, widened(tree, grid{2, len(features) / 2, features}))
		}
	}
	return &out
}

// widened is [widenThresholds] for one tree. The two rows of features are those for columns that
// are all 0 and all 1.
func widened(tree onnx.Tree, features grid) onnx.Tree {
	tree = slices.Clone(tree)
	for i := range tree {
		b := &tree[i]
		if b.Test == "" {
			continue
		}
		offset, one := features.row(0)[b.Column], features.row(1)[b.Column]
		by := rounding * (math.Abs(b.Edge) + math.Abs(offset))
		switch {
		case offset == 0 && one == 1 || !(by < errorMax):
		case b.Test == "<" || b.Test == ">=":
			b.Edge -= by
		case b.Test == "<=" || b.Test == ">":
			b.Edge += by
		}
	}
	return tree
}

// lostGaps reports whether missing values reach trees that send all of them the same way. skl2onnx
// writes such trees for forests that learned a direction at each split.
func (v *view) lostGaps() bool {
	sendsYes := func(tree onnx.Tree) bool {
		return slices.ContainsFunc(tree, func(b onnx.Branch) bool { return b.MissingYes })
	}
	return slices.ContainsFunc(v.model.Nodes, func(n *onnx.Node) bool {
		if n.Forest == nil || slices.ContainsFunc(n.Forest.Trees, sendsYes) {
			return false
		}
		features := v.values[n.Inputs[0]]
		return features != nil && slices.ContainsFunc(features.Values, math.IsNaN)
	})
}

// reference has the answers that a Brain should give.
type reference struct {
	// original has the numbers of each row, and label the index of its label.
	original grid
	label    []int
	// trained reports that the numbers are the trained model's rather than the file's.
	trained bool
}

// referToFile returns the file's outputs as a reference.
func (j *judge) referToFile(file outputs) (reference, error) {
	r := reference{original: j.bothClasses(file.numbers)}
	if j.labels == nil {
		return r, nil
	}
	if j.ending.alone {
		r.original = newGrid(file.numbers.rows, len(j.labels))
	}
	for i := range r.original.rows {
		numbers := r.original.row(i)
		at := j.ending.best(numbers)
		if file.labels != nil {
			own := slices.Index(j.ending.classes, file.labels[i])
			if own < 0 {
				return r, Problem{
					fmt.Sprintf("the model answers %.80q, which is none of its classes", file.labels[i]),
					"export the model with its scores or probabilities as the only output",
				}
			}
			// Rounding decides a tie in the file, but not in the library that trained the model.
			top := j.ending.merit(numbers, at)
			if j.ending.alone || math.Abs(j.ending.merit(numbers, own)-top) > tie*math.Abs(top) {
				at = own
			}
		}
		if j.ending.alone {
			numbers[at] = 1
		}
		r.label = append(r.label, at)
	}
	return r, nil
}

// bothClasses adds the first of two classes to numbers that have only the second.
func (j *judge) bothClasses(numbers grid) grid {
	if len(j.labels) != 2 || numbers.cols != 1 {
		return numbers
	}
	sum := 1.0
	if j.ending.endsIn(recipe.Margin) {
		sum = 0
	}
	both := newGrid(numbers.rows, 2)
	for i, v := range numbers.v {
		both.v[2*i], both.v[2*i+1] = sum-v, v
	}
	return both
}

// referToColumns returns the reference in the columns of [Options.Original]. If they have only the
// label, the numbers remain those of the file.
func (j *judge) referToColumns(t *table, file reference) (reference, error) {
	r, names := reference{original: file.original}, t.originals
	complete := func(n int) bool { return n == file.original.cols || n == 1 && len(j.labels) == 2 }
	first := 0
	if j.labels != nil && (len(names) == 1 || complete(len(names)-1)) {
		for _, row := range t.original {
			r.label = append(r.label, j.findClass(row[0]))
		}
		if at := slices.Index(r.label, -1); at < 0 {
			first = 1
		} else if _, err := ingest.Number(t.original[at][0], '.'); err != nil || !complete(len(names)) {
			return r, Problem{
				fmt.Sprintf("column %q contains %.80q, but the model predicts %s", names[0],
					t.original[at][0], list(j.labels)),
				"write the trained model's labels as the model names them",
			}
		}
	}
	if first == 1 && (len(names) == 1 || j.ending.alone) {
		return r, nil
	}
	if !complete(len(names)-first) || j.ending.alone {
		return r, Problem{
			fmt.Sprintf("--original names %s, but the model answers %s", some(len(names), "column"),
				some(file.original.cols, "number")),
			"name the column of its label, if it has one, and then all its numbers or none",
		}
	}
	numbers, err := t.numbersIn(t.original, names, first)
	r.original, r.trained = j.bothClasses(numbers), true
	if first == 0 && j.labels != nil {
		r.label = nil
		for i := range r.original.rows {
			r.label = append(r.label, j.ending.best(r.original.row(i)))
		}
	}
	return r, err
}

// findClass returns the index of the class that a text names, by the file's label or by the
// Brain's. It returns -1 if there is none.
func (j *judge) findClass(text string) int {
	if at := findLabel(text, j.ending.classes); at >= 0 {
		return at
	}
	if at := findLabel(text, j.labels); at >= 0 || j.ending.classes != nil {
		return at
	}
	return findLabel(text, indices(len(j.labels)))
}

// numbersIn parses the cells of the named columns, from the column first on.
func (t *table) numbersIn(cells [][]string, names []string, first int) (grid, error) {
	decimal := cmp.Or(t.decimal, ingest.CommonDecimal(slices.Concat(cells...)))
	out := newGrid(len(cells), len(names)-first)
	for i, row := range cells {
		for c, text := range row[first:] {
			v, err := ingest.Number(text, decimal)
			if err != nil || !(math.Abs(v) < errorMax) {
				return out, Problem{
					fmt.Sprintf("column %q contains %.80q, but the model predicts numbers",
						names[first+c], text),
					"correct that cell, or name another column",
				}
			}
			out.row(i)[c] = v
		}
	}
	return out, nil
}
