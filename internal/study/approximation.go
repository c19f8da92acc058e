package study

import (
	"fmt"
	"math"
	"math/big"
)

// The limits within which an approximate fit stayed within one standard error of the pooled fit, in
// the simulations of docs/benchmarks. [approximation.problem] defines the quantities.
const (
	spreadLimit, excessLimit, shrinkageLimit = 0.4, 1.2, 1.2
	curvatureLimit, indicatorLimit           = 0.25, 1.5
	// separatedSE is the standard error above which an indicator of version 1 counts as separated.
	separatedSE = 1.75
	// diagnosticMax bounds a row's part in a product with the log odds, and in a diagnostic.
	diagnosticMax = 100
)

// diagnosticNames returns the names of the sums that follow the matrix of an approximate fit.
func diagnosticNames() []string { return []string{"weight", "spread", "curvature"} }

// approximation has the sums that show whether the sites' quadratics hold at the joint fit.
type approximation struct {
	// weight, spread and curvature are the sums of [Table.surrogateSums].
	weight, spread, curvature float64
	// distance is the weighted sum of squares by which the rows' log odds under the joint fit differ
	// from those under their sites' fits. spread is its expectation if the sites are alike.
	distance float64
	// shrinkage is the log likelihood, doubled, that the sites' priors have cost them.
	shrinkage float64
}

// measure sets the distance and the shrinkage. before is the matrix before any sweep, and
// coefficients has the joint fit by the indexes of that matrix.
func (p *approximation) measure(before matrix, coefficients []*big.Float) {
	response, odds := len(before)-2, len(before)-1
	withResponse, withOdds := newFloat(), newFloat()
	for k, b := range coefficients {
		withResponse = add(withResponse, mul(b, before[k][response]))
		withOdds = add(withOdds, mul(b, before[k][odds]))
	}
	own, gain := before[odds][odds], sub(withResponse, withOdds)
	p.distance = toFloat(add(sub(own, withOdds), gain))
	p.shrinkage = 2 * toFloat(sub(gain, sub(before[odds][response], own)))
}

// problem returns the reason for which an approximate fit must be withheld, or "". A quadratic errs
// with the square of the distance from its centre, and a standard error is the inverse root of the
// weight, so each sum of squares is divided by that root.
func (p *approximation) problem(s *Study, a Analysis, f *Fit, sites int) string {
	exact := s.adviseExact(a)
	root, others := math.Sqrt(p.weight), float64(max(1, sites-1))
	switch {
	case p.shrinkage > times(shrinkageLimit, root):
		return "the predictors nearly separate the outcomes, so one round cannot fit them; use fewer " +
			"predictors: " + exact
	case p.distance-p.spread > times(excessLimit, root) && !a.BySite:
		return `the sites' own fits differ too much for one round; if their rates of the outcome ` +
			`differ, use "by_site": true; ` + exact
	case p.distance-p.spread > times(excessLimit, root):
		return "the effects differ too much between the sites for one round; " + exact
	case p.curvature > times(curvatureLimit, others+1),
		p.spread > times(spreadLimit, root*(float64(len(f.Terms)+btoi(a.BySite))-0.5)):
		return "the sites have too few rows of each outcome, or too extreme values, for one round; " +
			"use fewer predictors or larger sites: " + exact
	}
	for _, t := range f.Terms {
		if t.Level != "" && times(t.SE, others) > indicatorLimit {
			return fmt.Sprintf("the sites have too few rows of each outcome to compare %q with %q in one "+
				"round; merge values: %s", t.Name, t.Reference, exact)
		}
	}
	return ""
}

// seemsSeparated returns an indicator about which a fit of version 1 has almost no information. Its
// sums have no counts that would show the separation.
func seemsSeparated(sol solution) (term, bool) {
	first := len(sol.values) - len(sol.terms)
	for i, t := range sol.terms {
		if t.level > 0 && sol.inverse[first+i] > separatedSE*separatedSE {
			return t, true
		}
	}
	return term{}, false
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}

// adviseExact says which change would make a logistic regression exact.
func (s *Study) adviseExact(a Analysis) string {
	if len(s.choices(a.On)) < len(a.On) {
		return fmt.Sprintf(`with only choices and cuts as predictors, in at most %d combinations, and `+
			`without "by_site", the fit is exact`, exactCellsMax)
	}

	combinations := 1.0
	for _, name := range a.On {
		combinations *= float64(len(s.values(name)))
	}
	if combinations <= exactCellsMax {
		return `without "by_site", the fit is exact`
	}
	return fmt.Sprintf(`the predictors' values have %.0f combinations, and with at most %d, and `+
		`without "by_site", the fit is exact`, combinations, exactCellsMax)
}
