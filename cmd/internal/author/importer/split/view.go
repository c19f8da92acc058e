package split

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// View holds a model's graph and the results of analysing it.
type View struct {
	// Whole is the model of the file, and Model the part after the client's steps.
	Whole, Model *onnx.Model
	// Values has the model's tensors, as [tensorsOf] returns them.
	Values   map[string]*onnx.Tensor
	Ending   Ending
	Analysis *graph.Analysis
	// File has the outputs of the whole model, as [fileInputs.run] computed them.
	File Outputs
	// Unpooled is nil unless max pooling was replaced. It is then the model with its max pooling.
	Unpooled *onnx.Model
	// Bootstrapped reports that the model was lowered with bootstrapping.
	Bootstrapped bool
	// Numeric reports that the model is known to answer a number, whatever its targets look like.
	Numeric bool
}

// NewView returns the view of a graph that has not been evaluated yet.
func NewView(whole *onnx.Model) *View { return &View{Whole: whole, Model: whole} }

// Evaluate runs the graph on all rows, finds its scores, and classifies the operators before them.
// It adapts the table's client to the part of the model that the node computes.
func (v *View) Evaluate(ctx context.Context, t *inputs.Table) error {
	given := fileInputsOf(t)
	err := v.look(ctx, t)

	// The file's own failure is the truer cause, so it comes first.
	file, failed := given.run(ctx, v.Whole)
	v.File = file
	return cmp.Or(failed, err)
}

// look is [View.Evaluate] without the outputs of the whole file.
func (v *View) look(ctx context.Context, t *inputs.Table) error {
	m, err := t.Client.CountWords(t.Client.CutFront(v.Whole), t.Rows)
	if err != nil {
		return err
	}

	t.Client.LayOut()
	v.Model = m
	a := graph.AnswerOf(m)
	if len(a.Outputs()) == 0 {
		return spec.Problem{
			What: "the model has no output",
			Try: "export it with its predictions as " +
				"outputs",
		}
	}

	v.Values, err = tensorsOf(ctx, m, t, a)
	if err != nil {
		return err
	}
	if err := v.findEnding(len(t.Rows)); err != nil {
		return err
	}

	v.Analysis = graph.Analyse(v.Model, v.Ending.Scores, v.Shape)
	t.Client.AllowOutside(v.HasTrees(), len(v.Analysis.Steps) == 1)
	return nil
}

// Shape returns the shape of a tensor without its batch axis, or nil if it is unknown.
func (v *View) Shape(tensor string) []int {
	if t := v.Values[tensor]; t != nil && len(t.Shape) > 0 {
		return t.Shape[1:]
	}
	return nil
}

// tensorsOf returns all tensors of the model. To save memory, only those that can belong to the
// ending have all rows of the table; the others have two.
func tensorsOf(
	ctx context.Context, m *onnx.Model, t *inputs.Table, a graph.Answer,
) (map[string]*onnx.Tensor, error) {
	run := func(rows [][]inputs.Cell, want []string) (map[string]*onnx.Tensor, error) {
		given := t.Client.Given(rows)
		values, err := m.RunContext(ctx, given, want...)
		if err != nil {
			return nil, unevaluated(ctx, err)
		}
		maps.Copy(values, given)
		return values, nil
	}

	var all []string
	full := a.Outputs()
	for _, n := range graph.Needed(m, a.Outputs()...) {
		all = append(all, n.Outputs...)
	}

	all = slices.DeleteFunc(all, func(t string) bool { return t == "" })
	const few = 2
	values, err := run(t.Rows[len(t.Rows)-few:], all)
	if err != nil {
		return nil, err
	}

	narrow := cuts(m, a.Outputs()...)
	for _, name := range all {
		n := len(values[name].Values) / few
		if n <= chainsMax || n <= abi.LabelsMax && slices.Contains(narrow, name) {
			full = append(full, name)
		}
	}

	more, err := run(t.Rows, num.Distinct(full))
	if err != nil {
		return nil, err
	}

	for _, name := range a.Outputs() {
		if values[name] != nil && !endsWith(more[name].Values, values[name].Values) {
			return nil, spec.Problem{
				What: fmt.Sprintf("the output %q for one row depends on the other rows", name),
				Try:  "export the model with the rows along the first axis of its inputs and outputs",
			}
		}
	}

	maps.Copy(values, more)
	return values, nil
}

// endsWith reports whether the last of the values are those of end, up to rounding.
func endsWith(values, end []float64) bool {
	return len(values) >= len(end) &&
		slices.EqualFunc(values[len(values)-len(end):], end, func(a, b float64) bool {
			return !(math.Abs(a-b) > num.Tolerance*max(1,
				math.Abs(b))) // true for NaN, which has its own refusal
		})
}

// unevaluated returns the refusal of a model whose evaluation failed, unless it was cancelled.
func unevaluated(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return spec.Problem{
		What: fmt.Sprintf("the model cannot be evaluated: %v", err),
		Try:  "check that onnxruntime can run it",
	}
}

// HasTrees reports whether the scores depend on decision trees.
func (v *View) HasTrees() bool { return len(graph.Forests(v.Model, v.Ending.Scores)) > 0 }

// LostGaps reports whether missing values reach trees that send all of them the same way. skl2onnx
// writes such trees for forests that learned a direction at each split.
func (v *View) LostGaps() bool {
	sendsYes := func(tree onnx.Tree) bool {
		return slices.ContainsFunc(tree, func(b onnx.Branch) bool { return b.MissingYes })
	}
	return slices.ContainsFunc(v.Model.Nodes, func(n *onnx.Node) bool {
		if n.Forest == nil || slices.ContainsFunc(n.Forest.Trees, sendsYes) {
			return false
		}
		features := v.Values[n.Inputs[0]]
		return features != nil && slices.ContainsFunc(features.Values, math.IsNaN)
	})
}
