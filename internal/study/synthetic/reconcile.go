package synthetic

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/study"
)

const (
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

// reconcile turns the noisy tables into distributions with common margins. Without those, the
// model's weights would drift apart without end.
func reconcile(s *study.Study, results *study.Results) *target {
	rows, sd := float64(max(results.Rows, 1)), results.Privacy.SD
	t := &target{noise: sd / rows}

	for _, declared := range s.Columns {
		m := s.Marginal(results, declared.Name)
		if m == nil {
			continue
		}

		c := Column{Name: declared.Name, Values: slices.Clone(declared.Values)}
		if m.HasMissing(sd) {
			c.Values = append(c.Values, study.Missing)
		}
		for level := range c.Values {
			c.Released = append(c.Released, max(m.Count(level), countMin))
		}
		normalise(c.Released)
		t.columns = append(t.columns, c)
	}

	for a, first := range t.columns {
		for b := a + 1; b < len(t.columns); b++ {
			second := t.columns[b]
			m := s.Marginal(results, first.Name, second.Name)
			if m != nil {
				stride := len(s.Column(second.Name).Values) + 1
				shares := shrink(m, stride, first.Released, second.Released, rows, m.Variance(sd))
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
func shrink(m *study.Marginal, stride int, first, second []float64, rows, variance float64) grid {
	g := newGrid(len(first), len(second))
	for i, row := range g {
		for k := range row {
			independent := rows * first[i] * second[k]
			trust := 1 / (1 + variance/(independent*independent))
			row[k] = max(independent+trust*(m.Count(i*stride+k)-independent), floorShare*independent)
		}
	}

	for range rakingRounds {
		g.scaleRows(first)
		g.scaleColumns(second)
	}
	return g
}
