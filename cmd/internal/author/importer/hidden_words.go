package importer

import (
	"math"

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
func (o *over) divide(x, scores grid) {
	sums := newGrid(x.rows, 1)
	sums.addProduct(x, o.weights)
	for i := range scores.rows {
		for j := range scores.row(i) {
			if sum := sums.v[i] * o.gain; sum < o.least {
				scores.row(i)[j] = o.offset[j]
			} else {
				scores.row(i)[j] = scores.row(i)[j]/math.Sqrt(sum) + o.offset[j]
			}
		}
	}
}

// hides reports whether the weights of words can stay on the node: the model is linear in the words
// of one text alone.
func (s *search) hides(c *client) bool {
	return !c.sealed && len(c.columns) == 1 && len(c.words) == 1 &&
		c.words[0].weights != nil && c.words[0].norm == recipe.NormL2 && len(s.network.layers) == 1
}

// hideWeights makes the network of the plain counts and their squares.
func (s *search) hideWeights(t *table) *fitted {
	w := t.client.words[0]
	w.hidden = true
	after := s.network.layers[0].arguments[0]
	t.client.slots = w.slots()
	p := after.parts[0]
	last := p.widened(len(t.client.slots))
	for i := range last.weights {
		if at := i % last.cols; at < p.cols {
			last.weights[i] *= w.weights[at]
		}
	}
	f := &fitted{gain: 1, limit: math.Inf(1)}
	f.over = &over{offset: after.offset, weights: make([]float64, last.cols)}
	for i, v := range w.weights {
		f.over.weights[p.cols+i] = v * v
	}
	score := affineMap{parts: []matrix{last}, offset: make([]float64, len(after.offset))}
	f.layers = []fittedLayer{{kind: stepScores, arguments: []affineMap{score}}}
	s.x = t.client.vectors(t.rows)
	f.fitScores(s.x.some(s.known), 0)
	return f
}
