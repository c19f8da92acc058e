package inputs

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// EncodeLines returns the recipe's lines that encode a request as a vector of the given length.
func (c *Client) EncodeLines(length int) []recipe.Line {
	out := []recipe.Line{&recipe.Vector{Name: VectorName, Length: length}}
	out = slices.Concat(out, c.RequestLines(), c.FormulaLines(), c.rankLines())
	for i, s := range c.Slots {
		to := recipe.Place{Vector: VectorName, Slot: i}
		value := c.Columns[s.Column].Value()
		switch s.Kind {
		case SlotNumber:
			out = append(out, &recipe.Number{To: to, Shift: s.Shift, Of: value, Middle: s.Middle})
		case SlotEmpty:
			out = append(out, &recipe.Missing{To: to, Of: value})
		case SlotValue:
			out = oneOf(out, to, value.Field, s.Value)
		case SlotSquare:
			if c.Columns[s.Column].Text {
				continue // words have a line for all
			}
			from := recipe.Place{Vector: VectorName, Slot: s.Of}
			if last, ok := out[len(out)-1].(*recipe.Squares); ok && last.From.Slot+last.Count == s.Of {
				last.Count++
				continue
			}
			out = append(out, &recipe.Squares{To: to, Count: 1, From: from})

		case SlotTerm:
			if s.Of == 0 {
				out = append(out, c.WordsOf(s.Column).lines(value.Field, i)...)
			}

		case SlotStep:
			out = c.stepLines(out, i)
		}
	}

	return out
}

// RequestLines returns the lines that declare optional values and accepted categories, and
// those of the engineered columns.
func (c *Client) RequestLines() (out []recipe.Line) {
	marked := make(map[int]bool) // A line missing makes these optional.
	for _, s := range c.Slots {
		marked[s.Column] = marked[s.Column] || s.Kind == SlotEmpty
	}

	for i, col := range c.Columns {
		if col.Use == ColumnUnused {
			continue
		}
		switch {
		case col.Empty && (col.Values != nil || col.Absent != "") && col.alias == "":
			out = append(out, &recipe.Default{Of: col.Value(), Value: col.Absent})
		case col.Empty && !marked[i]:
			out = append(out, &recipe.Optional{Of: col.Value()})
		}
		switch {
		case col.open:
			out = append(out, &recipe.Other{Field: col.Name, Other: col.Values[0], Values: col.trained()})
		case col.Values != nil && col.long():
			out = append(out, &recipe.Known{Field: col.Name, Values: col.Values})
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
func (c *Client) stepLines(out []recipe.Line, at int) []recipe.Line {
	s := c.Slots[at]
	value := c.ComparedValue(s.Column)
	edge := s.Edge
	comparison := recipe.Above
	if s.Reached {
		edge = num.After(edge)
		comparison = recipe.AtLeast
	}

	if last, ok := out[len(out)-1].(*recipe.Steps); ok && last.Of == value {
		last.Edges = append(last.Edges, edge)
		return out
	}

	return append(out, &recipe.Steps{
		To: recipe.Place{Vector: VectorName, Slot: at}, Of: value, Comparison: comparison,
		Edges: []float32{edge},
	})
}

// RestBytes is the space reserved in a recipe for its infer and decode sections.
const RestBytes = 16 << 10

// RecipeBytes returns the size of lines in a recipe.
func RecipeBytes(lines []recipe.Line) (size int) {
	for _, l := range lines {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	return size
}

// Room returns the bytes that a recipe has left after the client's lines.
func (c *Client) Room() int {
	return recipe.BytesMax - RestBytes - RecipeBytes(c.EncodeLines(len(c.Slots)))
}

// Readable refuses a model whose terms and categories do not fit into a recipe.
func (c *Client) Readable() error {
	room := c.Room()
	if room >= 0 {
		return nil
	}

	p := spec.Problem{
		What: fmt.Sprintf("the client's part of the model is %s larger than the limit of %s",
			show.Bytes(int64(-room)), show.Bytes(recipe.BytesMax-RestBytes)),
		Try: "merge rare categories, for example with min_frequency of OneHotEncoder",
	}

	if c.Words != nil {
		p.Try = SmallerVocabulary
	}
	return p
}

// VectorName names the vector that a client encrypts.
const VectorName = "x"
