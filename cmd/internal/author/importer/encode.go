package importer

import (
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// lines say how the client makes its vector, which has that length.
func (c *client) lines(length int) []recipe.Line {
	out := []recipe.Line{&recipe.Vector{Name: inputVector, Length: length}}
	for i, s := range c.slots {
		to := recipe.Place{Vector: inputVector, Slot: i}
		name := c.columns[s.column].name
		value := c.columns[s.column].value()
		switch s.kind {
		case slotNumber:
			out = append(out, &recipe.Number{To: to, Shift: s.shift, Of: value, Middle: s.middle})
		case slotEmpty:
			out = append(out, &recipe.Missing{To: to, Of: value})
		case slotValue:
			out = oneOf(out, to, name, s.value, c.columns[s.column].long())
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
			out = c.termLines(out, i)
		default:
			out = c.treeLines(out, i)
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
