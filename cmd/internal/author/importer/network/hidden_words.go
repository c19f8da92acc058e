package network

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// over is the divisor of the scores: the square root of the dot product of weights with the squares
// in the client's vector. offset is added after the division.
type over struct {
	weights, offset []float64
	// The client multiplies the sum by gain, and takes a result below least for 0.
	gain, least float64
}

// divide divides the scores and adds the offset, as the client does.
func (o *over) divide(x, scores num.Grid) {
	sums := num.NewGrid(x.Rows, 1)
	sums.AddProduct(x, o.weights)
	for i := range scores.Rows {
		for j := range scores.Row(i) {
			if sum := sums.Values[i] * o.gain; sum < o.least {
				scores.Row(i)[j] = o.offset[j]
			} else {
				scores.Row(i)[j] = scores.Row(i)[j]/math.Sqrt(sum) + o.offset[j]
			}
		}
	}
}

// hides reports whether the weights of words can stay on the node: the model is linear in the words
// of one text alone.
func (s *search) hides(c *inputs.Client) bool {
	return !c.Sealed && len(c.Columns) == 1 && len(c.Words) == 1 &&
		c.Words[0].Weights != nil && c.Words[0].Norm == recipe.NormL2 && len(s.network.layers) == 1
}

// hideWeights makes the network of the plain counts and their squares.
func (s *search) hideWeights(t *inputs.Table) *fitted {
	w := t.Client.Words[0]
	w.Hidden = true
	after := s.network.layers[0].arguments[0]
	t.Client.Slots = w.Slots()
	p := after.Parts[0]
	last := p.Widened(len(t.Client.Slots))
	for i := range last.Weights {
		if at := i % last.Cols; at < p.Cols {
			last.Weights[i] *= w.Weights[at]
		}
	}

	f := &fitted{gain: 1, limit: math.Inf(1)}
	f.over = &over{offset: after.Offset, weights: make([]float64, last.Cols)}
	for i, v := range w.Weights {
		f.over.weights[p.Cols+i] = v * v
	}

	score := num.Affine{Parts: []num.Matrix{last}, Offset: make([]float64, len(after.Offset))}
	f.layers = []fittedLayer{{kind: graph.StepScores, arguments: []num.Affine{score}}}
	s.x = t.Client.Vectors(t.Rows)
	f.fitScores(s.x.Select(s.Known), 0)
	return f
}
