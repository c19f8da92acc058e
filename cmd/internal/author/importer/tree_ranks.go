package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
)

// rank makes the trees exact in the columns that have 64-bit thresholds.
//
// The lines of a recipe that serve trees compare 32-bit floats, but its formulas compute with 64
// bits. So the client counts how many of a column's thresholds lie below the number, and the trees
// compare that rank: the number is above threshold i, counted from 0, exactly if its rank is above
// i. A recipe holds far fewer than 2^24 thresholds, so a float32 represents every rank.
func (e *ensemble) rank(c *client) {
	wide := make(map[int]bool)
	for q := range e.branches {
		wide[q.column] = wide[q.column] || q.exact != nil
	}
	for q := range e.branches {
		if !wide[q.column] {
			continue
		}
		for _, t := range q.thresholds[len(q.exact):] { // other trees of the model have 32 bits
			q.exact = append(q.exact, num.Widen(t))
		}
		c.columns[q.column].cuts = append(c.columns[q.column].cuts, q.exact...)
	}
	for i := range c.columns {
		if col := &c.columns[i]; wide[i] {
			slices.Sort(col.cuts)
			col.cuts, e.reaches[feature{column: i}] = slices.Compact(col.cuts), false
		}
	}
	for q := range e.branches {
		for k, t := range q.exact {
			at, _ := slices.BinarySearch(c.columns[q.column].cuts, t)
			q.thresholds[k] = float32(at)
		}
	}
}

// narrow records that a grid of 32-bit floats replaces the 64-bit thresholds.
func (e *ensemble) narrow() {
	for q := range e.branches {
		e.narrowed[q.column] = e.narrowed[q.column] || q.exact != nil
	}
}

// roundingWarnings names the columns whose values are rounded together before trees test them.
func (e *ensemble) roundingWarnings(t *table) []string {
	var names []string
	for i, col := range t.client.columns {
		read := []string{col.name}
		if col.formula != nil {
			read = t.client.readBy(col.formula)
		}
		for k, source := range t.client.columns {
			if e.narrowed[i] && source.numeric() && slices.Contains(read, source.name) &&
				!slices.Contains(names, source.name) && mergesIn32Bits(t.rows, k) {
				names = append(names, source.name)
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
func mergesIn32Bits(rows [][]cell, column int) bool {
	for unit := 1.0; unit <= 1e6; unit *= 10 {
		largest, fits := 0.0, true
		for _, row := range rows {
			if v := row[column].number; num.Finite(v) {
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
