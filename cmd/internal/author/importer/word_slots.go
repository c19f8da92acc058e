package importer

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// putTerms sets the elements of a row's vector that count terms.
func (c *client) putTerms(row []cell, vector []float64) {
	for _, w := range c.words {
		if w.hidden {
			row = slices.Clone(row)
			row[w.column].counts = w.plain(row[w.column].counts)
		}
	}
	for i, s := range c.slots {
		if s.kind == slotTerm {
			vector[i] = math.Ldexp(row[s.column].counts[s.of], -s.shift)
		}
	}
}

// termLines appends the recipe's lines for a slot that counts a term.
func (c *client) termLines(out []recipe.Line, at int) []recipe.Line {
	if s := c.slots[at]; s.of == 0 {
		out = append(out, c.wordsOf(s.column).lines(c.columns[s.column].name, at)...)
	}
	return out
}
