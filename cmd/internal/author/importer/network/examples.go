package network

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// examples are generated requests with the model's scores for them.
type examples struct {
	// layers are the network's, except that each product with the client's vector is an atom of the
	// batches. These products are the largest, and the fit never changes their weights.
	layers  []layer
	batches []batch
	goal    objective
	// products has the matrices of those atoms.
	products map[string]num.Matrix
	// domain and spans, the values of the products on it, are nil unless the network is sealed.
	domain *domain
	spans  map[string][]span
}

// bound makes the intervals of all approximations hold on a domain, unless that is nil.
func (e *examples) bound(d *domain) {
	e.domain = d
	if d == nil {
		return
	}
	e.spans = make(map[string][]span)
	for atom, p := range e.products {
		e.spans[atom] = d.product(p)
	}
}

// fixes reports whether training must leave the polynomials of an atom as they are, because the
// intervals of a later layer rest on their values.
func (e *examples) fixes(atom string) bool {
	return e.domain != nil && slices.ContainsFunc(e.layers, func(l layer) bool {
		return l.Kind != graph.StepScores && l.most(map[string]int{atom: 1}) > 0
	})
}

// batch has the examples of one step of training.
type batch struct {
	atoms  map[string]num.Grid
	scores num.Grid
	// weights has the sensitivity of each example's answer to an error in a hidden layer.
	weights []float64
}

const (
	batchRows = 32
	// There is a batch for each weight and two for each row, but no more than take batchesWork
	// products and batchesValues numbers, and always from batchesMin to batchesMax.
	batchesMin    = 32
	batchesMax    = 256
	batchesWork   = 1 << 31
	batchesValues = 1 << 24
)

// newExamples generates examples for a network. Their scores come from reference, or from the
// network itself if that is nil.
func newExamples(
	ctx context.Context, n *network, m *mixer, goal objective,
	reference func(num.Grid) (num.Grid, error),
) (*examples, error) {
	e := &examples{goal: goal}
	e.products = e.split(n)
	work := 1
	values := 1
	for _, p := range n.parts() {
		work += len(p.Weights)
		values += p.Rows
	}

	count := min(batchesMax, work, 2*m.rows.Rows, batchesWork/batchRows/work,
		batchesValues/batchRows/values)
	for range max(count, batchesMin) {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		x := m.next(batchRows)
		b := batch{atoms: n.sphere.atoms(x)}
		for atom, p := range e.products {
			b.atoms[atom] = num.NewGrid(batchRows, p.Rows)
			b.atoms[atom].AddMatrix(b.atoms[split.ClientVector], p)
		}

		delete(b.atoms, split.ClientVector)
		var err error
		if reference != nil {
			b.scores, err = reference(x)
		} else {
			b.scores, err = e.exact(maps.Clone(b.atoms))
		}
		if err != nil {
			return nil, err
		}

		e.add(b)
	}

	if len(e.batches) == 0 {
		return nil, spec.Problem{
			What: "the model's scores are not finite for values near the rows",
			Try:  "use an activation that is defined for all numbers, such as ReLU",
		}
	}

	e.weigh()
	return e, nil
}

// weigh sets the weights of the scores and of the examples. The numbers of a regression count
// relative to their variance.
func (e *examples) weigh() {
	var scores []num.Grid
	for _, b := range e.batches {
		scores = append(scores, b.scores)
	}

	_, deviations := num.Moments(scores)
	for _, d := range deviations {
		scale := e.goal.squares
		if e.goal.logits == 0 {
			scale = 1 / max(d*d, num.Dot(deviations, deviations)*0x1p-40, 0x1p-100)
		}
		e.goal.scales = append(e.goal.scales, scale)
	}

	for at := range e.batches {
		b := &e.batches[at]
		for i, t := range b.atoms[factorAtom].Values {
			b.weights = append(b.weights, e.goal.weight(b.scores.Row(i))/(t*t))
		}
	}
}

// split sets the layers, and returns the matrices of the client's vector by their new atoms.
func (e *examples) split(n *network) map[string]num.Matrix {
	products := make(map[string]num.Matrix)
	for _, l := range n.layers {
		l.arguments = num.CloneAffines(l.arguments)
		for _, a := range l.arguments {
			for i, p := range a.Parts {
				if p.Atom == split.ClientVector {
					atom := fmt.Sprint("\x00product ", len(products))
					products[atom], a.Parts[i] = p, num.UnitMatrix(atom, p.Rows)
				}
			}
		}
		e.layers = append(e.layers, l)
	}
	return products
}

