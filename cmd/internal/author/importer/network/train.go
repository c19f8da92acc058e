package network

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// trainer adjusts an approximation so that its scores approach the model's. It uses Adam on the
// polynomials, the offsets and the dense matrices of hidden atoms, so that the errors of different
// units cancel and later layers make up for earlier ones.
//
// The weights of the client's vector stay as they are. Their gradients are combinations of the
// examples, from which rows could be reconstructed.
type trainer struct {
	*approximation
	layers []layerState
	// means has the mean of each element of the atoms whose weights are trained, and spreads their
	// typical standard deviation.
	means   map[string][]float64
	spreads map[string]float64
}

// layerState has the optimiser's state for each parameter of a layer.
type layerState struct {
	// series is nil unless the polynomials are per unit, and sizes has their standard deviations.
	series *adam
	sizes  []float64
	// offsets has an entry for each argument, and weights one for each of its parts, which is nil if
	// the part is not trained.
	offsets []*adam
	weights [][]*adam
}

// adam holds the gradient of some parameters, and the moving averages of it and of its square.
type adam struct{ gradient, mean, square []float64 }

func newAdam(n int) *adam {
	return &adam{make([]float64, n), make([]float64, n), make([]float64, n)}
}

// direction consumes the gradient of parameter i, and returns a step of about unit size.
func (a *adam) direction(i int) float64 {
	g := a.gradient[i]
	a.gradient[i] = 0
	a.mean[i] += float64(0.1 * (g - a.mean[i]))
	a.square[i] += float64(0.01 * (float64(g*g) - a.square[i]))
	return -a.mean[i] / (math.Sqrt(a.square[i]) + 0x1p-100)
}

const (
	// Training passes over the examples epochs times, or fewer if that would take more than stepsWork
	// products.
	epochs    = 4
	stepsWork = 1 << 32
	// warmUp is the number of steps over which the learning rate rises.
	warmUp = 30
	// learningRate is the size of a step relative to the error of the scores, which keeps the noise
	// of the steps below that error at every degree.
	learningRate = 0.05
	// pushBack is the strength of the penalty on arguments in the margin of their interval, relative
	// to the typical gradient.
	pushBack = 100
)

// trained returns the approximation after training, or untrained in the rare case that this is
// better. atoms has the atoms of each batch.
func (a *approximation) trained(
	ctx context.Context, atoms []map[string]num.Grid,
) (*approximation, error) {
	const exact = 0x1p-20
	before := a.loss
	if a.relative > exact {
		if err := a.train(ctx, atoms); err != nil {
			return nil, err
		}
	}
	if err := a.settle(ctx); err != nil || a.loss <= 2*before {
		return a, err
	}

	a, _, err := a.examples.approximate(ctx, a.degrees)
	if err != nil {
		return nil, err
	}
	return a, a.settle(ctx)
}

func (a *approximation) train(ctx context.Context, atoms []map[string]num.Grid) error {
	t, work := newTrainer(a, atoms)
	steps := min(epochs*len(a.examples.batches), max(2*warmUp, stepsWork/batchRows/work))
	rate := learningRate * min(a.relative, 1)
	for step := range steps {
		if err := ctx.Err(); err != nil {
			return err
		}
		t.backward(a.examples.batches[step%len(a.examples.batches)])
		t.update(rate * min(float64(step+1)/warmUp, 1) * float64(steps-step) / float64(steps))
	}

	return nil
}

// newTrainer also returns the work of one example, in products.
func newTrainer(a *approximation, atoms []map[string]num.Grid) (t *trainer, work int) {
	t = &trainer{
		approximation: a, means: make(map[string][]float64), spreads: make(map[string]float64),
	}
	describe := func(atom string) (deviations []float64) {
		values := make([]num.Grid, len(atoms))
		for b := range values {
			values[b] = atoms[b][atom]
		}
		t.means[atom], deviations = num.Moments(values)
		t.spreads[atom] = math.Sqrt(num.Dot(deviations, deviations))
		return deviations
	}

	describe(factorAtom)
	for _, l := range a.layers {
		var s layerState
		for _, argument := range l.arguments {
			weights := make([]*adam, len(argument.Parts))
			for i, p := range argument.Parts {
				work += len(p.Weights)
				if !p.Sparse() && t.spreads[p.Atom] > 0 {
					weights[i] = newAdam(len(p.Weights))
				}
			}
			s.offsets = append(s.offsets, newAdam(len(argument.Offset)))
			s.weights = append(s.weights, weights)
		}

		if l.Kind != graph.StepScores {
			s.sizes = describe(l.Out)
		}

		if p := l.curve; p != nil {
			work += 2 * p.each * len(p.series.Values)
			if p.shared == nil && !a.examples.fixes(l.Out) {
				s.series = newAdam(len(p.series.Values))
			}
		}

		t.layers = append(t.layers, s)
	}

	return t, work
}

