package importer

import (
	"context"
	"math"
	"slices"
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
	ctx context.Context, atoms []map[string]grid,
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

func (a *approximation) train(ctx context.Context, atoms []map[string]grid) error {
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
func newTrainer(a *approximation, atoms []map[string]grid) (t *trainer, work int) {
	t = &trainer{
		approximation: a, means: make(map[string][]float64), spreads: make(map[string]float64),
	}
	describe := func(atom string) (deviations []float64) {
		values := make([]grid, len(atoms))
		for b := range values {
			values[b] = atoms[b][atom]
		}
		t.means[atom], deviations = moments(values)
		t.spreads[atom] = math.Sqrt(dot(deviations, deviations))
		return deviations
	}
	describe(factorAtom)
	for _, l := range a.layers {
		var s layerState
		for _, argument := range l.arguments {
			weights := make([]*adam, len(argument.parts))
			for i, p := range argument.parts {
				if work += len(p.weights); !p.sparse() && t.spreads[p.atom] > 0 {
					weights[i] = newAdam(len(p.weights))
				}
			}
			s.offsets = append(s.offsets, newAdam(len(argument.offset)))
			s.weights = append(s.weights, weights)
		}
		if l.kind != stepScores {
			s.sizes = describe(l.out)
		}
		if p := l.curve; p != nil {
			if work += 2 * p.each * len(p.series.v); p.shared == nil && !a.examples.fixes(l.out) {
				s.series = newAdam(len(p.series.v))
			}
		}
		t.layers = append(t.layers, s)
	}
	return t, work
}

// backward computes the gradients for a batch.
func (t *trainer) backward(b batch) {
	atoms, z := t.forward(b)
	scores, factors := z[len(z)-1][0], atoms[factorAtom]
	scores.divideRows(factors)
	_, last := t.examples.goal.gradient(scores, b.scores)
	last.divideRows(factors)
	byAtom := make(map[string]grid)
	for _, l := range t.approximation.layers[:len(z)-1] {
		byAtom[l.out] = newGrid(scores.rows, atoms[l.out].cols)
	}
	for i, l := range slices.Backward(t.approximation.layers) {
		s, byArgument := t.layers[i], []grid{last}
		switch l.kind {
		case stepCurve:
			byArgument = []grid{l.curve.backward(z[i][0], byAtom[l.out], s.series)}
		case stepProduct:
			byArgument = []grid{byAtom[l.out].times(z[i][1]), byAtom[l.out].times(z[i][0])}
		case stepScores:
		}
		for k, g := range byArgument {
			for row := range g.rows {
				addScaled(s.offsets[k].gradient, 1, g.row(row))
			}
			for at, p := range l.arguments[k].parts {
				if to, hidden := byAtom[p.atom]; hidden {
					to.addTransposed(g, p)
				}
				if w := s.weights[k][at]; w != nil {
					addOuter(w.gradient, g, atoms[p.atom])
				}
			}
		}
	}
}

// addOuter adds to a matrix the outer products of the rows of g and x.
func addOuter(weights []float64, g, x grid) {
	for r := range g.cols {
		for i := range g.rows {
			addScaled(weights[r*x.cols:][:x.cols], g.row(i)[r], x.row(i))
		}
	}
}

// backward turns the gradient g of the values into that of the arguments z, in place, and adds that
// of the coefficients to series unless it is nil.
func (p *polynomials) backward(z, g grid, series *adam) grid {
	n := p.series.cols
	t, slopes := make([]float64, n), make([]float64, n+1)
	// Arguments that drift into the margin of their interval are pushed back.
	push := pushBack * math.Sqrt(dot(g.v, g.v)/float64(len(g.v)))
	for u, v := range p.intervals {
		for k := n - 1; k >= 1; k-- { // the series of the derivative, with twice its constant
			slopes[k-1] = slopes[k+1] + float64(float64(2*k)/v.half*p.series.row(u)[k])
		}
		slopes[0] /= 2
		for i := range z.rows {
			for at := i*z.cols + u*p.each; at < i*z.cols+(u+1)*p.each; at++ {
				x := v.position(z.v[at])
				chebyshev(t, x)
				if series != nil {
					addScaled(series.gradient[u*n:][:n], g.v[at], t)
				}
				g.v[at] = float64(g.v[at] * dot(t, slopes))
				if beyond := math.Abs(x) - 1/margin; beyond > 0 {
					g.v[at] += float64(push * math.Copysign(beyond, x))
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
		if t.examples.domain != nil && l.kind != stepScores { // Its intervals rest on the weights.
			continue
		}
		for k, argument := range l.arguments {
			for at, p := range argument.parts {
				if w := s.weights[k][at]; w != nil {
					t.updateMatrix(p, argument.offset, w, s.offsets[k], l.spreads[k], rate)
				}
			}
			for r, spread := range l.spreads[k] {
				argument.offset[r] += float64(rate * spread * s.offsets[k].direction(r))
			}
		}
	}
}

// updateMatrix steps as if the matrix's inputs were centred, which takes far fewer steps for inputs
// that are all positive. Zero weights stay zero, because they save work on the node.
func (t *trainer) updateMatrix(
	p matrix, offset []float64, weights, offsets *adam, spreads []float64, rate float64,
) {
	means := t.means[p.atom]
	for r, spread := range spreads {
		addScaled(weights.gradient[r*p.cols:][:p.cols], -offsets.gradient[r], means)
		size := rate * spread / t.spreads[p.atom]
		for c, mean := range means {
			at := r*p.cols + c
			if step := float64(size * weights.direction(at)); p.weights[at] != 0 {
				p.weights[at] += step
				offset[r] -= float64(step * mean)
			}
		}
	}
}

// update steps in the basis of polynomials that are orthonormal on each unit's arguments.
func (p *polynomials) update(series *adam, sizes []float64, rate float64) {
	n := p.series.cols
	step := make([]float64, n)
	for u, factor := range p.factors {
		factor.solveTransposed(series.gradient[u*n:][:n])
		for k := range step {
			step[k] = series.direction(u*n + k)
		}
		factor.solve(step)
		addScaled(p.series.row(u), rate*most(sizes[u*p.each:][:p.each]), step)
	}
}
