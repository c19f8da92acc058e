package importer

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// lines returns the recipe's lines that encode a request as a vector of the given length.
func (c *client) lines(length int) []recipe.Line {
	out := []recipe.Line{&recipe.Vector{Name: inputVector, Length: length}}
	out = slices.Concat(out, c.requestLines(), c.formulaLines(), c.rankLines())
	for i, s := range c.slots {
		to := recipe.Place{Vector: inputVector, Slot: i}
		value := c.columns[s.column].value()
		switch s.kind {
		case slotNumber:
			out = append(out, &recipe.Number{To: to, Shift: s.shift, Of: value, Middle: s.middle})
		case slotEmpty:
			out = append(out, &recipe.Missing{To: to, Of: value})
		case slotValue:
			out = oneOf(out, to, value.Field, s.value)
		case slotSquare:
			if c.columns[s.column].text {
				continue // words have a line for all
			}
			from := recipe.Place{Vector: inputVector, Slot: s.of}
			if last, ok := out[len(out)-1].(*recipe.Squares); ok && last.From.Slot+last.Count == s.of {
				last.Count++
				continue
			}
			out = append(out, &recipe.Squares{To: to, Count: 1, From: from})
		case slotTerm:
			if s.of == 0 {
				out = append(out, c.wordsOf(s.column).lines(value.Field, i)...)
			}
		case slotStep:
			out = c.stepLines(out, i)
		}
	}
	return out
}

// requestLines returns the lines that declare optional values and accepted categories, and
// those of the engineered columns.
func (c *client) requestLines() (out []recipe.Line) {
	marked := make(map[int]bool) // A line missing makes these optional.
	for _, s := range c.slots {
		marked[s.column] = marked[s.column] || s.kind == slotEmpty
	}
	for i, col := range c.columns {
		if col.use == columnUnused {
			continue
		}
		switch {
		case col.empty && (col.values != nil || col.absent != "") && col.alias == "":
			out = append(out, &recipe.Default{Of: col.value(), Value: col.absent})
		case col.empty && !marked[i]:
			out = append(out, &recipe.Optional{Of: col.value()})
		}
		switch {
		case col.open:
			out = append(out, &recipe.Other{Field: col.name, Other: col.values[0], Values: col.trained()})
		case col.values != nil && col.long():
			out = append(out, &recipe.Known{Field: col.name, Values: col.values})
		}
	}
	return append(out, c.engineeredLines()...)
}

// oneOf adds a category to the line for those of a field.
func oneOf(out []recipe.Line, to recipe.Place, field, value string) []recipe.Line {
	last, ok := out[len(out)-1].(*recipe.One)
	if ok && last.Field == field && last.To.Slot+len(last.Values) == to.Slot {
		last.Values = append(last.Values, value)
		return out
	}
	return append(out, &recipe.One{To: to, Field: field, Values: []string{value}})
}

// stepLines adds a slot that compares a number with a threshold to the recipe's lines.
func (c *client) stepLines(out []recipe.Line, at int) []recipe.Line {
	s := c.slots[at]
	value, edge, comparison := c.comparedValue(s.column), s.edge, recipe.Above
	if s.reached {
		edge, comparison = num.After(edge), recipe.AtLeast
	}
	if last, ok := out[len(out)-1].(*recipe.Steps); ok && last.Of == value {
		last.Edges = append(last.Edges, edge)
		return out
	}
	return append(out, &recipe.Steps{
		To: recipe.Place{Vector: inputVector, Slot: at}, Of: value, Comparison: comparison,
		Edges: []float32{edge},
	})
}

// restBytes is the space reserved in a recipe for its infer and decode sections.
const restBytes = 16 << 10

// recipeBytes returns the size of lines in a recipe.
func recipeBytes(lines []recipe.Line) (size int) {
	for _, l := range lines {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	return size
}

// room returns the bytes that a recipe has left after the client's lines.
func (c *client) room() int {
	return recipe.BytesMax - restBytes - recipeBytes(c.lines(len(c.slots)))
}

// readable refuses a model whose terms and categories do not fit into a recipe.
func (c *client) readable() error {
	room := c.room()
	if room >= 0 {
		return nil
	}
	p := spec.Problem{
		What: fmt.Sprintf("the client's part of the model is %s larger than the limit of %s",
			show.Bytes(int64(-room)), show.Bytes(recipe.BytesMax-restBytes)),
		Try: "merge rare categories, for example with min_frequency of OneHotEncoder",
	}
	if c.words != nil {
		p.Try = smallerVocabulary
	}
	return p
}

// inputVector names the vector that a client encrypts.
const inputVector = "x"
