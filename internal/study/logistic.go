package study

import (
	"errors"
	"math"
	"slices"
)

const (
	// pull moves a site's outcomes towards 1/2, which keeps its own fit finite if they are separated.
	pull = 0.1
	// ridge determines the coefficients that a site's rows leave open.
	ridge = 1e-8
	// damping keeps Newton's system positive definite after rounding. It does not move the solution.
	damping = 1e-12
	// stepMax bounds the change of any row's log odds in one step, and stepMin ends the iteration.
	stepMax, stepMin = 8, 1e-9
	stepsMax         = 200
)

// errDiverged is returned if a site's own logistic fit does not converge.
var errDiverged = errors.New("the fit of this table does not converge: check it for extreme values")

func sigmoid(t float64) float64 { return 1 / (1 + math.Exp(-t)) }

// variance returns p(1-p) for the log odds t, without cancellation.
func variance(t float64) float64 {
	e := math.Exp(-math.Abs(t))
	return e / ((1 + e) * (1 + e))
}

func dot(x, y []float64) (sum float64) {
	y = y[:len(x)]
	for i := range x {
		sum += x[i] * y[i]
	}
	return sum
}

// addScaled adds a*x to y.
func addScaled(y []float64, a float64, x []float64) {
	x = x[:len(y)]
	for i := range y {
		y[i] += a * x[i]
	}
}

// centre subtracts the mean from x, and returns it. A constant becomes exactly 0.
func centre(x []float64) float64 {
	var sum float64
	for _, v := range x {
		sum += v - x[0]
	}
	mean := x[0] + sum/float64(len(x))
	for i := range x {
		x[i] -= mean
	}
	return mean
}

func ones(n int) []float64 { return slices.Repeat([]float64{1}, n) }

// fitted is a site's own logistic fit. Its predictors are centred at the site, so that a range far
// wider than the data costs no precision.
type fitted struct {
	// x has the intercept and the predictors, and maps converts the predictors to the vector's units.
	x    [][]float64
	maps []affine
	// y has each row's outcome, and odds its fitted log odds in version 1.
	y, odds []float64
}

// centred returns the variables of a logistic regression, without a fit.
func (t *Table) centred(a Analysis) (f fitted) {
	f.x, f.y = [][]float64{ones(t.Rows)}, t.variable(term{t.study.index(a.Outcome), 1})
	for _, v := range t.study.terms(a.On) {
		column, unit := t.variable(v), t.study.unscaled(v).scale
		mean, divisor := centre(column), toFloat(unit)
		for i := range column {
			column[i] /= divisor
		}
		toVector := t.study.scaled(v, affine{unit, fromFloat(mean)})
		f.x, f.maps = append(f.x, column), append(f.maps, toVector)
	}
	return f
}

func (t *Table) localFit(a Analysis) (f fitted, err error) {
	f = t.centred(a)
	intercept := []float64{1}
	for _, toVector := range f.maps {
		intercept = append(intercept, -toFloat(toVector.shift))
	}
	f.odds, err = shrunkFit(f.x, f.y, intercept)
	return f, err
}

// weights returns the centred predictors, and the weight of each row in the information.
func (t *Table) weights(a Analysis) (x [][]float64, weights []float64, err error) {
	if t.study.Version > 1 {
		f := t.centred(a)
		s, err := newSurrogate(f.x, f.y, t.study.terms(a.On))
		if err != nil {
			return nil, nil, err
		}
		return f.x, s.weights, nil
	}
	f, err := t.localFit(a)
	for _, o := range f.odds {
		weights = append(weights, variance(o))
	}
	return f.x, weights, err
}

// information returns the matrix of a logistic regression of version 1 in the vector's units: the
// information H at the site's own fit b, bordered by Hb + g.
func (t *Table) information(a Analysis) (matrix, error) {
	f, err := t.localFit(a)
	if err != nil {
		return nil, err
	}
	for i, o := range f.odds {
		f.y[i] += variance(o)*o - sigmoid(o)
	}
	m := bordered(f.x, f.odds, f.y)
	for i, toVector := range f.maps {
		m.transform(i+1, toVector)
	}
	return m, nil
}

// bordered returns the information at the log odds, with the product of x and r as a last column.
func bordered(x [][]float64, odds, r []float64) matrix {
	m, weights := newMatrix(len(x)+1), make([]float64, len(r))
	for row, o := range odds {
		weights[row] = variance(o)
	}
	for i, products := range weightedProducts(x, weights) {
		for j, v := range products {
			m.set(i, j, fromFloat(v))
		}
		m.set(i, len(x), fromFloat(dot(x[i], r)))
	}
	return m
}

// shrunkFit returns each row's log odds under the site's own fit, by Newton's method. The ridge
// applies in the vector's units, where the intercept is the product of the coefficients with
// intercept.
func shrunkFit(x [][]float64, y, intercept []float64) ([]float64, error) {
	rows, last := len(y), len(x)
	e := pull * float64(last) / float64(rows)
	b, step := make([]float64, last), make([]float64, last)
	odds, change, residual := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	for range stepsMax {
		for i, o := range odds {
			residual[i] = (y[i]+e/2)/(1+e) - sigmoid(o)
		}
		m := bordered(x, odds, residual)
		penalise(m, b, intercept)
		for k := range last {
			if m[k][k].Sign() <= 0 {
				return nil, errDiverged
			}
			m.sweep(k)
		}
		clear(change)
		for k := range step {
			step[k] = toFloat(m[k][last])
			addScaled(change, step[k], x[k])
		}
		largest := max(slices.Max(change), -slices.Min(change))
		if !finite(largest) {
			break
		}
		length := 1 / max(1, largest/stepMax)
		addScaled(b, length, step)
		addScaled(odds, length, change)
		if largest < stepMin {
			return odds, nil
		}
	}
	return nil, errDiverged
}

// penalise adds the ridge at the coefficients b to Newton's system.
func penalise(m matrix, b, intercept []float64) {
	last := len(b)
	for i := range last {
		m[i][i] = mul(m[i][i], fromFloat(1+damping))
		for j := range i + 1 {
			m.set(i, j, add(m[i][j], mul(fromFloat(ridge), mul(fromFloat(intercept[i]),
				fromFloat(intercept[j])))))
		}
		slope := intercept[i] * dot(intercept, b)
		if i > 0 {
			m[i][i], slope = add(m[i][i], fromFloat(ridge)), slope+b[i]
		}
		m.set(i, last, sub(m[i][last], fromFloat(ridge*slope)))
	}
}

func finite(values ...float64) bool {
	return !slices.ContainsFunc(values, func(v float64) bool {
		return math.IsNaN(v) || math.IsInf(v, 0)
	})
}
