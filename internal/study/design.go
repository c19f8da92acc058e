package study

import (
	"fmt"
	"math/big"
	"slices"
)

// A predictor is collinear if the earlier ones leave less than this share of its variance.
const collinearLinear, collinearLogistic = 1e-20, 1e-11

// design has the terms of a regression that its rows determine.
type design struct {
	// terms are the predictors, and indexes the positions of the coefficients in the regression's
	// matrix, beginning with the intercept if there is one.
	terms   []term
	indexes []int
	// references has the value that each choice is compared with, if that is not its first.
	references map[int]int
	// omitted names the values without rows.
	omitted []string
}

func collinearShare(a Analysis) *big.Float {
	if a.Kind == Logistic {
		return fromFloat(collinearLogistic)
	}
	return fromFloat(collinearLinear)
}

// newDesign finds the values without rows in the matrix m, of which no variable has been swept.
func (s *Study) newDesign(a Analysis, m matrix) *design {
	d, terms := &design{references: make(map[int]int)}, s.terms(a.On)
	if !a.BySite {
		d.indexes = []int{0}
	}
	for _, name := range a.On {
		column := s.index(name)
		var present []int
		for i, t := range terms {
			switch {
			case t.column != column:
			case t.level > 0 && within(m[i+1][i+1], fromFloat(roundingSlack)):
				d.omitted = append(d.omitted, s.termName(t))
			default:
				present = append(present, i+1)
			}
		}
		if s.Columns[column].Values != nil && present != nil && constantSum(a, m, present) {
			d.omitted = append(d.omitted, s.valueName(term{column: column}))
			d.references[column], present = terms[present[0]-1].level, present[1:]
		}
		for _, k := range present {
			d.terms, d.indexes = append(d.terms, terms[k-1]), append(d.indexes, k)
		}
	}
	return d
}

// constantSum reports whether the sum of some indicators is constant: no row has the first value.
func constantSum(a Analysis, m matrix, indicators []int) bool {
	sum, squares, size := newFloat(), newFloat(), newFloat()
	for _, i := range indicators {
		sum, size = add(sum, m[0][i]), add(size, m[i][i])
		for _, j := range indicators {
			squares = add(squares, m[i][j])
		}
	}
	if !a.BySite {
		squares = sub(squares, quo(mul(sum, sum), m[0][0]))
	}
	return within(squares, add(fromFloat(roundingSlack), mul(collinearShare(a), size)))
}

// floor returns the smallest sum of squares of a term, in its own units, that is not a rounding
// error.
func (s *Study) floor(t term) *big.Float {
	scale := s.unscaled(t).scale
	return mul(fromFloat(roundingSlack), mul(scale, scale))
}

// eliminate sweeps the design's variables out of m. It returns a fit with a problem if the rows do
// not determine one of them.
func (s *Study) eliminate(a Analysis, d *design, m matrix) *Fit {
	if d.terms == nil {
		return s.undetermined(a, s.terms(a.On)[0])
	}
	if !a.BySite {
		m.sweep(0)
	}
	indexes, floors := d.indexes[len(d.indexes)-len(d.terms):], make([]*big.Float, len(d.terms))
	for i, k := range indexes {
		floors[i] = add(s.floor(d.terms[i]), mul(collinearShare(a), newFloat().Abs(m[k][k])))
	}
	for i, k := range indexes {
		if m[k][k].Cmp(floors[i]) <= 0 {
			return s.undetermined(a, d.terms[i])
		}
		m.sweep(k)
	}
	return nil
}

// sweep sweeps the design's variables out of m, and reports whether m is positive definite.
func (d *design) sweep(m matrix) bool {
	return !slices.ContainsFunc(d.indexes, func(k int) bool {
		if m[k][k].Sign() <= 0 {
			return true
		}
		m.sweep(k)
		return false
	})
}

// solution reads the coefficients for the variable with the index outcome from the swept matrix m.
func (d *design) solution(m matrix, outcome int) solution {
	sol := solution{design: d}
	for _, k := range d.indexes {
		sol.values = append(sol.values, toFloat(m[k][outcome]))
		sol.inverse = append(sol.inverse, -toFloat(m[k][k]))
	}
	return sol
}

func (s *Study) undetermined(a Analysis, t term) *Fit {
	cause := "is the same in all rows"
	if a.BySite {
		cause = "does not vary within any site"
	}
	return &Fit{BySite: a.BySite, Problem: fmt.Sprintf("%q %s, or follows from the predictors before "+
		"it; a new study needs other predictors or values", s.termName(t), cause)}
}
