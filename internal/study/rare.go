package study

import (
	"math"
	"slices"
)

// RareMargin is the half-width of the 95 % interval of a share within a value, above which that
// value is too rare for the noise.
const RareMargin = 0.15

// A RareValue has too few rows for the noise, so its relations with other columns may be chance.
type RareValue struct {
	Column string `json:"column"`
	Value  string `json:"value"`
	// Rows estimates the rows with the value, and RowsNeeded is the least number that is not rare.
	Rows       int64 `json:"rows"`
	RowsNeeded int64 `json:"rows_needed"`
}

// rareValues returns the values that are too rare for noise with the standard deviation sd, if all
// counts are multiplied by scale. It uses only the counts and the study file, so for released
// counts it costs no privacy.
func (s *Study) rareValues(counts *Results, scale, sd float64) (rare []RareValue) {
	for _, c := range s.Columns {
		m := s.Marginal(counts, c.Name)
		if m == nil {
			continue
		}

		values := c.Values
		if m.HasMissing(sd / scale) {
			values = append(slices.Clone(values), Missing)
		}

		needed := rowsNeeded(counts, &c, sd)
		for level, value := range values {
			rows := int64(math.Round(max(scale*m.Count(level), 0)))
			if rows < needed {
				rare = append(rare, RareValue{c.Name, value, rows, needed})
			}
		}
	}
	return rare
}

// rowsNeeded returns the rows that a value of a column needs to meet [RareMargin].
//
// A table spreads the n rows of a value over k cells. If some of those cells have half of the rows,
// the noise gives their share a standard deviation of sd·√k/2n. k is the mean over the tables that
// cross the column with others, or 1 if none does.
func rowsNeeded(counts *Results, c *Column, sd float64) int64 {
	const deviations = 1.96

	cells, tables := 0, 0
	for _, a := range counts.Analyses {
		if len(a.Columns) > 1 && slices.Contains(a.Columns, c.Name) {
			cells += len(a.Cells) / (len(c.Values) + 1)
			tables++
		}
	}

	k := float64(max(cells, 1)) / float64(max(tables, 1))
	return int64(math.Ceil(deviations * sd * math.Sqrt(k) / (2 * RareMargin)))
}
