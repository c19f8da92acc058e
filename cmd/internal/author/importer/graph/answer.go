package graph

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// Answer names the outputs of a model that a Brain reproduces.
type Answer struct {
	// Numbers and Label are outputs; one of them may be empty.
	Numbers, Label string
	// Names are the labels in the order of the numbers, or nil if the file does not list them.
	Names []string
	// Indexed reports that the label is the index of a number.
	Indexed bool
}

// AnswerOf finds the label and the numbers among a model's outputs.
func AnswerOf(m *onnx.Model) Answer {
	var a Answer
	for _, o := range m.Outputs {
		whole := o.Type == onnx.Text || o.Type == onnx.Whole
		switch {
		case whole && a.Label == "" && num.Width(o.Shape) == 1:
			a.Label = o.Name
		case !whole && a.Numbers == "":
			a.Numbers = o.Name
			a.Names = o.Labels
		}
	}

	if a.Names != nil {
		return a
	}

	made := Producers(m)
	n := made[a.Label]
	for n != nil && slices.Contains([]string{"Identity", "Cast", "Reshape", "Squeeze"}, n.Op) {
		n = made[n.Inputs[0]]
	}

	switch {
	case n == nil:
	case n.Op == "ArgMax" || n.Op == "ArgMin":
		a.Indexed = true
	case n.Op == "Gather" || n.Op == "ArrayFeatureExtractor":
		if classes := m.Constants[n.Inputs[0]]; classes != nil {
			a.Names = TextsOf(classes)
		}
	}

	return a
}

// Outputs returns those of the two outputs that the model has.
func (a Answer) Outputs() []string {
	return slices.DeleteFunc([]string{a.Numbers, a.Label}, func(t string) bool { return t == "" })
}

// TextsOf returns the elements of a tensor of labels as texts.
func TextsOf(t *onnx.Tensor) []string {
	if t.Texts != nil {
		return t.Texts
	}
	out := make([]string, len(t.Values))
	for i, v := range t.Values {
		out[i] = show.Number(v)
	}
	return out
}
