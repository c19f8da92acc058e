package ensemble

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
)

// Rank makes the trees exact in the columns that have 64-bit thresholds.
//
// The lines of a recipe that serve trees compare 32-bit floats, but its formulas compute with 64
// bits. So the client counts how many of a column's thresholds lie below the number, and the trees
// compare that rank: the number is above threshold i, counted from 0, exactly if its rank is above
// i. A recipe holds far fewer than 2^24 thresholds, so a float32 represents every rank.
func (e *Ensemble) Rank(c *inputs.Client) {
	wide := make(map[int]bool)
	for q := range e.Branches {
		wide[q.Column] = wide[q.Column] || q.Exact != nil
	}

	for q := range e.Branches {
		if !wide[q.Column] {
			continue
		}
		for _, t := range q.Thresholds[len(q.Exact):] { // other trees of the model have 32 bits
			q.Exact = append(q.Exact, num.Widen(t))
		}
		c.Columns[q.Column].Cuts = append(c.Columns[q.Column].Cuts, q.Exact...)
	}

	for i := range c.Columns {
		if col := &c.Columns[i]; wide[i] {
			slices.Sort(col.Cuts)
			col.Cuts = slices.Compact(col.Cuts)
			e.Reaches[Feature{Column: i}] = false
		}
	}

	for q := range e.Branches {
		for k, t := range q.Exact {
			at, _ := slices.BinarySearch(c.Columns[q.Column].Cuts, t)
			q.Thresholds[k] = float32(at)
		}
	}
}

// Narrow records that a grid of 32-bit floats replaces the 64-bit thresholds.
func (e *Ensemble) Narrow() {
	for q := range e.Branches {
		e.narrowed[q.Column] = e.narrowed[q.Column] || q.Exact != nil
	}
}

// RoundingWarnings names the columns whose values are rounded together before trees test them.
func (e *Ensemble) RoundingWarnings(t *inputs.Table) []string {
	var names []string
	for i, col := range t.Client.Columns {
		read := []string{col.Name}
		if col.Formula != nil {
			read = t.Client.ReadBy(col.Formula)
		}
		for k, source := range t.Client.Columns {
			if e.narrowed[i] && source.Numeric() && slices.Contains(read, source.Name) &&
				!slices.Contains(names, source.Name) && mergesIn32Bits(t.Rows, k) {
				names = append(names, source.Name)
			}
		}
	}

	if names == nil {
		return nil
	}

	return []string{fmt.Sprintf("32-bit floats cannot tell neighbouring values apart in %s, so a row "+
		"can take another branch than in the trained model; subtract an offset before training, or "+
		"use Python's export without a grid, which keeps 64 bits behind scalers and imputers",
		show.List(names))}
}

// mergesIn32Bits reports whether a column has a fixed number of decimals, at most six, and values
// that are too large for a float32 to hold that many.
func mergesIn32Bits(rows [][]inputs.Cell, column int) bool {
	for unit := 1.0; unit <= 1e6; unit *= 10 {
		largest := 0.0
		fits := true
		for _, row := range rows {
			if v := row[column].Number; num.Finite(v) {
				largest, fits = max(largest, math.Abs(v)), fits && math.Round(v*unit)/unit == v
			}
		}

		if fits {
			v := float32(largest)
			return float64(num.After(v)-v)*unit > 1
		}
	}
	return false
}
