package network

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// fitted is a network in the node's units, with all the numbers that its recipe needs.
type fitted struct {
	layers []fittedLayer
	// degrees has the degree of each polynomial that replaces an activation.
	degrees []int
	// The client multiplies the scores by gain. Before that, they are expected to be within limit.
	gain  float64
	limit float64
	// over is nil unless the client divides the scores, and sphere unless it projects its vector.
	over   *over
	sphere *sphere
	// keepsFactor is set if the client keeps the sphere's factor, so that the node need not return it.
	keepsFactor bool
	// errors is nil unless the network is sealed and projected. It bounds the error that
	// the polynomials cause in each score, before the gain.
	errors []float64
	// exact keeps the weights at full precision, however many there are.
	exact bool
}

// fittedLayer is a layer whose arguments lie in the interval of its polynomials, or in [-1, 1].
type fittedLayer struct {
	kind      graph.StepKind
	out       string
	arguments []num.Affine
	// A curve has either one Chebyshev series, or the table of a [recipe.Curves].
	series []float64
	table  num.Grid
}

// depth returns the levels that the layer takes after its matrices.
func (f *fittedLayer) depth() int {
	switch {
	case f.kind != graph.StepCurve:
		return num.Bit(f.kind == graph.StepProduct)
	case len(f.series) > 0:
		return chebyshevDepth(len(f.series) - 1)
	}
	return depth(f.table.Rows + 1)
}

const (
	// scoreRoom is the ratio of the scores' limit to the largest score that was seen.
	scoreRoom = 1.5
)

// fitScores scales the scores of a network that needs no intervals. x has the client's vectors of
// the known rows. The limit exceeds their largest score by at least more.
func (f *fitted) fitScores(x num.Grid, more float64) {
	plain := *f
	plain.over = nil
	scores, _ := plain.answers(x)
	f.measure(max(scoreRoom*num.MaxAbs(scores.Values), num.MaxAbs(scores.Values)+more))
	last := &f.layers[len(f.layers)-1].arguments[0]
	*last = last.Scaled(nil, []float64{f.gain})
	if f.over == nil {
		return
	}

	sums := num.NewGrid(x.Rows, 1)
	sums.AddProduct(x, f.over.weights)
	f.over.gain = gainFor(scoreRoom * num.MaxAbs(sums.Values))
	for i := range f.over.weights {
		f.over.weights[i] /= f.over.gain
	}

	// A text with a known word has a sum of at least the smallest square of a weight.
	f.over.least = math.Inf(1)
	for _, w := range f.over.weights {
		if w > 0 {
			f.over.least = min(f.over.least, w*f.over.gain/2)
		}
	}
}

// measure chooses the gain for scores up to reach.
func (f *fitted) measure(reach float64) {
	f.gain = gainFor(reach)
	f.limit = reach / f.gain
}

// gainFor returns the smallest power of two that brings reach within [draft.ScoreSize].
func gainFor(reach float64) float64 { return math.Ldexp(1, num.ShiftFor(reach)) / draft.ScoreSize }

// answers returns the model's scores for rows of the client's vector. For each row, outside has the
// largest ratio of a value to its bound: above 1, a client refuses the request.
func (f *fitted) answers(x num.Grid) (scores num.Grid, outside []float64) {
	atoms := f.sphere.atoms(x)
	outside = make([]float64, x.Rows)
	for _, l := range f.layers {
		scores = l.of(atoms, outside)
		atoms[l.out] = scores
	}

	factors := atoms[factorAtom]
	limit := float64(num.Bound(f.limit))
	for i := range scores.Rows {
		outside[i] = max(outside[i], num.MaxAbs(scores.Row(i))/limit,
			recipe.SphereFactorMin/factors.Values[i])
		for j := range scores.Row(i) {
			scores.Row(i)[j] *= f.gain
		}
	}

	scores.DivideRows(factors)
	if f.over != nil {
		f.over.divide(x, scores)
	}
	return scores, outside
}

// of returns the layer's values for rows of the atoms, and updates outside.
func (f *fittedLayer) of(atoms map[string]num.Grid, outside []float64) num.Grid {
	out := f.arguments[0].Of(atoms, len(outside))
	switch {
	case f.kind == graph.StepProduct:
		return out.Times(f.arguments[1].Of(atoms, len(outside)))
	case f.kind == graph.StepScores:
	case len(f.series) > 0:
		for at, v := range out.Values {
			outside[at/out.Cols] = max(outside[at/out.Cols], math.Abs(v))
			out.Values[at] = series(f.series, v)
		}

	default:
		for at, v := range out.Values {
			outside[at/out.Cols] = max(outside[at/out.Cols], math.Abs(v)/fhe.CurveBound)
			sum := 0.0
			previous := 2.0
			power := v
			for k := at % out.Cols; k < len(f.table.Values); k += out.Cols {
				sum += float64(f.table.Values[k] * power)
				previous, power = power, float64(v*power)-previous
			}
			out.Values[at] = sum + power
		}
	}
	return out
}
