package importer

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// view is what is known of a model's graph.
type view struct {
	// whole is the model of the file, model what is left behind the client's steps.
	whole, model *onnx.Model
	values       map[string]*onnx.Tensor
	ending       ending
	found        *analysis
	// file has the outputs of the whole model, as [fileInputs.run] computed them.
	file outputs
	// unpooled is nil unless max pooling was replaced. It is then the model with its max pooling.
	unpooled *onnx.Model
}

// look runs the model on all rows, and sorts its operators.
func look(whole *onnx.Model, t *table) (*view, error) {
	v := &view{whole: whole, model: whole}
	m, err := t.client.countWords(t.client.cutFront(whole), t.rows)
	if err != nil {
		return v, err
	}
	t.client.layOut()
	v.model = m
	a := answerOf(m)
	if len(a.outputs()) == 0 {
		return v, Problem{What: "the model has no output", Try: "export it with its predictions as " +
			"outputs"}
	}
	if v.values, err = evaluate(m, t, a); err != nil {
		return v, err
	}
	if err := v.findEnding(len(t.rows)); err != nil {
		return v, err
	}
	v.found = analyse(v.model, v.ending.scores, v.shape)
	t.client.allowOutside(len(forests(v.model, v.ending.scores)) > 0, len(v.found.steps) == 1)
	return v, nil
}

// shape is that of a tensor without its batch; nil if it is not known.
func (v *view) shape(tensor string) []int {
	if t := v.values[tensor]; t != nil && len(t.Shape) > 0 {
		return t.Shape[1:]
	}
	return nil
}

// madeUp has rows for a model of which no others can be read.
func madeUp(m *onnx.Model) *table {
	t := &table{client: &client{inputs: m.Inputs}}
	t.client.columns = t.client.places()
	if t.client.findWords(m) != nil {
		t.client.words = nil
	}
	for i := range rowsMin {
		row := make([]cell, len(t.client.columns))
		for c := range row {
			row[c].number = math.Sin(float64(i*len(row) + c))
		}
		t.rows = append(t.rows, row)
	}
	return t
}

// evaluate runs the model on all rows, and returns all its tensors.
func evaluate(m *onnx.Model, t *table, a answer) (map[string]*onnx.Tensor, error) {
	given := t.client.given(t.rows)
	var want []string
	for _, n := range needed(m, a.outputs()...) {
		want = append(want, n.Outputs...)
	}
	want = slices.DeleteFunc(want, func(t string) bool { return t == "" })
	values, err := m.Run(given, want...)
	if err != nil {
		return nil, Problem{
			fmt.Sprintf("the model cannot be evaluated: %v", err), "check that onnxruntime can run it",
		}
	}
	maps.Copy(values, given)
	return values, nil
}
