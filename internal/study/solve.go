package study

import (
	"fmt"
	"math"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

const (
	// intervalSitesMax is the most sites for which a logistic regression has intervals. With more,
	// the bias of one round makes them miss too often.
	intervalSitesMax = 5
	// roundingSlack exceeds the error of all sites' exact sums after rounding to fixed point.
	roundingSlack = 0x1p-100
	// floatSlack exceeds the error, for each row, of sums that sites compute in float64.
	floatSlack = 1e-10
	// rangeSlack is the factor by which rounding to 15 digits can carry a square beyond its range.
	rangeSlack = 1.001
	// A predictor is collinear if the earlier ones leave less than this share of its variance.
	collinearLinear, collinearLogistic = 1e-20, 1e-11
)

// Solve turns the total of the vectors of so many contributors into results, which are the same on
// every machine. It returns [ErrImpossible] if no rows could have produced the total. A regression
// that the rows do not determine is not an error, but has a [Fit.Problem].
func (s *Study) Solve(sum fr.Vector, contributors int) (*Results, error) {
	if len(sum) != s.Len() || contributors < 1 || contributors > PeopleMax {
		return nil, fmt.Errorf("%w: %d numbers from %d contributors, but the study has %d numbers",
			ErrImpossible, len(sum), contributors, s.Len())
	}
	r := &Results{Contributors: contributors, Rows: int64(contributors)}
	if !s.People() {
		rows, ok := count(sum[0], r.Rows*RowsMax)
		if !ok || rows < r.Rows {
			return nil, impossible("the number of rows", "it is negative, too small or too large")
		}
		r.Rows, sum = rows, sum[1:]
	}
	sv := &solver{study: s, rows: r.Rows, sites: contributors, margins: make(map[term]int64)}
	for _, a := range s.Analyses {
		result, size := newResult(a), s.size(a)
		var err error
		if a.regression() {
			result.Fit, err = sv.fit(a, sum[:size])
		} else {
			result.Cells, err = sv.cells(a, sum[:size])
		}
		if err != nil {
			return nil, err
		}
		r.Analyses, sum = append(r.Analyses, result), sum[size:]
	}
	return r, nil
}

func newResult(a Analysis) Result {
	return Result{Kind: a.Kind, Title: a.String(), Outcome: a.Outcome, Columns: a.On}
}

func impossible(where any, cause string) error {
	return fmt.Errorf("%w: %v: %s; a contributor has sent numbers that come from no table",
		ErrImpossible, where, cause)
}

// count returns an element as an integer, and whether it is at most limit.
func count(e fr.Element, limit int64) (int64, bool) {
	i := e.BigInt(new(big.Int))
	return i.Int64(), i.IsInt64() && i.Int64() <= limit
}

// solver solves the analyses of one total.
type solver struct {
	study *Study
	rows  int64
	sites int
	// margins has the rows of each value of a choice, as the first analysis with it counted them.
	margins map[term]int64
}

// agrees records the rows of a value, and reports whether earlier analyses counted as many.
func (sv *solver) agrees(t term, rows int64) bool {
	earlier, seen := sv.margins[t]
	sv.margins[t] = rows
	// A person's proof covers each table alone, so that one person could make two tables disagree.
	return !seen || earlier == rows || sv.study.People()
}

func (sv *solver) cells(a Analysis, sum fr.Vector) ([]Cell, error) {
	s := sv.study
	cells := make([]Cell, s.cells(a.On))
	stride, total := len(sum)/len(cells), int64(0)
	for i := range cells {
		rows, ok := count(sum[i*stride], sv.rows)
		if !ok {
			return nil, impossible(a, "a count is negative or exceeds the number of rows")
		}
		cells[i], total = Cell{Values: s.cellValues(a.On, i), Count: rows}, total+rows
		if a.Kind == Mean && !sv.mean(a, &cells[i], decode(sum[i*stride+1]), decode(sum[i*stride+2])) {
			return nil, impossible(a, "a mean is outside its range, or a variance is negative")
		}
	}
	if total != sv.rows {
		return nil, impossible(a, "the cells do not add up to the number of rows")
	}
	for i, name := range a.On {
		margins := make(map[string]int64)
		for _, c := range cells {
			margins[c.Values[i]] += c.Count
		}
		for level, value := range s.Column(name).Values {
			if !sv.agrees(term{s.index(name), level}, margins[value]) {
				return nil, impossible(a, "the counts of "+name+" differ between analyses")
			}
		}
	}
	return cells, nil
}

// mean completes a cell from its scaled sums, and reports whether they are possible.
func (sv *solver) mean(a Analysis, c *Cell, sum, squares *big.Float) bool {
	rows := fromInt(c.Count)
	m := matrix{{rows, sum}, {sum, squares}}
	if c.Count == 0 {
		return sum.Sign() == 0 && squares.Sign() == 0
	}
	if !within(squares, mul(rows, fromFloat(rangeSlack))) ||
		!m.semidefinite(len(m), fromFloat(roundingSlack)) {
		return false
	}
	m.sweep(0)
	own := sv.study.unscaled(term{column: sv.study.index(a.Outcome)})
	c.setMean(toFloat(add(mul(own.scale, m[0][1]), own.shift)),
		toFloat(mul(denoised(m[1][1]), mul(own.scale, own.scale))))
	return true
}

// denoised returns a sum of squares in the vector's units, or 0 if it is only a rounding error.
func denoised(squares *big.Float) *big.Float {
	if squares.Cmp(fromFloat(roundingSlack)) <= 0 {
		return newFloat()
	}
	return squares
}

// setMean sets the mean of a cell, given the sum of the squared deviations from it.
func (c *Cell) setMean(mean, squares float64) {
	c.Mean = &Estimate{Value: mean}
	if c.Count > 1 {
		c.SD = math.Sqrt(squares / float64(c.Count-1))
		*c.Mean = around(mean, c.SD/math.Sqrt(float64(c.Count)), studentQuantile(c.Count-1))
	}
}

// possible reports whether the matrix of a regression, in the vector's units, can come from rows.
func (sv *solver) possible(a Analysis, m matrix) bool {
	last, rows := len(m)-1, fromInt(sv.rows)
	for i := range m {
		for j := i; j <= last; j++ {
			bound := rangeSlack
			if a.Kind == Logistic && j < last {
				bound /= 4 // of p(1-p)
			} else if a.Kind == Logistic {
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

func (sv *solver) fit(a Analysis, sum fr.Vector) (*Fit, error) {
	s, terms := sv.study, sv.study.terms(a.columns())
	last := len(terms)
	m := newMatrix(last + 1)
	for i, e := range s.entries(a) {
		m.set(e[0], e[1], decode(sum[i]))
	}
	if !sv.possible(a, m) || !a.BySite && m[0][0].Sign() <= 0 {
		return nil, impossible(a, "the matrix is not one of cross products within the ranges")
	}
	// floors has the smallest sum of squares of each variable that is not a rounding error.
	floors, share := make([]*big.Float, len(m)), fromFloat(collinearLinear)
	if a.Kind == Logistic {
		share = fromFloat(collinearLogistic)
	}
	for i, t := range terms {
		own := s.unscaled(t)
		m.transform(i+1, own)
		floors[i+1] = mul(fromFloat(roundingSlack), mul(own.scale, own.scale))
	}
	first := 1
	if !a.BySite {
		first = 0
		m.sweep(0)
	}
	total := m[last][last]
	for k := 1; k < last; k++ {
		floors[k] = add(floors[k], mul(share, newFloat().Abs(m[k][k])))
	}
	for k := 1; k < last; k++ {
		if m[k][k].Cmp(floors[k]) <= 0 {
			return s.undetermined(a, terms[k-1]), nil
		}
		m.sweep(k)
	}
	sol := solution{rows: sv.rows, sites: sv.sites, approximate: a.Kind == Logistic}
	for k := first; k < last; k++ {
		sol.values = append(sol.values, toFloat(m[k][last]))
		sol.inverse = append(sol.inverse, -toFloat(m[k][k]))
	}
	if total.Cmp(floors[last]) > 0 {
		sol.total = toFloat(total)
	}
	if m[last][last].Cmp(floors[last]) > 0 {
		sol.residual = toFloat(m[last][last])
	}
	if f := s.describe(a, sol); f.finite() {
		return f, nil
	}
	return nil, impossible(a, "a coefficient is infinite")
}

func (s *Study) undetermined(a Analysis, t term) *Fit {
	cause := "is the same in all rows"
	if a.BySite {
		cause = "does not vary within any site"
	}
	return &Fit{BySite: a.BySite, Problem: fmt.Sprintf("%q %s, or follows from the predictors before "+
		"it; a new study needs other predictors or values", s.termName(t), cause)}
}

// solution is a solved regression in the columns' own units.
type solution struct {
	rows        int64
	sites       int
	approximate bool
	// values are the coefficients, and inverse is the diagonal of the inverse of their matrix.
	values, inverse []float64
	// residual and total are the sums of squares of a linear regression.
	residual, total float64
}

// describe names the coefficients of a solution, and adds their uncertainty.
func (s *Study) describe(a Analysis, sol solution) *Fit {
	f := &Fit{BySite: a.BySite, Approximate: sol.approximate}
	intercepts := sol.sites
	if !a.BySite {
		f.Terms, intercepts = []Term{{Name: "intercept"}}, 1
	}
	predictors := s.terms(a.On)
	for _, t := range predictors {
		c, described := s.Columns[t.column], Term{Name: s.termName(t)}
		if described.Column = c.Name; t.level > 0 {
			described.Level, described.Reference = c.Values[t.level], c.Values[0]
		}
		f.Terms = append(f.Terms, described)
	}
	scale, quantile, tail := 1.0, normalQuantile, normalTail
	intervals := !sol.approximate || sol.sites <= intervalSitesMax
	if a.Kind == Logistic {
		f.Event = s.Column(a.Outcome).Values[1]
	} else {
		if sol.total > 0 {
			f.R2 = 1 - sol.residual/sol.total
		}
		f.DF = max(0, sol.rows-int64(intercepts+len(predictors)))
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
