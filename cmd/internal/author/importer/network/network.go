package network

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/cmd/internal/author/integral"
)

// layer is a step together with the matrices that compute its arguments.
type layer struct {
	graph.Step
	// arguments has one map, or two for a product, in the model's own units.
	arguments []num.Affine
	// activation is set only for a curve.
	activation activation
}

// network is the model as a list of layers, of which the last computes the scores. It does not
// depend on the choices of the search.
type network struct {
	layers []layer
	// sphere is nil unless the layers take the client's vector in projected form.
	sphere *sphere
}

// layersOf recovers the matrices and activations of all steps.
func layersOf(m *split.Mapper, a *graph.Analysis) (*network, error) {
	n := &network{}
	atoms := []string{split.ClientVector}
	for _, s := range a.Steps {
		l := layer{Step: s}
		for _, arg := range s.Args {
			if err := m.Fits(arg, atoms); err != nil && len(a.Steps) > 1 {
				return nil, err
			}

			affine, err := m.Affine(arg, atoms)
			if err != nil {
				return nil, err
			}
			if len(affine.Parts) == 0 {
				return nil, fmt.Errorf("%w: %s does not depend on the input features", spec.ErrModel, arg)
			}

			for i, p := range affine.Parts {
				if len(a.Steps) == 1 || fitsLine(p) {
					affine.Parts[i] = p.Dense()
				}
			}

			l.arguments = append(l.arguments, affine)
		}

		if s.Kind == graph.StepCurve {
			var err error
			l.activation, err = activationOf(m, s.Args[0], s.Out)
			if err != nil {
				return nil, err
			}
		}

		n.layers, atoms = append(n.layers, l), append(atoms, s.Out)
	}

	return n, nil
}

// fitsLine reports whether the matrix is small enough for one line of a recipe.
func fitsLine(m num.Matrix) bool { return m.Rows <= abi.VectorLengthMax/m.Cols }

// clone returns a copy whose dense matrices can be changed.
func (n *network) clone() *network {
	out := &network{layers: slices.Clone(n.layers)}
	for i, l := range n.layers {
		out.layers[i].arguments = num.CloneAffines(l.arguments)
	}
	return out
}

// scores returns the map that computes the scores.
func (n *network) scores() *num.Affine { return &n.layers[len(n.layers)-1].arguments[0] }

// parts returns the matrices of all layers.
func (n *network) parts() (out []num.Matrix) {
	for _, l := range n.layers {
		for _, a := range l.arguments {
			out = append(out, a.Parts...)
		}
	}
	return out
}

// curves returns the number of layers with an activation.
func (n *network) curves() (count int) {
	for _, l := range n.layers {
		count += num.Bit(l.Kind == graph.StepCurve)
	}
	return count
}

// most returns the largest of the numbers that are recorded for the layer's input atoms.
func (l *layer) most(of map[string]int) int {
	n := 0
	for _, a := range l.arguments {
		for _, p := range a.Parts {
			n = max(n, of[p.Atom])
		}
	}
	return n
}

// sums describes the results of each score of a linear model whose inputs are all 0 or 1. It
// returns nil for other networks, and for those whose weights [search.narrow] may shorten.
func (n *network) sums(slots []inputs.Slot) []integral.Sum {
	scores := n.scores()
	continuous := func(s inputs.Slot) bool {
		return s.Kind != inputs.SlotValue && s.Kind != inputs.SlotStep && s.Kind != inputs.SlotEmpty
	}
	if len(n.layers) > 1 || slices.ContainsFunc(slots, continuous) ||
		len(slots)*len(scores.Offset) > fewWeights {
		return nil
	}

	sums := make([]integral.Sum, len(scores.Offset))
	for k := range sums {
		sums[k].Add(scores.Offset[k])
	}
	for _, part := range scores.Parts {
		part.Each(func(k, _ int, weight *float64) { sums[k].Add(0, *weight) })
	}
	return sums
}
