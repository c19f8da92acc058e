package study

import (
	"fmt"
	"math"
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// possible reports whether the matrix of a regression, in the vector's units, can come from rows.
func (sv *solver) possible(a Analysis, m matrix) bool {
	last, rows := len(sv.study.terms(a.columns())), fromInt(sv.rows)
	for i := range m {
		for j := i; j < len(m); j++ {
			bound := rangeSlack
			switch {
			case j > last:
				bound = diagnosticMax
			case a.Kind == Logistic && j < last:
				bound /= 4 // of p(1-p)
			case a.Kind == Logistic:
				bound *= 2.5 // twice that of p(1-p)·logit(p) + y - p, for by_site
			}
			if !within(m[i][j], mul(rows, fromFloat(bound))) {
				return false
			}
		}
	}
	if a.Kind == Logistic {
		return m.semidefinite(last, mul(rows, fromFloat(floatSlack)))
	}
	if a.BySite {
		return m.semidefinite(len(m), fromFloat(roundingSlack))
	}
	for i, t := range sv.study.terms(a.On) {
		n, _ := m[0][i+1].Int64()
		if t.level > 0 && (!m[0][i+1].IsInt() || m[i+1][i+1].Cmp(m[0][i+1]) != 0 || !sv.agrees(t, n)) {
			return false
		}
	}
	return m[0][0].Cmp(rows) == 0 && m.semidefinite(len(m), fromFloat(roundingSlack))
}

func (sv *solver) fit(a Analysis, sum fr.Vector) (f *Fit, err error) {
	s, o := sv.study, new(outcomes)
	if a.Kind == Logistic && s.Version == 1 {
		o = s.countedOutcomes(a, sv.results.Analyses)
	} else if a.Kind == Logistic {
		if o, sum, err = sv.readOutcomes(a, sum); err != nil {
			return nil, err
		}
	}
	if !s.exact(a) {
		if f, err = sv.fitMatrix(a, sum); err != nil {
			return nil, err
		}
	}
	if o.cells != nil {
		f = sv.exactFit(a, o)
	} else if _, text := s.separation(a, o); text != "" {
		f = &Fit{BySite: a.BySite, Problem: text + "; merge values, or fit only choices and cuts " +
			`without "by_site", which estimates the other terms`}
	}
	if s.Version > 1 {
		f.Events = o.all.events
	}
	return f, nil
}

// readApproximation reads the sums of [diagnosticNames], and returns those that follow.
func (sv *solver) readApproximation(a Analysis, sum fr.Vector) (*approximation, fr.Vector, error) {
	p := new(approximation)
	for _, to := range []*float64{&p.weight, &p.spread, &p.curvature} {
		if *to, sum = toFloat(decode(sum[0])), sum[1:]; *to < 0 || *to > diagnosticMax*float64(sv.rows) {
			return nil, nil, impossible(a, "a sum of weights is negative or too large")
		}
	}
	return p, sum, nil
}

// fitMatrix solves a linear or an approximate logistic regression.
func (sv *solver) fitMatrix(a Analysis, sum fr.Vector) (f *Fit, err error) {
	s, terms := sv.study, sv.study.terms(a.columns())
	var check *approximation
	if s.checked(a) {
		if check, sum, err = sv.readApproximation(a, sum); err != nil {
			return nil, err
		}
	}
	last := len(terms)
	m := newMatrix(last + 1 + btoi(check != nil))
	for i, e := range s.entries(a) {
		m.set(e[0], e[1], decode(sum[i]))
	}
	if !sv.possible(a, m) || !a.BySite && m[0][0].Sign() <= 0 {
		return nil, impossible(a, "the matrix is not one of cross products within the ranges")
	}
	for i, t := range terms {
		m.transform(i+1, s.unscaled(t))
	}
	d, before, total := s.newDesign(a, m), m.clone(), m[last][last]
	if !a.BySite {
		total = sub(total, mul(quo(m[0][last], m[0][0]), m[0][last]))
	}
	if problem := s.eliminate(a, d, m); problem != nil {
		return problem, nil
	}
	sol := d.solution(m, last)
	sol.rows, sol.sites = sv.rows, sv.sites
	sol.approximate, sol.checked = a.Kind == Logistic, check != nil
	if total.Cmp(s.floor(terms[last-1])) > 0 {
		sol.total = toFloat(total)
	}
	if m[last][last].Cmp(s.floor(terms[last-1])) > 0 {
		sol.residual = toFloat(m[last][last])
	}
	if f = s.describe(a, sol); !f.finite() {
		return nil, impossible(a, "a coefficient is infinite")
	}
	var problem string
	if check != nil {
		coefficients := slices.Repeat([]*big.Float{newFloat()}, last)
		for _, k := range d.indexes {
			coefficients[k] = m[k][last]
		}
		check.measure(before, coefficients)
		problem = check.problem(sv.study, a, f, sv.sites)
	} else if t, found := seemsSeparated(sol); found && sol.approximate {
		problem = fmt.Sprintf("%q seems to separate the outcomes, so its odds ratio has no finite "+
			"estimate", s.termName(t))
	}
	if problem != "" {
		return &Fit{BySite: a.BySite, Problem: problem}, nil
	}
	return f, nil
}

// solution is a solved regression in the columns' own units.
type solution struct {
	*design

	rows                 int64
	sites                int
	approximate, checked bool
	// values are the coefficients, and inverse is the diagonal of the inverse of their matrix.
	values, inverse []float64
	// residual and total are the sums of squares of a linear regression.
	residual, total float64
}

// describe names the coefficients of a solution, and adds their uncertainty.
func (s *Study) describe(a Analysis, sol solution) *Fit {
	f := &Fit{
		BySite: a.BySite, Approximate: sol.approximate, Checked: sol.checked, Omitted: sol.omitted,
	}
	intercepts := sol.sites
	if !a.BySite {
		f.Terms, intercepts = []Term{{Name: "intercept"}}, 1
	}
	for _, t := range sol.terms {
		c, described := s.Columns[t.column], Term{Name: s.termName(t)}
		if described.Column = c.Name; t.level > 0 {
			described.Level, described.Reference = c.Values[t.level], c.Values[sol.references[t.column]]
		}
		f.Terms = append(f.Terms, described)
	}
	scale, quantile, tail := 1.0, normalQuantile, normalTail
	intervals := !sol.approximate || sol.checked || sol.sites <= intervalSitesMax
	if a.Kind == Logistic {
		f.Event = s.Column(a.Outcome).Values[1]
	} else {
		if sol.total > 0 {
			f.R2 = 1 - sol.residual/sol.total
		}
		f.DF = max(0, sol.rows-int64(intercepts+len(sol.terms)))
		if intervals = f.DF > 0; intervals {
			f.Sigma = math.Sqrt(sol.residual / float64(f.DF))
			scale, quantile = f.Sigma, studentQuantile(f.DF)
			tail = func(t float64) float64 { return studentTail(t, f.DF) }
		}
	}
	for i := range f.Terms {
		t := &f.Terms[i]
		if t.Value = sol.values[i]; intervals {
			t.Estimate = around(t.Value, scale*math.Sqrt(sol.inverse[i]), quantile)
			t.P = new(tail(t.Value / max(t.SE, math.SmallestNonzeroFloat64)))
		}
		if a.Kind == Logistic {
			if t.OddsRatio = (&Estimate{Value: exp(t.Value)}); intervals {
				t.OddsRatio.Interval = &Interval{exp(t.Interval.Low), exp(t.Interval.High)}
			}
		}
	}
	return f
}

func (f *Fit) finite() bool {
	for _, t := range f.Terms {
		if !finite(t.Value) || t.Interval != nil && !finite(t.Interval.Low, t.Interval.High, *t.P) {
			return false
		}
	}
	return finite(f.Sigma, f.R2)
}
