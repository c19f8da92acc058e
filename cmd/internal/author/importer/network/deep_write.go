package network

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/packing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// deepNetwork writes the lines that compute the scores.
func (w *writer) deepNetwork(n *deepNetwork) error {
	w.lines = append(w.lines, &recipe.Input{Result: "x", Vector: inputs.VectorName})
	results := map[*deepLayer]string{n.layers[0]: "x"}
	for _, l := range n.layers[1:] {
		var args []string
		for _, a := range l.arguments {
			name, err := w.deepArgument(l, a, results)
			if err != nil {
				return err
			}
			args = append(args, w.bounded(&a.deepVector, name))
		}

		result := args[0]
		switch {
		case l.lastUser == nil:
			w.activate(fittedLayer{kind: graph.StepScores}, args)
		case len(args) == 2:
			result = w.activate(fittedLayer{kind: graph.StepProduct}, args)
		case l.series != nil:
			result = w.weighted(recipe.Curve, l.series, result)
		}

		results[l] = w.bounded(&l.result, result)
	}

	return w.checkModel()
}

func (w *writer) checkModel() error {
	if len(w.tensors) <= abi.TensorsMax && w.blob.Len() <= abi.ModelBytesMax {
		return nil
	}
	return spec.Problem{
		What: fmt.Sprintf("the packed weights exceed the limits of %s and %d tensors",
			show.Bytes(abi.ModelBytesMax), abi.TensorsMax),
		Try: smallerNetwork,
	}
}

func (w *writer) bounded(v *deepVector, name string) string {
	if !v.bounded {
		return name
	}
	result := w.name("r")
	w.lines = append(w.lines, &recipe.Bound{Result: result, Limit: v.limit, A: name})
	return result
}

// deepArgument writes the matrices and the constant of an argument. Unused slots stay 0.
func (w *writer) deepArgument(
	l *deepLayer, a *deepArgument, results map[*deepLayer]string,
) (sum string, err error) {
	offset := make([]float64, l.layout.Length)
	for i, f := range a.forms {
		offset[l.layout.Slots[i]] = (f.Constant - a.centre) / a.scale[i]
	}

	largest := num.MaxAbs(offset)
	for _, source := range a.sources {
		if l.copies(a, source) {
			sum = w.plus(sum, results[source])
			continue
		}

		tables, err := packing.Tables(a.entries(source), source.layout, l.layout)
		if err != nil {
			return "", spec.Problem{
				What: fmt.Sprintf("the layer %.80q is too large: %v", l.Name, err),
				Try:  smallerNetwork,
			}
		}

		for _, t := range tables {
			tensor := w.name("w")
			result := w.name("r")
			w.put(tensor, t.Values, offsetBits, len(t.Offsets), t.Blocks+t.Repeat)
			w.lines = append(w.lines, &recipe.Diagonals{
				Result: result, Weights: recipe.Weights{Tensor: tensor}, Blocks: t.Blocks, Repeat: t.Repeat,
				Length: t.Length, A: results[source], Offsets: t.Offsets,
			})
			sum, largest = w.plus(sum, result), max(largest, num.MaxAbs(t.Values))
		}

		if err := w.checkModel(); err != nil {
			return "", err
		}
	}

	if !(largest < deepWeightMax) {
		return "", spec.Problem{
			What: fmt.Sprintf("the layer %.80q has a weight %.3g times as large as its values on these rows",
				l.Name, largest),
			Try: "provide rows that vary as real requests do, or normalise the layer's inputs",
		}
	}
	if num.MaxAbs(offset) == 0 {
		return sum, nil
	}

	return w.weighted(recipe.Plus, offset, sum), nil
}

// deepWeightMax bounds the constants that can be encoded in a set for bootstrapping.
const deepWeightMax = 1 << (fhe.NarrowBits - fracMax)
