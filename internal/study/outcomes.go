package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

const (
	// exactCellsMax bounds the combinations of the predictors of an exact logistic regression.
	exactCellsMax = 256
	// exactStepsMax bounds Newton's steps. A finite fit of counts takes about ten.
	exactStepsMax = 60
)

// tally counts rows, and those among them with the event.
type tally struct{ rows, events int64 }

func (t tally) separated() bool { return t.rows > 0 && (t.events == 0 || t.events == t.rows) }

// outcomes has the counts that are known about a logistic regression.
type outcomes struct {
	all tally
	// values has a tally for each value of a choice, including the first.
	values map[term]tally
	// cells has the rows of each combination of the predictors. It is nil if the fit is not exact.
	cells []int64
}

// fitsCounts reports whether counts determine a logistic regression.
func (s *Study) fitsCounts(a Analysis) bool {
	cells := 1
	for _, name := range a.On {
		if cells *= len(s.Column(name).Values); cells > exactCellsMax {
			return false
		}
	}
	return a.Kind == Logistic && !a.BySite && cells > 0
}

// exact reports whether a logistic regression contributes counts in place of a matrix.
func (s *Study) exact(a Analysis) bool { return s.Version > 1 && s.fitsCounts(a) }

// indicators returns the terms of the predictors that are choices.
func (s *Study) indicators(a Analysis) []term {
	return slices.DeleteFunc(s.terms(a.On), func(t term) bool { return t.level == 0 })
}

// appendOutcomes appends the events, the rows and events of each indicator, and for an exact fit
// the rows of each combination of the predictors.
func (t *Table) appendOutcomes(v fr.Vector, a Analysis) fr.Vector {
	v = appendCounts(v, t.counts([]string{a.Outcome})[1])
	for _, name := range a.On {
		if t.study.Column(name).Values == nil {
			continue
		}
		for pair := range slices.Chunk(t.counts([]string{name, a.Outcome})[2:], 2) {
			v = appendCounts(v, pair[0]+pair[1], pair[1])
		}
	}
	if t.study.exact(a) {
		v = appendCounts(v, t.counts(a.On)...)
	}
	return v
}

// readOutcomes reads the sums of [Table.appendOutcomes], and returns those that follow.
func (sv *solver) readOutcomes(a Analysis, sum fr.Vector) (*outcomes, fr.Vector, error) {
	s, valid := sv.study, true
	next := func() int64 {
		n, ok := count(sum[0], sv.rows)
		sum, valid = sum[1:], valid && ok
		return n
	}
	o := &outcomes{all: tally{sv.rows, next()}, values: make(map[term]tally)}
	for _, t := range s.indicators(a) {
		first := term{column: t.column}
		if t.level == 1 {
			o.values[first] = o.all
		}
		own, rest := tally{next(), next()}, o.values[first]
		o.values[t], o.values[first] = own, tally{rest.rows - own.rows, rest.events - own.events}
	}
	margins := make(map[term]int64)
	for cell := 0; s.exact(a) && cell < s.cells(a.On); cell++ {
		o.cells = append(o.cells, next())
		for _, t := range s.cellTerms(a.On, cell) {
			margins[t] += o.cells[cell]
		}
	}
	for t, c := range o.values {
		valid = sv.agrees(t, c.rows) && valid && 0 <= c.events && c.events <= c.rows &&
			(o.cells == nil || margins[t] == c.rows)
	}
	if !valid {
		return nil, nil, impossible(a, "the counts of rows and events contradict each other")
	}
	return o, sum, nil
}

// countedOutcomes collects the counts about a regression of version 1 from the study's tables.
func (s *Study) countedOutcomes(a Analysis, results []Result) *outcomes {
	o := &outcomes{values: make(map[term]tally)}
	for _, r := range results {
		outcome := slices.Index(r.Columns, a.Outcome)
		if r.Cells == nil || outcome < 0 {
			continue
		}
		own := outcomes{values: make(map[term]tally)}
		lacks := func(name string) bool { return !slices.Contains(r.Columns, name) }
		if s.fitsCounts(a) && !slices.ContainsFunc(a.On, lacks) {
			own.cells = make([]int64, s.cells(a.On))
			o.cells = own.cells
		}
		for i, c := range r.Cells {
			levels, cell := s.cellTerms(r.Columns, i), 0
			events := c.Count * int64(levels[outcome].level)
			own.all = tally{own.all.rows + c.Count, own.all.events + events}
			for _, name := range slices.DeleteFunc(slices.Clone(a.On), lacks) {
				t := levels[slices.Index(r.Columns, name)]
				own.values[t] = tally{own.values[t].rows + c.Count, own.values[t].events + events}
				o.values[t], cell = own.values[t], cell*len(s.Columns[t.column].Values)+t.level
			}
			if own.cells != nil {
				own.cells[cell] += c.Count
			}
		}
		o.all = own.all
	}
	return o
}

