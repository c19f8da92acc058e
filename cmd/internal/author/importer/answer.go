package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// answer names the outputs of a model that a Brain reproduces.
type answer struct {
	// numbers and label are outputs; one of them may be empty.
	numbers, label string
	// names are the labels in the order of the numbers, or nil if the file does not list them.
	names []string
	// indexed reports that the label is the index of a number.
	indexed bool
}

// answerOf finds the label and the numbers among a model's outputs.
func answerOf(m *onnx.Model) answer {
	var a answer
	for _, o := range m.Outputs {
		whole := o.Type == onnx.Text || o.Type == onnx.Whole
		switch {
		case whole && a.label == "" && num.Width(o.Shape) == 1:
			a.label = o.Name
		case !whole && a.numbers == "":
			a.numbers, a.names = o.Name, o.Labels
		}
	}
	if a.names != nil {
		return a
	}
	made := producers(m)
	n := made[a.label]
	for n != nil && slices.Contains([]string{"Identity", "Cast", "Reshape", "Squeeze"}, n.Op) {
		n = made[n.Inputs[0]]
	}
	switch {
	case n == nil:
	case n.Op == "ArgMax" || n.Op == "ArgMin":
		a.indexed = true
	case n.Op == "Gather" || n.Op == "ArrayFeatureExtractor":
		if classes := m.Constants[n.Inputs[0]]; classes != nil {
			a.names = textsOf(classes)
		}
	}
	return a
}

func (a answer) outputs() []string {
	return slices.DeleteFunc([]string{a.numbers, a.label}, func(t string) bool { return t == "" })
}

// textsOf returns the elements of a tensor of labels as texts.
func textsOf(t *onnx.Tensor) []string {
	if t.Texts != nil {
		return t.Texts
	}
	out := make([]string, len(t.Values))
	for i, v := range t.Values {
		out[i] = show.Number(v)
	}
	return out
}
