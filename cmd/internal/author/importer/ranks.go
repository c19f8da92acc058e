package importer

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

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
			words = append(words, show.Literal(cut), x, string(recipe.OpLess), string(recipe.OpAdd))
		}
		words = append(words, string(recipe.OpIf))
		if col.banded { // Infinity marks a number that clients must refuse, so it gets no rank.
			isInfinite := []string{x, show.Literal(math.Inf(1)), string(recipe.OpEqual), x}
			words = slices.Concat(isInfinite, words, []string{string(recipe.OpIf)})
		}
		out = append(out, &recipe.Let{Name: rank.Key, Words: words})
		if col.empty {
			out = append(out, &recipe.Optional{Of: rank})
		}
	}
	return out
}
