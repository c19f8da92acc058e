package synthetic

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/study"
)

const (
	// missingErrors is the number of standard errors by which a column's missing values must exceed
	// zero. Otherwise noise alone would put empty cells into every column.
	missingErrors = 3
	// countMin is the count that replaces a smaller one in a margin.
	countMin = 0.5
	// floorShare is the least ratio of a pair's cell to its value for independent columns.
	floorShare = 0.01
	// rakingRounds is the number of times that a pair's rows and columns are scaled to their margins.
	rakingRounds = 30
)

// A target is a set of distributions that agree with each other.
type target struct {
	columns []Column
	pairs   []pair
	// noise is the standard deviation of a cell's share.
	noise float64
}

// A pair is the distribution of the columns a and b, with a row for each value of a.
type pair struct {
	a, b   int
	shares grid
}

// An estimate averages several noisy measurements of some counts, each weighted by its precision.
// The variance of a released cell is the unit.
type estimate struct {
	sums   []float64
	weight float64
}

// add adds the table that remains when the other columns of an analysis are summed out.
func (e *estimate) add(s *study.Study, a *study.Result, names ...string) {
	size := 1
	for _, name := range names {
		size *= len(s.Column(name).Values) + 1
	}
	if e.sums == nil {
		e.sums = make([]float64, size)
	}

	weight := float64(size) / float64(len(a.Cells))
	e.weight += weight
	for _, cell := range a.Cells {
		index := 0
		for _, name := range names {
			values := s.Column(name).Values
			level := slices.Index(values, cell.Values[slices.Index(a.Columns, name)])
			if level < 0 {
				level = len(values)
			}
			index = index*(len(values)+1) + level
		}
		e.sums[index] += weight * float64(cell.Count)
	}
}

// measure returns the estimate of the table of some columns, whose weight is 0 if no analysis has
// them all.
func measure(s *study.Study, results *study.Results, names ...string) *estimate {
	e := new(estimate)
	for i := range results.Analyses {
		a := &results.Analyses[i]
		lacks := func(name string) bool { return !slices.Contains(a.Columns, name) }
		if !slices.ContainsFunc(names, lacks) {
			e.add(s, a, names...)
		}
	}
	return e
}

func (e *estimate) count(index int) float64 { return e.sums[index] / e.weight }

// reconcile turns the noisy tables into distributions with common margins. Without those, the
// model's weights would drift apart without end.
func reconcile(s *study.Study, results *study.Results) *target {
	rows, variance := float64(max(results.Rows, 1)), results.Privacy.SD*results.Privacy.SD
	t := &target{noise: results.Privacy.SD / rows}

	for _, declared := range s.Columns {
		e := measure(s, results, declared.Name)
		if e.weight == 0 {
			continue
		}

		c := Column{Name: declared.Name, Values: slices.Clone(declared.Values)}
		missing := max(e.count(len(c.Values)), 0)
		if missing*missing > missingErrors*missingErrors*variance/e.weight {
			c.Values = append(c.Values, study.Missing)
		}
		for level := range c.Values {
			c.Released = append(c.Released, max(e.count(level), countMin))
		}
		normalise(c.Released)
		t.columns = append(t.columns, c)
	}

	for a, first := range t.columns {
		for b := a + 1; b < len(t.columns); b++ {
			second := t.columns[b]
			e := measure(s, results, first.Name, second.Name)
			if e.weight > 0 {
				stride := len(s.Column(second.Name).Values) + 1
				shares := shrink(e, stride, first.Released, second.Released, rows, variance/e.weight)
				t.pairs = append(t.pairs, pair{a, b, shares})
			}
		}
	}
	return t
}

// shrink returns the distribution of a pair with the given margins.
//
// Each cell moves from its count for independent columns towards the measured one, the further the
// larger that count is against the noise. Small cells, which are mostly noise, thus stay near
// independence. Iterative proportional fitting then restores the margins.
func shrink(e *estimate, stride int, first, second []float64, rows, variance float64) grid {
	g := newGrid(len(first), len(second))
	for i, row := range g {
		for k := range row {
			independent := rows * first[i] * second[k]
			trust := 1 / (1 + variance/(independent*independent))
			row[k] = max(independent+trust*(e.count(i*stride+k)-independent), floorShare*independent)
		}
	}

	for range rakingRounds {
		g.scaleRows(first)
		g.scaleColumns(second)
	}
	return g
}
