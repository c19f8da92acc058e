package importer

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// exporter is the producer of the files that Python's export writes. Their trees round a feature to
// 32 bits only if the trained model does.
const exporter = "cerberus_host"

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
			q.exact = append(q.exact, widen(t))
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

// compared returns the number that trees compare with their thresholds.
func (c *column) compared(v float64) float32 {
	if c.cuts == nil || math.IsNaN(v) {
		return float32(v)
	}
	rank, _ := slices.BinarySearch(c.cuts, v)
	return float32(rank)
}

// comparedValue returns the name of [column.compared] in a recipe.
func (c *client) comparedValue(column int) recipe.Value {
	if c.columns[column].cuts == nil {
		return c.columns[column].value()
	}
	return recipe.Computed("rank" + strconv.Itoa(column))
}

// rankLines returns the lines that compute the ranks. That of a missing number is missing.
func (c *client) rankLines() (out []recipe.Line) {
	for i, col := range c.columns {
		if col.cuts == nil {
			continue
		}
		x, rank := col.name, c.comparedValue(i)
		if col.formula == nil {
			x = "n" + strconv.Itoa(i)
			out = append(out, &recipe.Read{Name: x, Of: col.value()})
		}
		words := []string{x, string(recipe.OpMissing), x, "0"}
		for _, cut := range col.cuts {
			words = append(words, literal(cut), x, string(recipe.OpLess), string(recipe.OpAdd))
		}
		words = append(words, string(recipe.OpIf))
		if col.banded { // Infinity marks a number that clients must refuse, so it gets no rank.
			isInfinite := []string{x, literal(math.Inf(1)), string(recipe.OpEqual), x}
			words = slices.Concat(isInfinite, words, []string{string(recipe.OpIf)})
		}
		out = append(out, &recipe.Let{Name: rank.Key, Words: words})
		if col.empty {
			out = append(out, &recipe.Optional{Of: rank})
		}
	}
	return out
}

// narrow returns the float32 that stands for a 64-bit threshold in trees without ranks. Numbers of
// up to six digits are above the result, once they are rounded, exactly if they are above t.
func narrow(t float64) float32 {
	v := writable(float32(t))
	if shortest(v) > t {
		return writable(before(v))
	}
	return v
}

// widen returns the threshold t' for which x > t' if float32(x) > t.
func widen(t float32) float64 {
	middle := (float64(t) + float64(after(t))) / 2
	if float32(middle) > t {
		return math.Nextafter(middle, math.Inf(-1))
	}
	return middle
}

// shortest returns the number with the fewest digits that rounds to v.
func shortest(v float32) float64 {
	x, _ := strconv.ParseFloat(strconv.FormatFloat(float64(v), 'g', -1, 32), 64)
	return x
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
		list(names))}
}

// mergesIn32Bits reports whether a column has a fixed number of decimals, at most six, and values
// that are too large for a float32 to hold that many.
func mergesIn32Bits(rows [][]cell, column int) bool {
	for unit := 1.0; unit <= 1e6; unit *= 10 {
		largest, fits := 0.0, true
		for _, row := range rows {
			if v := row[column].number; finite(v) {
				largest, fits = max(largest, math.Abs(v)), fits && math.Round(v*unit)/unit == v
			}
		}
		if fits {
			v := float32(largest)
			return float64(after(v)-v)*unit > 1
		}
	}
	return false
}