// add adds the examples of a batch whose scores are finite.
func (e *examples) add(b batch) {
	var valid []int
	for i := range b.scores.Rows {
		if num.Finite(num.MaxAbs(b.scores.Row(i))) {
			valid = append(valid, i)
		}
	}

	if len(valid) == 0 {
		return
	}

	b.scores = b.scores.Select(valid)
	for atom, g := range b.atoms {
		b.atoms[atom] = g.Select(valid)
	}

	e.batches = append(e.batches, b)
}

// exact returns the scores with the model's own activations. It adds the hidden layers to atoms.
func (e *examples) exact(atoms map[string]num.Grid) (z num.Grid, err error) {
	for _, l := range e.layers {
		z = l.arguments[0].Of(atoms, batchRows)
		switch l.Kind {
		case graph.StepCurve:
			z.Values, err = l.activation.at(z.Values)
			if err != nil {
				return z, err
			}
		case graph.StepProduct:
			z = z.Times(l.arguments[1].Of(atoms, batchRows))
		case graph.StepScores:
			z.DivideRows(atoms[factorAtom])
		}
		atoms[l.Out] = z
	}
	return z, nil
}

// importance returns, for each element of a layer, the sum of the squares of the weights that later
// layers give it.
func (e *examples) importance(l *layer) []float64 {
	out := make([]float64, len(l.arguments[0].Offset))
	for _, p := range (&network{layers: e.layers}).parts() {
		if p.Atom == l.Out {
			p.Each(func(_, col int, w *float64) { out[col] += float64(*w * *w) })
		}
	}
	return out
}

// objective is the loss that training reduces: the squared error of the scores, and for a
// classifier the divergence of the probabilities that follow from them.
type objective struct {
	// squares is the weight of a classifier's squared errors.
	squares float64
	// scales has the weight of each score's squared error.
	scales []float64
	// logits is 1 if the largest score wins, -1 if the smallest does, and 0 for a regression.
	logits float64
}

// probabilities returns the softmax of several scores, or the sigmoid of one.
func (o objective) probabilities(scores []float64) []float64 {
	p := make([]float64, len(scores), len(scores)+1)
	num.AddScaled(p, o.logits, scores)
	if len(p) == 1 {
		p = append(p, 0)
	}

	top := slices.Max(p)
	total := 0.0
	for i, v := range p {
		p[i] = decay(top - v)
		total += p[i]
	}

	for i := range p {
		p[i] /= total
	}

	return p[:len(scores)]
}

// decay approximates exp(-x) for x >= 0 with basic arithmetic, which all machines round alike.
func decay(x float64) float64 {
	x /= 64
	y := 1 / (1 + x + float64(x*x/2))
	for range 6 {
		y = float64(y * y)
	}
	return y
}

// weight returns the curvature of the loss at the model's scores.
func (o objective) weight(want []float64) (sum float64) {
	for j, p := range o.probabilities(want) {
		sum += o.scales[j] + float64(math.Abs(o.logits)*p*(1-p))
	}
	return sum
}

// gradient returns the loss of a batch's scores, and its gradient.
func (o objective) gradient(have, want num.Grid) (loss float64, g num.Grid) {
	g = num.NewGrid(have.Rows, have.Cols)
	for i := range have.Rows {
		p := o.probabilities(have.Row(i))
		q := o.probabilities(want.Row(i))
		for j, v := range have.Row(i) {
			off := v - want.Row(i)[j]
			g.Row(i)[j] = float64(o.logits*(p[j]-q[j])) + float64(o.scales[j]*off)
			loss += float64(g.Row(i)[j] * off)
		}
	}
	return loss, g
}

// unpooledScores returns the function that computes the scores of the model with its max pooling,
// or nil if the pooling was not replaced. The network is fitted to these scores.
func unpooledScores(
	ctx context.Context, v *split.View, c *inputs.Client,
) func(x num.Grid) (num.Grid, error) {
	if v.Unpooled == nil {
		return nil
	}
	return func(x num.Grid) (num.Grid, error) {
		rows := make([][]inputs.Cell, x.Rows)
		for i := range rows {
			rows[i] = c.Cells(x.Row(i))
		}

		values, err := v.Unpooled.RunContext(ctx, c.Given(rows), v.Ending.Scores)
		if err != nil {
			return num.Grid{}, err
		}

		scores := graph.GridOf(values[v.Ending.Scores])
		same := num.Affine{
			Parts:  []num.Matrix{num.UnitMatrix(split.ClientVector, scores.Cols)},
			Offset: make([]float64, scores.Cols),
		}

		return v.Ending.Mixed(same).Of(map[string]num.Grid{split.ClientVector: scores}, x.Rows), nil
	}
}

// poolNote is the report's note for [spec.PoolAverage].
const poolNote = "this is another model: it averages where yours takes a maximum, and was refitted " +
	"to your model's answers. Training with AveragePool gives a better one"
