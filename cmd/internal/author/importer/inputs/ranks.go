package inputs

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// compared returns the number that trees compare with their thresholds.
func (c *Column) compared(v float64) float32 {
	if c.Cuts == nil || math.IsNaN(v) {
		return float32(v)
	}
	rank, _ := slices.BinarySearch(c.Cuts, v)
	return float32(rank)
}

// ComparedValue returns the name of [Column.compared] in a recipe.
func (c *Client) ComparedValue(column int) recipe.Value {
	if c.Columns[column].Cuts == nil {
		return c.Columns[column].Value()
	}
	return recipe.Computed("rank" + strconv.Itoa(column))
}

// rankLines returns the lines that compute the ranks. That of a missing number is missing.
func (c *Client) rankLines() (out []recipe.Line) {
	for i, col := range c.Columns {
		if col.Cuts == nil {
			continue
		}

		x := col.Name
		rank := c.ComparedValue(i)
		if col.Formula == nil {
			x = "n" + strconv.Itoa(i)
			out = append(out, &recipe.Read{Name: x, Of: col.Value()})
		}

		words := []string{x, string(recipe.OpMissing), x, "0"}
		for _, cut := range col.Cuts {
			words = append(words, show.Literal(cut), x, string(recipe.OpLess), string(recipe.OpAdd))
		}

		words = append(words, string(recipe.OpIf))
		if col.Banded { // Infinity marks a number that clients must refuse, so it gets no rank.
			isInfinite := []string{x, show.Literal(math.Inf(1)), string(recipe.OpEqual), x}
			words = slices.Concat(isInfinite, words, []string{string(recipe.OpIf)})
		}

		out = append(out, &recipe.Let{Name: rank.Key, Words: words})
		if col.Empty {
			out = append(out, &recipe.Optional{Of: rank})
		}
	}
	return out
}