// separation returns the first value whose rows all have one outcome, and describes it.
func (s *Study) separation(a Analysis, o *outcomes) (t term, text string) {
	outcome := func(c tally) string {
		return s.valueName(term{s.index(a.Outcome), btoi(c.events > 0)})
	}
	if o.all.separated() {
		return term{column: -1}, fmt.Sprintf("all %d rows have %q", o.all.rows, outcome(o.all))
	}
	for _, name := range a.On {
		for level := range s.Column(name).Values {
			if t := (term{s.index(name), level}); o.values[t].separated() {
				return t, fmt.Sprintf("%q separates the outcomes: all %d rows with it have %q, so its odds "+
					"ratio has no finite estimate", s.valueName(t), o.values[t].rows, outcome(o.values[t]))
			}
		}
	}
	return term{}, ""
}

// remove takes the rows with a separated value out of the counts. They have no influence on the
// other coefficients.
func (o *outcomes) remove(s *Study, a Analysis, value term) {
	event := int64(btoi(o.values[value].events > 0))
	for cell, rows := range o.cells {
		levels := s.cellTerms(a.On, cell)
		if !slices.Contains(levels, value) {
			continue
		}
		o.cells[cell], o.all = 0, tally{o.all.rows - rows, o.all.events - event*rows}
		for _, t := range levels {
			o.values[t] = tally{o.values[t].rows - rows, o.values[t].events - event*rows}
		}
	}
}

// exactFit returns the maximum likelihood fit of counts.
func (sv *solver) exactFit(a Analysis, o *outcomes) *Fit {
	s := sv.study
	var separated, names []string
	for {
		value, text := s.separation(a, o)
		if text == "" {
			break
		}
		if separated = append(separated, text); value.column < 0 {
			return &Fit{Problem: separated[0]}
		}
		o.remove(s, a, value)
		names = append(names, s.valueName(value))
	}
	f := sv.newton(a, o)
	if f.Problem != "" && separated != nil {
		return &Fit{Problem: strings.Join(separated, "; ")}
	}
	f.Omitted = slices.DeleteFunc(f.Omitted, func(n string) bool { return slices.Contains(names, n) })
	if separated != nil {
		f.Separated, f.Rows = separated, o.all.rows
	}
	return f
}

// newton maximises the likelihood of counts. Its results are the same on every machine.
func (sv *solver) newton(a Analysis, o *outcomes) *Fit {
	s, terms := sv.study, sv.study.terms(a.On)
	last, b := len(terms)+1, make([]float64, len(terms)+1)
	// used has the indexes of the intercept and of the indicators that are 1 in each cell.
	used := make([][]int, len(o.cells))
	for cell := range used {
		for _, t := range append(s.cellTerms(a.On, cell), term{}) {
			if k := slices.Index(terms, t) + 1; !slices.Contains(used[cell], k) {
				used[cell] = append(used[cell], k)
			}
		}
	}
	var d *design
	for range exactStepsMax {
		m := newMatrix(last + 1)
		m.set(0, last, fromInt(o.all.events))
		for k, t := range terms {
			m.set(k+1, last, fromInt(o.values[t].events))
		}
		for cell, rows := range o.cells {
			addCell(m, used[cell], b, rows)
		}
		if d == nil {
			d = s.newDesign(a, m)
			if problem := s.eliminate(a, d, m); problem != nil {
				return problem
			}
		} else if !d.sweep(m) {
			break
		}
		sol, largest := d.solution(m, last), 0.0
		for _, step := range sol.values {
			largest = max(largest, math.Abs(step))
		}
		for i, k := range d.indexes {
			b[k] += sol.values[i] / max(1, largest)
			sol.values[i] = b[k]
		}
		if sol.rows = o.all.rows; largest < stepMin {
			return s.describe(a, sol)
		}
	}
	return &Fit{Problem: "a combination of the predictors separates the outcomes, so the odds " +
		"ratios have no finite estimate; use fewer predictors, or merge values"}
}

// addCell adds the information and subtracts the expected events of the rows in one cell.
func addCell(m matrix, used []int, b []float64, rows int64) {
	var odds float64
	for _, k := range used {
		odds += b[k]
	}
	e, last := fromFloat(exp(odds)), len(m)-1
	expected := quo(mul(fromInt(rows), e), add(fromInt(1), e))
	weight := quo(expected, add(fromInt(1), e))
	for n, i := range used {
		m.set(i, last, sub(m[i][last], expected))
		for _, j := range used[:n+1] {
			m.set(i, j, add(m[i][j], weight))
		}
	}
}
