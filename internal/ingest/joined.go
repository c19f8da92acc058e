package ingest

import "strings"

// joinedRows returns the first cell whose further lines each have the separators of a row, as when
// a stray quote has swallowed the rows up to the next quote.
func (t *Table) joinedRows(row []Cell) (Cell, bool) {
	if t.Separator == 0 || t.Sheet != "" || len(t.Columns) < 2 {
		return Cell{}, false
	}
	for column, cell := range row {
		_, rest, several := strings.Cut(cell.Text, "\n")
		if !several {
			continue
		}
		// The last line ends at the closing quote, which is in this column.
		lines, joined := strings.Split(rest, "\n"), true
		for i, line := range lines {
			want := len(t.Columns) - 1
			if i == len(lines)-1 {
				want = column
			}
			joined = joined && strings.Count(line, string(t.Separator)) >= want
		}
		if joined && (len(lines) > 1 || column > 0) {
			return cell, true
		}
	}
	return Cell{}, false
}
