package ingest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A tally counts the rows of one kind.
type tally struct {
	count int
	// line is that of the first.
	line int32
}

func (t *tally) add(count int, line int32) {
	if t.count == 0 {
		t.line = line
	}
	t.count += count
}

// irregularities counts what a table has besides one header and complete rows.
type irregularities struct {
	// titles, repeated and blank are skipped. title is the first cell of the titles.
	titles, repeated, blank tally
	title                   string
	// headers, short and joined are read as rows.
	headers, short, joined tally
}

// LayoutWarnings describes the lines that were skipped, and the rows that may not be what their
// author meant. For [Rows], it covers those that were read so far.
func (t *Table) LayoutWarnings() (warnings []string) {
	found := &t.irregular
	for _, kind := range []struct {
		tally        tally
		what, advice string
	}{
		{found.titles, "rows above the header are skipped", fmt.Sprintf(" (%.40q)", found.title)},
		{found.repeated, "rows that repeat the header are skipped", ""},
		{
			found.blank, "blank rows within the table are skipped",
			"; the rows below them are read under the same header",
		},
		{
			found.headers, "rows that look like another header",
			"; the rows below them are read under the first, so save each table in its own file",
		},
		{
			found.short, "rows with fewer cells than the header",
			"; their last cells count as empty, so remove comments and footers, and add omitted separators",
		},
		{found.joined, "cells with lines that look like rows", "; remove a stray quote"},
	} {
		if kind.tally.count > 0 {
			warnings = append(warnings, fmt.Sprintf("%s: %d, first in line %d%s", kind.what,
				kind.tally.count, kind.tally.line, kind.advice))
		}
	}
	return warnings
}

// noteTitles records the rows above the header, none of which is blank.
func (t *Table) noteTitles(rows [][]Cell) {
	if len(rows) == 0 {
		return
	}

	first := rows[0][max(0, slices.IndexFunc(rows[0], func(c Cell) bool { return !c.blank() }))]
	t.irregular.titles.add(len(rows), first.Line)
	t.irregular.title = strings.Clone(first.Text) // The cell would keep its piece of the text alive.
}

// nameBytesMax bounds the cells that may be names in a second header.
const nameBytesMax = 128

// A rowWatcher follows the rows of delimited text or a sheet, and records their irregularities in
// the table.
type rowWatcher struct {
	table *Table
	known func(name string) bool
	// selective reports that known accepts only certain names, and not any text.
	selective bool
	// columns has the index of each column by its name in lower case. It lacks names that are
	// numbers, which ordinary rows have too. longest is the length of the longest name.
	columns map[string]int
	longest int
	// margin counts the columns before the first that has a name.
	margin int

	// numeric marks the columns that have had a number.
	numeric []bool
	// end is the last line of any row that is not blank.
	end int32
	// misplaced, if not nil, is the error for any further row.
	misplaced error
}

// newRowWatcher returns a watcher for the rows below the line end.
func newRowWatcher(t *Table, known func(name string) bool, end int32) *rowWatcher {
	w := &rowWatcher{
		table: t, known: known, selective: known != nil && !known("no such name"),
		columns: make(map[string]int), numeric: make([]bool, len(t.Columns)), end: end,
		margin: max(0, slices.IndexFunc(t.Columns, func(c Cell) bool { return !c.blank() })),
	}
	for i, c := range t.Columns {
		if _, number := readNumber(c.Text); !number && !c.blank() {
			w.columns[strings.ToLower(c.Text)] = i
			w.longest = max(w.longest, len(c.Text))
		}
	}
	return w
}

// take returns the row of data for some cells, or nil if they are none. end is their last line.
func (w *rowWatcher) take(cells []Cell, end int32) ([]Cell, error) {
	if !slices.ContainsFunc(w.withoutNotes(cells), func(c Cell) bool { return !c.blank() }) {
		return nil, nil
	}

	// Blank rows count only once another row follows, because spreadsheets leave them at the end.
	found, line := &w.table.irregular, cells[0].Line
	if w.end > 0 && line > w.end+1 {
		found.blank.add(int(line-w.end-1), w.end+1)
	}
	w.end = end

	row := w.table.complete(cells)
	if row == nil {
		return nil, nil
	}
	if w.misplaced != nil {
		return nil, w.misplaced
	}

	// A sheet omits the empty cells at the end of a row.
	if len(cells) < len(w.table.Columns) && !row[0].inSheet {
		found.short.add(1, line)
	}
	if end > line {
		if cell, joined := w.table.joinedRows(row); joined {
			found.joined.add(1, cell.Line)
		}
	}
	renamed := w.replacesNumbers(row)
	if renamed || w.mayBeHeader(row) {
		w.checkHeader(w.withoutNotes(row), renamed)
	}
	return row, nil
}

