package study

import (
	"errors"
	"math"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// pooledStepsMax bounds the iterations of a pooled logistic fit, which diverges on separated rows.
const pooledStepsMax = 40

// Rehearse runs the study on tables in the clear. joint has the results that sites with these
// tables would get. pooled has the ordinary analysis of all rows that have each analysis's columns,
// including those that disclosure checks withhold. It is computed from the rows by QR
// decomposition, without the vector.
func (s *Study) Rehearse(tables []*Table) (joint, pooled *Results, err error) {
	if len(tables) == 0 {
		return nil, nil, errors.New("a rehearsal needs a table")
	}
	if s.Private() {
		return s.rehearsePrivate(tables)
	}

	sum := make(fr.Vector, s.Len())
	for _, t := range tables {
		v, err := t.Sums()
		if err != nil {
			return nil, nil, err
		}
		sum.Add(sum, v)
	}
	if joint, err = s.Solve(sum, len(tables)); err != nil {
		return nil, nil, err
	}
	pooled = &Results{
		Contributors: len(tables), Rows: joint.Rows, Incomplete: joint.Incomplete, Missing: joint.Missing,
	}
	for _, a := range s.Analyses {
		all, sites := tables[0].subset(nil), make([]*Table, len(tables))
		for k, t := range tables {
			sites[k] = t.with(t.having(a.columns()))
			all.extend(sites[k])
		}
		r := newResult(a)
		if int64(all.Rows) > pooled.Rows {
			r.Rows = int64(all.Rows)
		}
		if a.regression() {
			r.Fit = all.pooledFit(a, sites)
		} else {
			r.Cells = all.pooledCells(a)
		}
		pooled.Analyses = append(pooled.Analyses, r)
	}
	return joint, pooled, nil
}

func (t *Table) pooledCells(a Analysis) []Cell {
	cells := make([]Cell, t.study.cells(a.On))
	groups, outcome := make([][]float64, len(cells)), t.study.index(a.Outcome)
	for row, cell := range t.cellOf(a.On) {
		if cells[cell].Count++; a.Kind == Mean {
			groups[cell] = append(groups[cell], t.data[outcome][row])
		}
	}
	for i, x := range groups {
		if cells[i].Values = t.study.cellValues(a.On, i); x != nil {
			mean := centre(x)
			cells[i].setMean(mean, dot(x, x))
		}
	}
	return cells
}

// pooledFit fits t, which has the rows of the sites in their order.
func (t *Table) pooledFit(a Analysis, sites []*Table) *Fit {
	x, skipped := [][]float64{ones(t.Rows)}, 0
	if a.BySite {
		x, skipped = nil, len(sites)
		start := 0
		for _, site := range sites {
			indicator := make([]float64, t.Rows)
			start += copy(indicator[start:], ones(site.Rows))
			x = append(x, indicator)
		}
	}
	intercepts, d, terms := len(x), t.study.pooledDesign(a, sites), t.study.terms(a.columns())
	if d.terms == nil {
		return t.study.undetermined(a, terms[0])
	}
	for _, v := range d.terms {
		x = append(x, t.variable(v))
	}
	y := t.variable(terms[len(terms)-1])
	b := weightedBasis(x, ones(t.Rows))
	if len(b.q) < len(x) {
		return t.study.undetermined(a, d.terms[len(b.q)-intercepts])
	}
	sol := solution{design: d, rows: int64(t.Rows), sites: len(sites)}
	if a.Kind == Linear {
		coordinates := b.project(y)
		sol.values, sol.residual = b.solve(coordinates), dot(y, y)
		sol.total = sol.residual + dot(coordinates[intercepts:], coordinates[intercepts:])
	} else if sol.values, b = maximumLikelihood(x, y); b == nil {
		return &Fit{BySite: a.BySite, Problem: "the predictors separate the outcomes, so that the " +
			"ordinary fit is infinite"}
	}
	sol.values, sol.inverse = sol.values[skipped:], b.inverseDiagonal()[skipped:]
	return t.study.describe(a, sol)
}

// pooledDesign returns the terms that the sites' rows determine.
func (s *Study) pooledDesign(a Analysis, sites []*Table) *design {
	sum := newMatrix(len(s.terms(a.columns())) + 1)
	for _, site := range sites {
		m := site.crossProducts(a)
		if a.BySite {
			m.sweep(0)
		}
		for i := range m {
			for j := range m {
				sum[i][j] = add(sum[i][j], m[i][j])
			}
		}
	}
	return s.newDesign(a, sum)
}

// weightedBasis decomposes the columns with each row times its factor. It stops at the first column
// that depends on the earlier ones.
func weightedBasis(x [][]float64, factors []float64) *basis {
	b := new(basis)
	for _, column := range x {
		column = slices.Clone(column)
		for i, f := range factors {
			column[i] *= f
		}
		if !b.extend(column) {
			break
		}
	}
	return b
}

// maximumLikelihood fits a logistic regression by iteratively reweighted least squares. It returns
// the decomposition of the last step, or nil if the fit diverges.
func maximumLikelihood(x [][]float64, y []float64) ([]float64, *basis) {
	values, odds := make([]float64, len(x)), make([]float64, len(y))
	factors, residual := make([]float64, len(y)), make([]float64, len(y))
	for range pooledStepsMax {
		for i, o := range odds {
			factors[i] = math.Sqrt(variance(o))
			residual[i] = (y[i] - sigmoid(o)) / max(factors[i], math.SmallestNonzeroFloat64)
		}
		b := weightedBasis(x, factors)
		if len(b.q) < len(x) {
			break
		}
		step, change := b.solve(b.project(residual)), make([]float64, len(y))
		for k := range x {
			addScaled(change, step[k], x[k])
		}
		largest := max(slices.Max(change), -slices.Min(change))
		length := 1 / max(1, largest/stepMax)
		addScaled(values, length, step)
		addScaled(odds, length, change)
		if largest < stepMin {
			return values, b
		}
	}
	return nil, nil
}
