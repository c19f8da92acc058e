package study

import (
	"fmt"
	"math"
	"math/big"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

const (
	// intervalSitesMax is the most sites for which an unchecked approximation has intervals. With
	// more, the bias of one round makes them miss too often.
	intervalSitesMax = 5
	// roundingSlack exceeds the error of all sites' exact sums after rounding to fixed point.
	roundingSlack = 0x1p-100
	// floatSlack exceeds the error, for each row, of sums that sites compute in float64.
	floatSlack = 1e-10
	// rangeSlack is the factor by which rounding to 15 digits can carry a square beyond its range.
	rangeSlack = 1.001
)

// Solve turns the total of the vectors of so many contributors into results, which are the same on
// every machine. It returns [ErrImpossible] if no rows could have produced the total. A regression
// that the rows do not determine is not an error, but has a [Fit.Problem].
func (s *Study) Solve(sum fr.Vector, contributors int) (*Results, error) {
	if len(sum) != s.Len() || contributors < 1 || contributors > PeopleMax {
		return nil, fmt.Errorf("%w: %d numbers from %d contributors, but the study has %d numbers",
			ErrImpossible, len(sum), contributors, s.Len())
	}
	if s.Private() {
		return s.solvePrivate(sum, contributors)
	}

	r := &Results{Contributors: contributors, Rows: int64(contributors)}
	if !s.People() {
		rows, ok := count(sum[0], r.Rows*RowsMax)
		if !ok || rows < r.Rows {
			return nil, impossible("the number of rows", "it is negative, too small or too large")
		}
		r.Rows, sum = rows, sum[1:]
	}
	var err error
	if s.countsMissing() {
		if sum, err = s.readMissing(r, sum); err != nil {
			return nil, err
		}
	}
	sv := &solver{study: s, results: r, sites: contributors, margins: make(map[term]int64)}
	r.Analyses = make([]Result, len(s.Analyses))
	// The tables come first, because a regression of version 1 may use their counts.
	for _, regressions := range []bool{false, true} {
		rest := sum
		for i, a := range s.Analyses {
			own := rest[:s.size(a)]
			if rest = rest[len(own):]; a.regression() != regressions {
				continue
			}
			if r.Analyses[i], err = sv.solve(a, own); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}

// readMissing reads the counts of missing values into r, and returns the sums that follow.
func (s *Study) readMissing(r *Results, sum fr.Vector) (fr.Vector, error) {
	var ok bool
	var total int64
	r.Incomplete, ok = count(sum[0], int64(r.Contributors)*RowsMax)
	r.Missing = make(map[string]int64)
	for i, name := range s.names() {
		n, valid := count(sum[1+i], r.Incomplete)
		if ok, total = ok && valid, total+n; n > 0 {
			r.Missing[name] = n
		}
	}
	if !ok || total < r.Incomplete {
		return nil, impossible("the missing values", "their counts contradict each other")
	}
	return sum[1+len(s.Columns):], nil
}

func (sv *solver) solve(a Analysis, sum fr.Vector) (result Result, err error) {
	r := sv.results
	result, sv.rows = newResult(a), r.Rows
	if sv.study.countsMissing() {
		rows, ok := count(sum[0], r.Rows+r.Incomplete)
		if !ok || rows < r.Rows {
			return result, impossible(a, "it has too few or too many rows")
		}
		if sv.rows, sum = rows, sum[1:]; rows > r.Rows {
			result.Rows = rows
		}
	}
	if a.regression() {
		result.Fit, err = sv.fit(a, sum)
	} else {
		result.Cells, err = sv.cells(a, sum)
	}
	return result, err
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
	study   *Study
	results *Results
	// rows is the number of rows of the current analysis.
	rows  int64
	sites int
	// margins has the rows of each value of a choice, as the first analysis with it counted them.
	margins map[term]int64
}

// agrees records the rows of a value, and reports whether earlier analyses counted as many.
func (sv *solver) agrees(t term, rows int64) bool {
	if sv.rows != sv.results.Rows {
		return true // The analysis has incomplete rows, which others may lack.
	}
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
