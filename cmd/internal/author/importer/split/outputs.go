package split

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Indices returns the first n natural numbers as texts.
func Indices(n int) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = strconv.Itoa(i)
	}
	return out
}

// Outputs has the values of a [graph.Answer] for the rows of a table.
type Outputs struct {
	// Numbers has no columns, and Labels is nil, if the model lacks that output.
	Numbers num.Grid
	Labels  []string
}

// outputsOf reads an answer's outputs from the tensors that a model computed for n rows.
func outputsOf(a graph.Answer, values map[string]*onnx.Tensor, n int) (Outputs, error) {
	out := Outputs{Numbers: num.Grid{Rows: n}}
	for _, name := range a.Outputs() {
		if values[name] == nil {
			return out, notPerRow(name) // It is a constant.
		}
	}

	if a.Numbers != "" {
		// skl2onnx flattens the outputs of a network into one column, so the shape is no guide.
		v := values[a.Numbers].Values
		if len(v) == 0 || len(v)%n != 0 {
			return out, notPerRow(a.Numbers)
		}
		out.Numbers = num.Grid{Rows: n, Cols: len(v) / n, Values: v}
	}

	if a.Label != "" {
		out.Labels = graph.TextsOf(values[a.Label])
		if len(out.Labels) != n {
			return out, notPerRow(a.Label)
		}
	}
	return out, nil
}

func notPerRow(tensor string) error {
	return spec.Problem{
		What: fmt.Sprintf("the tensor %q does not have its own values for each row", tensor),
		Try:  "export the model with the rows along the first axis of its inputs and outputs",
	}
}

// SettleOutputs returns the model with the outputs that a Brain will reproduce, and notes on how
// they differ from those of the file.
func SettleOutputs(ctx context.Context, m *onnx.Model) (_ *onnx.Model, notes []string) {
	m, isotonic := m.Interpolated()
	if isotonic {
		notes = append(notes, "the isotonic calibration interpolates between its points, as in "+
			"scikit-learn; skl2onnx writes the nearest point into the file")
	}

	a := graph.AnswerOf(m)
	var names, others []string
	scalars := a.Label == ""
	for _, o := range m.Outputs {
		names = append(names, o.Name)
		scalars = scalars && o.Type == onnx.Number && num.Width(o.Shape) == 1
		if !slices.Contains(a.Outputs(), o.Name) {
			others = append(others, o.Name)
		}
	}

	switch {
	case scalars && len(names) > 1:
		var joined string
		m, joined = m.Joined(names, num.Sequence(len(names)))
		m.Outputs = []onnx.Value{{Name: joined, Shape: []int{len(names)}}}
	case scalars && len(names) == 1:
		m.Outputs = []onnx.Value{{Name: a.Numbers, Shape: []int{trueWidth(ctx, m, a)}}}
	case others != nil:
		notes = append(notes, "the Brain leaves out these outputs of the file: "+show.List(others))
	}

	return m, notes
}

// trueWidth returns how many numbers a model computes for a row although it declares one.
func trueWidth(ctx context.Context, m *onnx.Model, a graph.Answer) int {
	const rows = 2
	t := inputs.SyntheticTable(m)
	values, err := m.RunContext(ctx, t.Client.Given(t.Rows[:rows]), a.Numbers)
	if err != nil {
		return 1 // The model may accept only real rows, which are evaluated later.
	}
	return max(1, len(values[a.Numbers].Values)/rows)
}
