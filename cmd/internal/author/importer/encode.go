package importer

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// restBytes is what a recipe needs for the node's lines and for those behind them.
const restBytes = 16 << 10

// readable refuses a model whose trees, words and categories are more than clients read.
func (c *client) readable() error {
	size := 0
	for _, l := range c.lines(len(c.slots)) {
		size += len(recipe.AppendLine(nil, l)) + 1
	}
	if size <= recipe.BytesMax-restBytes {
		return nil
	}
	p := Problem{
		fmt.Sprintf("the client's part of the model takes %d KB; the limit is %d KB", size>>10,
			(recipe.BytesMax-restBytes)>>10), "merge rare categories, for example with min_frequency of " +
			"OneHotEncoder",
	}
	switch {
	case c.walk != nil:
		p.Try = "use fewer and smaller trees; 50 with max_leaf_nodes=100 are usually as accurate"
	case c.words != nil:
		p.Try = "use a smaller vocabulary, such as TfidfVectorizer(max_features=5000)"
	}
	return p
}

// lines say how the client makes its vector, which has that length.
func (c *client) lines(length int) []recipe.Line {
	out := []recipe.Line{&recipe.Vector{Name: inputVector, Length: length}}
	for i, s := range c.slots {
		to := recipe.Place{Vector: inputVector, Slot: i}
		name := c.columns[s.column].name
		value := recipe.Value{Field: numbersField, Key: name}
		switch s.kind {
		case slotNumber:
			out = append(out, &recipe.Number{To: to, Shift: s.shift, Of: value, Middle: s.middle})
		case slotEmpty:
			out = append(out, &recipe.Missing{To: to, Of: value})
		case slotValue:
			out = oneOf(out, to, name, s.value, c.columns[s.column].long())
		case slotLeaf:
			if s.of == 0 {
				out = append(out, c.walk.lines(c)...)
			}
		case slotTerm:
			if s.of == 0 {
				out = append(out, c.wordsOf(s.column).lines(name, i)...)
			}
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
		case slotStep:
			edge, comparison := s.edge, recipe.Above
			if s.reached {
				edge, comparison = after(edge), recipe.AtLeast
			}
			if last, ok := out[len(out)-1].(*recipe.Steps); ok && last.Of == value {
				last.Edges = append(last.Edges, edge)
				continue
			}
			out = append(out, &recipe.Steps{
				To: to, Of: value, Comparison: comparison, Edges: []float32{edge},
			})
		}
	}
	return out
}

// oneOf adds a category to the line for those of a field.
func oneOf(out []recipe.Line, to recipe.Place, field, value string, text bool) []recipe.Line {
	switch last := out[len(out)-1].(type) {
	case *recipe.One:
		if last.Field == field {
			last.Values = append(last.Values, value)
			return out
		}
	case *recipe.Only:
		if last.Field == field {
			last.Values = append(last.Values, value)
			return out
		}
	}
	line := recipe.One{To: to, Field: field, Values: []string{value}}
	if text {
		return append(out, &recipe.Only{One: line})
	}
	return append(out, &line)
}

// clamps let a number outside of its column's range count as the nearer end, if that was asked for.
func (c *client) clamps() (out []recipe.Line) {
	for _, col := range c.columns {
		if c.outside == OutsideClamp && col.values == nil && !col.text {
			out = append(out, &recipe.Clamp{
				Of: recipe.Value{Field: numbersField, Key: col.name}, Least: col.low, Most: col.high,
			})
		}
	}
	return out
}
