package study

import (
	"math"
	"slices"
)

// In version 2 a site replaces each row's log likelihood by the quadratic that fits it best over
// the log odds that the joint fit may give the row. A Taylor expansion at the site's own fit would
// be exact at a point that the joint fit never has, and biased elsewhere.

const (
	// priorOdds is the prior variance of a row's log odds around their mean, priorIndicator that of an
	// indicator's coefficient, and priorIntercept that of the mean.
	priorOdds, priorIndicator, priorIntercept = 8, 9, 25
	// otherSites is the share of a site's posterior variance that the other sites' rows resolve.
	otherSites = 0.75
	// spreadMax bounds the standard deviation of a row's log odds, for the quadrature.
	spreadMax = 6
	// The quadrature has nodes at multiples of nodeStep standard deviations.
	nodeStep, nodesPerSide = 0.5, 8
	// Any expansion is valid and is checked, so the iteration need not be precise, or converge.
	surrogateStepMin, surrogateStepsMax = 1e-3, 50
)

// surrogate is a site's quadratic approximation of its log likelihood.
type surrogate struct {
	// odds and spreads have the mean and the standard deviation of each row's log odds.
	odds, spreads []float64
	// weights and residuals have the expected second and first derivative for each row.
	weights, residuals []float64
	// curvature is the variance of the first derivatives that the quadratics miss. Each row's part is
	// multiplied by the variance of its log odds, which makes the sum a squared number of standard
	// errors.
	curvature float64
}

// newSurrogate fits the centred predictors x by variational Newton steps. x[0] is the intercept.
func newSurrogate(x [][]float64, y []float64, terms []term) (*surrogate, error) {
	rows, size := len(y), len(x)
	s := &surrogate{
		odds: make([]float64, rows), spreads: make([]float64, rows),
		weights: make([]float64, rows), residuals: make([]float64, rows),
	}
	prior := priorPrecision(x, terms)
	b, row, change := make([]float64, size), make([]float64, size), make([]float64, rows)
	for range surrogateStepsMax {
		s.expect(y)
		factor, step := weightedProducts(x, s.weights), make([]float64, size)
		for i := range size {
			addScaled(factor[i], 1, prior[i])
			step[i] = dot(x[i], s.residuals) - dot(prior[i], b)
		}
		factor.decompose()
		factor.forward(step)
		factor.backward(step)
		var moved float64
		for r := range rows {
			for i := range row {
				row[i] = x[i][r]
			}
			change[r] = dot(row, step)
			factor.forward(row)
			spread := min(math.Sqrt(otherSites*dot(row, row)), spreadMax)
			moved, s.spreads[r] = max(moved, math.Abs(spread-s.spreads[r])), spread
		}
		largest := max(slices.Max(change), -slices.Min(change))
		if !finite(largest, moved) {
			return nil, errDiverged
		}
		length := 1 / max(1, 2*largest/stepMax)
		addScaled(b, length, step)
		addScaled(s.odds, length, change)
		if max(largest, moved) < surrogateStepMin {
			break
		}
	}
	s.expect(y)
	return s, nil
}

// priorPrecision returns Zellner's g-prior, which does not depend on the predictors' units, with
// additional terms for the intercept and the indicators.
func priorPrecision(x [][]float64, terms []term) dense {
	rows := len(x[0])
	p := weightedProducts(x, slices.Repeat([]float64{float64(len(terms)) / priorOdds / float64(rows)},
		rows))
	for i, t := range terms {
		p[0][i+1], p[i+1][0] = 0, 0
		switch diagonal := &p[i+1][i+1]; {
		case *diagonal == 0:
			*diagonal = 1 // The predictor is constant at this site.
		case t.level > 0:
			*diagonal += 1.0 / priorIndicator
		default:
			*diagonal *= 1 + ridge
		}
	}
	p[0][0] = 1.0 / priorIntercept
	return p
}

// expect sets the weights, the residuals and the curvature from the log odds and their spreads.
func (s *surrogate) expect(y []float64) {
	var nodes, masses, p [2*nodesPerSide + 1]float64
	var total float64
	for k := range nodes {
		nodes[k] = float64(k-nodesPerSide) * nodeStep
		masses[k] = math.Exp(-nodes[k] * nodes[k] / 2)
		total += masses[k]
	}
	s.curvature = 0
	for r, spread := range s.spreads {
		var mean, slope, missed float64
		for k, z := range nodes {
			p[k] = sigmoid(s.odds[r] + spread*z)
			mean, slope = mean+masses[k]/total*p[k], slope+masses[k]/total*p[k]*(1-p[k])
		}
		for k, z := range nodes {
			d := p[k] - mean - slope*spread*z
			missed += masses[k] / total * d * d
		}
		s.weights[r], s.residuals[r] = slope, y[r]-mean
		s.curvature += missed * spread * spread
	}
}

// dense is a symmetric positive definite matrix, or its Cholesky factor in the lower triangle.
type dense [][]float64

// weightedProducts returns the cross products of the columns x with a weight for each row.
func weightedProducts(x [][]float64, weights []float64) dense {
	m, weighted := make(dense, len(x)), make([]float64, len(weights))
	for i := range x {
		m[i] = make([]float64, len(x))
		for r, w := range weights {
			weighted[r] = w * x[i][r]
		}
		for j := range i + 1 {
			m[i][j] = dot(weighted, x[j])
			m[j][i] = m[i][j]
		}
	}
	return m
}

// decompose replaces m by its Cholesky factor L.
func (m dense) decompose() {
	for i := range m {
		for j := range i {
			m[i][j] = (m[i][j] - dot(m[i][:j], m[j])) / m[j][j]
		}
		m[i][i] = math.Sqrt(max(m[i][i]-dot(m[i][:i], m[i]), damping*m[i][i]))
	}
}

// forward replaces v by the solution of Lx = v.
func (m dense) forward(v []float64) {
	for i := range v {
		v[i] = (v[i] - dot(v[:i], m[i])) / m[i][i]
	}
}

// backward replaces v by the solution of L'x = v.
func (m dense) backward(v []float64) {
	for i := range slices.Backward(v) {
		v[i] /= m[i][i]
		addScaled(v[:i], -v[i], m[i])
	}
}

// surrogateSums returns the matrix of a logistic regression of version 2 in the vector's units,
// and the numbers of [diagnosticNames].
func (t *Table) surrogateSums(a Analysis) (matrix, []float64, error) {
	f := t.centred(a)
	s, err := newSurrogate(f.x, f.y, t.study.terms(a.On))
	if err != nil {
		return nil, nil, err
	}
	// The working response of a row is its log odds plus its residual divided by its weight.
	response, last := slices.Clone(s.residuals), len(f.x)
	var weight, spread, events float64
	for r, w := range s.weights {
		response[r] += w * s.odds[r]
		weight, spread, events = weight+w, spread+w*s.spreads[r]*s.spreads[r], events+f.y[r]
	}
	columns, m := slices.Concat(f.x, [][]float64{s.odds}), newMatrix(last+2)
	at := func(i int) int { return i + i/last } // The log odds follow the working response.
	for i, products := range weightedProducts(columns, s.weights) {
		for j, v := range products {
			m.set(at(i), at(j), fromFloat(v))
		}
		m.set(at(i), last, fromFloat(dot(columns[i], response)))
	}
	for i, toVector := range f.maps {
		m.transform(i+1, toVector)
	}
	// A site with a single outcome cannot locate a common intercept, whatever its spreads say.
	if !a.BySite && min(events, float64(t.Rows)-events) < groupMin {
		s.curvature += SitesMax
	}
	return m, []float64{weight, spread, s.curvature}, nil
}