// takeSheet adds the rows of a sheet to the table, up to the first error.
func (w *rowWatcher) takeSheet(rows [][]Cell) error {
	for _, cells := range rows {
		row, err := w.take(cells, cells[0].Line)
		if err != nil {
			return err
		}
		if row != nil {
			w.table.Rows = append(w.table.Rows, row)
		}
	}
	return nil
}

// withoutNotes removes the cells that a sheet has beside the table.
func (w *rowWatcher) withoutNotes(cells []Cell) []Cell {
	if w.table.Sheet == "" {
		return cells
	}
	return cells[:min(len(cells), len(w.table.Columns))]
}

// mayBeHeader reports whether a row has a name among its first cells or below numbers, and notes
// its own numbers. Looking up every cell of every row would slow down long tables.
func (w *rowWatcher) mayBeHeader(row []Cell) (found bool) {
	const cellsSampled = 3
	for i, c := range row[:len(w.numeric)] {
		if c.Text == "" {
			continue
		}

		digit := c.Text[0] >= '0' && c.Text[0] <= '9'
		switch {
		case !w.numeric[i] && (digit || c.Text[0] == '-' || c.Text[0] == '.'):
			w.numeric[i] = c.Text != "-" && strings.Trim(c.Text, "0123456789.,+-eE") == ""
		case w.numeric[i] && !digit && c.Text[0] != '-':
			found = found || w.isName(c)
		}
		found = found || i < w.margin+cellsSampled && w.columnOf(c) >= 0
	}
	return found
}

// replacesNumbers reports whether a row has different words in the columns of numbers, and no
// number. A header looks so even if all its names are unknown.
func (w *rowWatcher) replacesNumbers(row []Cell) (found bool) {
	first := ""
	for i, numeric := range w.numeric {
		text := row[i].Text
		if !numeric || text == "" {
			continue
		}
		if initial, _ := utf8.DecodeRuneInString(text); !unicode.IsLetter(initial) {
			return false
		}

		if !Missing(text) {
			first = cmp.Or(first, text)
			found = found || text != first
		}
	}
	return found
}

// checkHeader notes a row that has several names of columns, or is known to have renamed them. If
// it moves or replaces a known one, the rows below would feed the wrong inputs.
func (w *rowWatcher) checkHeader(row []Cell, renamed bool) {
	columns := w.table.Columns
	names := make(map[string]bool)
	var misplaced, belowNumber bool
	for i, c := range row {
		if !w.isName(c) {
			continue
		}
		names[strings.ToLower(c.Text)] = true

		inside := i < len(columns)
		belowNumber = belowNumber || inside && w.numeric[i]
		if inside && SameColumn(c.Text, columns[i].Text) {
			continue
		}

		column := w.columnOf(c)
		moves := column >= 0 && w.known(columns[column].Text)
		replaces := inside && w.known(columns[i].Text)
		misplaced = misplaced || moves || replaces
	}
	if len(names) < 2 && !renamed {
		return
	}

	// In columns of texts, the names may also be values.
	w.table.irregular.headers.add(1, row[0].Line)
	if misplaced && belowNumber && len(names) > 1 {
		w.misplaced = Coded(CodeSyntax, row[0].Errorf("a second header has the columns in another order, "+
			"or other columns: save each table in its own file"))
	}
}

// isName reports whether a cell names a column of the table, or one that the table could have.
func (w *rowWatcher) isName(c Cell) bool {
	if w.columnOf(c) >= 0 {
		return true
	}
	if !w.selective || len(c.Text) > nameBytesMax || Missing(c.Text) || !w.known(c.Text) {
		return false
	}
	_, number := readNumber(c.Text)
	return !number
}

// columnOf returns the index of the column that a cell names, or -1.
func (w *rowWatcher) columnOf(c Cell) int {
	if len(c.Text) > w.longest {
		return -1
	}

	// A cell such as NA must cost no more than a number, so it is folded without an allocation.
	var buffer [32]byte
	lower := buffer[:0]
	for _, r := range c.Text {
		lower = utf8.AppendRune(lower, unicode.ToLower(r))
	}
	if i, ok := w.columns[string(lower)]; ok {
		return i
	}
	return -1
}

// lastLine returns the line in which the row ends that the cutter has just read.
func (c *cutter) lastLine() int32 {
	return c.place(max(c.counted, min(c.at-1, len(c.text)))).Line
}
