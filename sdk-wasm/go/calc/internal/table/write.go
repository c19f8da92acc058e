package table

import (
	"slices"
	"strconv"
	"strings"
)

// Text returns a file with only the names and the numbers. It does not depend on how the table was
// saved.
func (t *Table) Text() string {
	text := t.appendHeader(make([]byte, 0, t.Bytes))
	for i, name := range t.Names {
		text = appendQuoted(append(text, '\n'), name)
		for _, v := range t.Numbers[i*len(t.Columns):][:len(t.Columns)] {
			text = strconv.AppendFloat(append(text, ','), v, 'g', -1, 64)
		}
	}
	return string(text)
}

// StandIn returns a table with the same names and shape, whose numbers are all v.
func (t *Table) StandIn(v float64) *Table {
	numbers := slices.Repeat([]float64{v}, len(t.Names)*len(t.Columns))
	return &Table{Columns: t.Columns, Names: t.Names, Numbers: numbers}
}

// Outline returns the header and the names, for [ParseOutline].
func (t *Table) Outline() string {
	text := t.appendHeader(nil)
	for _, name := range t.Names {
		text = appendQuoted(append(text, '\n'), name)
	}
	return string(text)
}

// ParseOutline returns a table without numbers. It trusts its input, which is a part of the module.
func ParseOutline(text string) *Table {
	r := &reader{rest: text}
	r.next()

	t := &Table{Columns: slices.Clone(r.cells[1:])}
	t.Names = make([]string, 0, strings.Count(text, "\n"))
	for r.next() {
		t.Names = append(t.Names, r.cells[0])
	}
	return t
}

func (t *Table) appendHeader(text []byte) []byte {
	text = append(text, "name"...)
	for _, column := range t.Columns {
		text = appendQuoted(append(text, ','), column)
	}
	return text
}

// appendQuoted appends a cell, in quotes if it could otherwise be read as something else.
func appendQuoted(text []byte, cell string) []byte {
	if cell == strings.TrimSpace(cell) && !strings.ContainsAny(cell, "\",;|\t\n") && cell != "" {
		return append(text, cell...)
	}
	return append(text, `"`+strings.ReplaceAll(cell, `"`, `""`)+`"`...)
}
