package ingest

import "slices"

// Leftovers returns the rows of the file that [File.Table] did not put into t: those above the
// header, and those that a sheet has only beside the table. It omits repetitions of the header.
func (f *File) Leftovers(t *Table) ([][]Cell, error) {
	if f.IsJSON() {
		return nil, nil
	}
	rows, err := f.allRows(t)
	if err != nil {
		return nil, err
	}

	taken := map[int32]bool{t.Columns[0].Line: true}
	for _, row := range t.Rows {
		taken[row[0].Line] = true
	}
	return slices.DeleteFunc(rows, func(row []Cell) bool {
		return taken[row[0].Line] || same(withoutMargins(row), withoutMargins(t.Columns))
	}), nil
}

// allRows returns the rows of a table's text or sheet that are not blank.
func (f *File) allRows(t *Table) ([][]Cell, error) {
	if f.book == nil {
		from, _ := separatorsOf(f.text)
		return (&cutter{text: f.text, at: from, separator: t.Separator}).rows(CellsMax)
	}

	s, err := f.WithSheet(t.Sheet).chooseSheet(nil)
	if err != nil {
		return nil, err
	}
	g, err := f.book.readSheet(s, CellsMax)
	if err != nil {
		return nil, err
	}
	return g.rows, nil
}

func withoutMargins(row []Cell) []Cell {
	for len(row) > 1 && row[0].blank() {
		row = row[1:]
	}
	return trimmed(row)
}
