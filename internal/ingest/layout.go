package ingest

import (
	"fmt"
	"slices"
	"strings"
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
		{found.headers, "rows that look like another header", "; save each table in its own file"},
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

// A rowWatcher follows the rows of delimited text, and records their irregularities in the table.
type rowWatcher struct {
	table *Table
	known func(name string) bool
	// columns has the index of each column by its name in lower case. It lacks names that are
	// numbers, which ordinary rows have too. longest is the length of the longest name.
	columns map[string]int
	longest int

	// previous is the last row of data. end is the last line of any row that is not blank.
	previous []Cell
	end      int32
	// reordered, if not nil, is the error for any further row.
	reordered error
}

// newRowWatcher returns a watcher for the rows below the line end.
func newRowWatcher(t *Table, known func(name string) bool, end int32) *rowWatcher {
	w := &rowWatcher{table: t, known: known, columns: make(map[string]int), end: end}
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
	if !slices.ContainsFunc(cells, func(c Cell) bool { return !c.blank() }) {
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
	if w.reordered != nil {
		return nil, w.reordered
	}

	if len(cells) < len(w.table.Columns) {
		found.short.add(1, line)
	}
	if end > line {
		if cell, joined := w.table.joinedRows(row); joined {
			found.joined.add(1, cell.Line)
		}
	}
	w.checkHeader(row)
	w.previous = row
	return row, nil
}

// checkHeader notes a row that names several columns of the table. If it moves a known one, the
// rows below would feed the wrong inputs.
func (w *rowWatcher) checkHeader(row []Cell) {
	// Looking up every cell of every row would slow down long tables.
	const cellsSampled = 3
	isName := func(c Cell) bool { return w.columnOf(c) >= 0 }
	if !slices.ContainsFunc(row[:min(len(row), cellsSampled)], isName) {
		return
	}

	named := make(map[int]bool)
	var moved, belowNumber bool
	for i, c := range row {
		column := w.columnOf(c)
		if column < 0 {
			continue
		}

		named[column] = true
		moved = moved || column != i && w.known(w.table.Columns[column].Text)
		if i < len(w.previous) && !belowNumber {
			_, belowNumber = readNumber(w.previous[i].Text)
		}
	}
	if len(named) < 2 {
		return
	}

	// In columns of texts, the names may also be values.
	w.table.irregular.headers.add(1, row[0].Line)
	if moved && belowNumber {
		w.reordered = Coded(CodeSyntax, row[0].Errorf("a second header has the columns in another order: "+
			"save each table in its own file"))
	}
}

// columnOf returns the index of the column that a cell names, or -1.
func (w *rowWatcher) columnOf(c Cell) int {
	if len(c.Text) > w.longest {
		return -1
	}
	if i, ok := w.columns[strings.ToLower(c.Text)]; ok {
		return i
	}
	return -1
}

// lastLine returns the line in which the row ends that the cutter has just read.
func (c *cutter) lastLine() int32 {
	return c.place(max(c.counted, min(c.at-1, len(c.text)))).Line
}