// backward computes the gradients for a batch.
func (t *trainer) backward(b batch) {
	atoms, z := t.forward(b)
	scores := z[len(z)-1][0]
	factors := atoms[factorAtom]
	scores.DivideRows(factors)
	_, last := t.examples.goal.gradient(scores, b.scores)
	last.DivideRows(factors)
	byAtom := make(map[string]num.Grid)
	for _, l := range t.approximation.layers[:len(z)-1] {
		byAtom[l.Out] = num.NewGrid(scores.Rows, atoms[l.Out].Cols)
	}

	for i, l := range slices.Backward(t.approximation.layers) {
		s := t.layers[i]
		byArgument := []num.Grid{last}
		switch l.Kind {
		case graph.StepCurve:
			byArgument = []num.Grid{l.curve.backward(z[i][0], byAtom[l.Out], s.series)}
		case graph.StepProduct:
			byArgument = []num.Grid{byAtom[l.Out].Times(z[i][1]), byAtom[l.Out].Times(z[i][0])}
		case graph.StepScores:
		}

		for k, g := range byArgument {
			for row := range g.Rows {
				num.AddScaled(s.offsets[k].gradient, 1, g.Row(row))
			}
			for at, p := range l.arguments[k].Parts {
				if to, hidden := byAtom[p.Atom]; hidden {
					to.AddTransposed(g, p)
				}
				if w := s.weights[k][at]; w != nil {
					addOuter(w.gradient, g, atoms[p.Atom])
				}
			}
		}
	}
}

// addOuter adds to a matrix the outer products of the rows of g and x.
func addOuter(weights []float64, g, x num.Grid) {
	for r := range g.Cols {
		for i := range g.Rows {
			num.AddScaled(weights[r*x.Cols:][:x.Cols], g.Row(i)[r], x.Row(i))
		}
	}
}

// backward turns the gradient g of the values into that of the arguments z, in place, and adds that
// of the coefficients to series unless it is nil.
func (p *polynomials) backward(z, g num.Grid, series *adam) num.Grid {
	n := p.series.Cols
	t := make([]float64, n)
	slopes := make([]float64, n+1)
	// Arguments that drift into the margin of their interval are pushed back.
	push := pushBack * math.Sqrt(num.Dot(g.Values, g.Values)/float64(len(g.Values)))
	for u, v := range p.intervals {
		for k := n - 1; k >= 1; k-- { // the series of the derivative, with twice its constant
			slopes[k-1] = slopes[k+1] + float64(float64(2*k)/v.half*p.series.Row(u)[k])
		}
		slopes[0] /= 2
		for i := range z.Rows {
			for at := i*z.Cols + u*p.each; at < i*z.Cols+(u+1)*p.each; at++ {
				x := v.position(z.Values[at])
				chebyshev(t, x)
				if series != nil {
					num.AddScaled(series.gradient[u*n:][:n], g.Values[at], t)
				}
				g.Values[at] = float64(g.Values[at] * num.Dot(t, slopes))
				if beyond := math.Abs(x) - 1/margin; beyond > 0 {
					g.Values[at] += float64(push * math.Copysign(beyond, x))
				}
			}
		}
	}

	return g
}

// update takes one step. Each parameter moves by about rate times the standard deviation of the
// values that it contributes to.
func (t *trainer) update(rate float64) {
	for i, l := range t.approximation.layers {
		s := t.layers[i]
		if s.series != nil {
			l.curve.update(s.series, s.sizes, rate)
		}
		if t.examples.domain != nil && l.Kind != graph.StepScores { // Its intervals rest on the weights.
			continue
		}

		for k, argument := range l.arguments {
			for at, p := range argument.Parts {
				if w := s.weights[k][at]; w != nil {
					t.updateMatrix(p, argument.Offset, w, s.offsets[k], l.spreads[k], rate)
				}
			}
			for r, spread := range l.spreads[k] {
				argument.Offset[r] += float64(rate * spread * s.offsets[k].direction(r))
			}
		}
	}
}

// updateMatrix steps as if the matrix's inputs were centred, which takes far fewer steps for inputs
// that are all positive. Zero weights stay zero, because they save work on the node.
func (t *trainer) updateMatrix(
	p num.Matrix, offset []float64, weights, offsets *adam, spreads []float64, rate float64,
) {
	means := t.means[p.Atom]
	for r, spread := range spreads {
		num.AddScaled(weights.gradient[r*p.Cols:][:p.Cols], -offsets.gradient[r], means)
		size := rate * spread / t.spreads[p.Atom]
		for c, mean := range means {
			at := r*p.Cols + c
			if step := float64(size * weights.direction(at)); p.Weights[at] != 0 {
				p.Weights[at] += step
				offset[r] -= float64(step * mean)
			}
		}
	}
}

// update steps in the basis of polynomials that are orthonormal on each unit's arguments.
func (p *polynomials) update(series *adam, sizes []float64, rate float64) {
	n := p.series.Cols
	step := make([]float64, n)
	for u, factor := range p.factors {
		factor.solveTransposed(series.gradient[u*n:][:n])
		for k := range step {
			step[k] = series.direction(u*n + k)
		}
		factor.solve(step)
		num.AddScaled(p.series.Row(u), rate*num.MaxAbs(sizes[u*p.each:][:p.each]), step)
	}
}
