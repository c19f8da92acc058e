package study

import "slices"

// missingErrors is the number of standard errors by which a column's missing values must exceed
// zero. Otherwise noise alone would put some into every column.
const missingErrors = 3

// A Marginal estimates the table of some columns of a private study. It averages all released
// tables that have those columns, each weighted by its precision.
type Marginal struct {
	sums []float64
	// weight is the sum of the precisions. The variance of a released cell is the unit.
	weight float64
}

// Marginal returns the estimate for some columns, or nil if no analysis has them all.
func (s *Study) Marginal(results *Results, names ...string) *Marginal {
	m := new(Marginal)
	for i := range results.Analyses {
		a := &results.Analyses[i]
		lacks := func(name string) bool { return !slices.Contains(a.Columns, name) }
		if !slices.ContainsFunc(names, lacks) {
			m.add(s, a, names...)
		}
	}

	if m.weight == 0 {
		return nil
	}
	return m
}

// add adds the table that remains when the other columns of an analysis are summed out.
func (m *Marginal) add(s *Study, a *Result, names ...string) {
	size := 1
	for _, name := range names {
		size *= len(s.Column(name).Values) + 1
	}
	if m.sums == nil {
		m.sums = make([]float64, size)
	}

	weight := float64(size) / float64(len(a.Cells))
	m.weight += weight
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
		m.sums[index] += weight * float64(cell.Count)
	}
}

// Count returns the estimate of a cell. The last column varies fastest, and [Missing] is the last
// value of each.
func (m *Marginal) Count(index int) float64 { return m.sums[index] / m.weight }

// Variance returns the variance of each count, if the noise of a released cell has the standard
// deviation sd.
func (m *Marginal) Variance(sd float64) float64 { return sd * sd / m.weight }

// HasMissing reports whether a single column has more missing values than the noise explains.
func (m *Marginal) HasMissing(sd float64) bool {
	missing := max(m.Count(len(m.sums)-1), 0)
	return missing*missing > missingErrors*missingErrors*m.Variance(sd)
}
