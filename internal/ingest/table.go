package ingest

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

const (
	// TableBytesMax bounds a table's text.
	TableBytesMax = 64 << 20
	// CellsMax bounds the cells of a table.
	CellsMax = 4 << 20
	// headerSearch is how many of the first rows can be the one that names the columns.
	headerSearch = 20
)

// CellKind marks a cell that holds more than a text or a number.
type CellKind uint8

// The kinds of cells.
const (
	CellPlain   CellKind = iota
	CellPercent          // the text is a fraction, which the sheet shows as a percentage
	CellDate             // the text is a date or a time
	CellError            // the text is an error such as #DIV/0!
	CellFormula          // the text is a formula whose result was not saved
	CellOpaque           // the text only displays a value, or is an array; see [OpaqueKey]
)

// Cell is a cell of a table, and where it begins.
type Cell struct {
	Text string
	// Verbatim, if not nil, is the text before it was trimmed and normalised. It is also set for an
	// empty string of JSON, which is not a missing value.
	Verbatim *string
	// Line and Column count from 1. In a workbook they are the cell's row and column.
	Line, Column int32
	// Exact tells that the text is a number of JSON, which has one way to write it.
	Exact bool
	Kind  CellKind
	// Changed reports that Text differs from the bytes in the file: spaces around it were
	// removed, or its characters were composed.
	Changed bool

	inSheet bool
}

// ChangedText explains why a cell with [Cell.Changed] cannot be compared byte for byte.
const ChangedText = "the rule exact needs the cell's bytes, but a table is read without spaces " +
	"around cells and with composed characters; quote the cell, or use a file of lines"

// Errorf returns an error at the cell.
func (c Cell) Errorf(format string, args ...any) error {
	e := inputError(format, args...)
	e.Line, e.Column = int(c.Line), int(c.Column)
	if c.inSheet {
		e.Cell = cellName(c.Column, c.Line)
	}
	return e
}

// Shown returns the text of the cell, with a percentage written as one.
func (c Cell) Shown() string {
	if c.Kind != CellPercent {
		return c.Text
	}
	v, err := strconv.ParseFloat(c.Text, 64)
	if err != nil {
		return c.Text
	}
	return strconv.FormatFloat(100*v, 'g', 15, 64) + "%"
}

// blank reports whether nothing is in a cell.
func (c Cell) blank() bool { return strings.TrimSpace(c.Text) == "" }

// Table is a table with named columns.
type Table struct {
	Columns []Cell
	// Rows have as many cells as there are columns, or more: those are not blank.
	Rows [][]Cell
	// Separator stands between the cells: 0 if there is one column, or the table was JSON.
	Separator byte
	// Sheet is the name of the table's sheet, if it is in a workbook.
	Sheet string
	// OtherSheets are the workbook's remaining sheets that have cells.
	OtherSheets []Outline
	// Hidden has the lines of the rows that the sheet hides or filters out. Rows includes them.
	Hidden []int
	// Objects has the names of the members of JSON rows that are objects, by the index of their row.
	Objects map[int][]string
	// Nulls has the names of those that are null, in the same way. A null makes no column.
	Nulls map[int][]string

	// keepsLoneName keeps a row that repeats the header of a single column, see [OpenRows].
	keepsLoneName bool
	// numbered reports that the table has no header, see [OpenNumbered].
	numbered bool
	// irregular is reported by [Table.LayoutWarnings].
	irregular irregularities
}

func largeTable() error {
	return Coded(CodeTooLarge, inputError("the table is larger than %d MiB: split it",
		TableBytesMax>>20))
}

func manyCells() error {
	return Coded(CodeTooLarge, inputError("the table has more than %d cells: split it", CellsMax))
}

// ReadTable reads a text that [Text] returned: cells with a comma, semicolon, tab or bar between
// them, as spreadsheets write them. known reports whether a name can be that of a column: it tells
// the header from titles above it, and the separator from what stands in texts. A line "sep=;"
// names the separator. Blank rows, and those that repeat the header, are left out and counted in
// [Table.LayoutWarnings]. An error about a header that is missing shows example. With a malformed
// row, it returns the rows before it too.
func ReadTable(text, example string, known func(name string) bool) (*Table, error) {
	if len(text) > TableBytesMax {
		return nil, largeTable()
	}
	r := new(Rows)
	if err := r.readDelimited(&pieces{ended: true}, text, example, known); err != nil {
		return nil, err
	}
	t, cells := &r.Table, len(r.Columns)
	for row, err := range r.All() {
		if err != nil {
			return t, err
		}
		if cells += len(row); cells > CellsMax {
			return nil, manyCells()
		}
		t.Rows = append(t.Rows, slices.Clone(row)) // without the blank cells beyond its end
	}
	return t, nil
}

// newCutter returns a cutter at the first row of a text, for the separator that yields the most
// known column names. header and names are the results of [findHeader].
func newCutter(text string, known func(name string) bool) (c *cutter, header, names int) {
	from, separators := separatorsOf(text)
	c = &cutter{text: text, at: from}
	for _, separator := range separators {
		// The caller reports errors in the rows after the header.
		rows, _ := (&cutter{text: text, at: from, separator: separator}).rows(headerSearch)
		// Without a header, a comma loses a tie: it is the likeliest separator to be part of a text.
		if at, found := findHeader(rows, known); found > names || at < 0 && found == names && found > 1 {
			names, header, c.separator = found, at, separator
		}
	}
	if names == 0 && len(separators) == 1 {
		c.separator = separators[0]
	}
	return c, header, names
}

// separatorsOf returns the separators that a text can have, and the offset of its first row.
func separatorsOf(text string) (from int, separators []byte) {
	first := strings.TrimSpace(text[:max(0, strings.IndexByte(text, '\n'))])
	separators = []byte{0, ',', ';', '\t', '|'}
	if named, ok := strings.CutPrefix(strings.Trim(strings.ToLower(first), `"`), "sep="); ok {
		from = strings.IndexByte(text, '\n')
		if len(named) == 1 && named[0] < utf8.RuneSelf {
			separators = []byte(named)
		} else if named == "" { // trimming took a tab away
			separators = []byte("\t")
		}
	}
	return from, separators
}

// findHeader returns the index of the row that names the columns, and how many of its names are
// known; 0 if there is no such row. If known is nil, the table has no header, and the results are
// -1 and the median number of cells.
func findHeader(rows [][]Cell, known func(name string) bool) (at, most int) {
	if known == nil && len(rows) > 0 {
		sorted := slices.Clone(rows[:min(len(rows), headerSearch)])
		slices.SortFunc(sorted, func(a, b []Cell) int { return len(a) - len(b) })
		return -1, len(sorted[len(sorted)/2])
	}
	for i, row := range rows[:min(len(rows), headerSearch)] {
		names := 0
		for _, c := range row {
			if known(c.Text) {
				names++
			}
		}
		if names > most && (titles(rows[:i], row) || most == 0 && gap(rows[i-1], row)) {
			at, most = i, names
		}
	}
	return at, most
}

// setColumns sets the columns from the rows of a file. header and names are the results of
// [findHeader].
func (t *Table) setColumns(rows [][]Cell, header, names int, example string) error {
	if len(rows) == 0 && header >= 0 {
		return Coded(CodeEmpty, inputError("the table is empty"))
	}
	if names == 0 {
		return Coded(CodeNoHeader, rows[0][0].Errorf("the table has no header: add a first line with "+
			"the column names, such as %s", example))
	}
	if t.numbered = header < 0; t.numbered {
		for _, row := range rows { // A sheet omits the empty cells at the end of a row.
			names = max(names, len(row))
		}
		for i := range names {
			t.Columns = append(t.Columns, Cell{Text: strconv.Itoa(i + 1)})
		}
	} else {
		t.Columns = trimmed(rows[header])
		t.noteTitles(rows[:header])
	}
	if int64(len(t.Columns))*int64(len(rows)-header) > CellsMax {
		return manyCells()
	}
	return nil
}

// complete returns a row with a cell for each column, or nil if the row is not data.
func (t *Table) complete(cells []Cell) []Cell {
	row := trimmed(cells)
	if filled(row) == 0 {
		return nil
	}
	if !t.numbered && same(row, t.Columns) && (!t.keepsLoneName || filled(row) > 1) {
		t.irregular.repeated.add(1, row[0].Line)
		return nil
	}
	if row[0].inSheet && filled(row[:min(len(row), len(t.Columns))]) == 0 {
		return nil // a note beside the table
	}
	for len(row) < len(t.Columns) {
		blank := Cell{Line: row[0].Line, Column: row[0].Column, inSheet: row[0].inSheet}
		if blank.inSheet {
			blank.Column = int32(len(row) + 1)
		} else if i := len(row); i < len(cells) {
			if blank.Verbatim = cells[i].Verbatim; cells[i].Text != "" {
				blank.Verbatim = new(cells[i].Text)
			}
		}
		row = append(row, blank)
	}
	return row
}

// titles reports whether rows can be titles above a header: each has fewer cells than that.
func titles(rows [][]Cell, header []Cell) bool {
	for _, row := range rows {
		if filled(row) >= filled(header) {
			return false
		}
	}
	return true
}

// gap reports whether a blank line separates two rows, as it does a title from a table.
func gap(above, below []Cell) bool {
	last := above[len(above)-1]
	return int(below[0].Line-last.Line) > 1+strings.Count(last.Text, "\n") ||
		last.inSheet && below[0].Line-last.Line > 1
}

func filled(row []Cell) (n int) {
	for _, c := range row {
		if !c.blank() {
			n++
		}
	}
	return n
}

// trimmed takes the blank cells from the end of a row, which spreadsheets leave there.
func trimmed(row []Cell) []Cell {
	for len(row) > 1 && row[len(row)-1].blank() {
		row = row[:len(row)-1]
	}
	return row
}

func same(a, b []Cell) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i].Text != b[i].Text {
			return false
		}
	}
	return true
}

// cutter cuts a text into rows and cells.
type cutter struct {
	// width is the number of cells in the previous row.
	width     int
	text      string
	at        int
	separator byte
	cells     int
	// padded reports that spaces around cells are layout, and not part of [Cell.Verbatim].
	padded bool
	// line and column are the place of counted, from 0.
	line, column, counted int
}

// rows returns at most so many rows, those before an error too; blank ones are left out.
func (c *cutter) rows(limit int) ([][]Cell, error) {
	var rows [][]Cell
	for c.at < len(c.text) && len(rows) < limit {
		if c.text[c.at] == '\n' {
			c.at++
			continue
		}
		row, err := c.row()
		if err != nil {
			return rows, err
		}
		if filled(row) > 0 {
			rows = append(rows, row)
		}
	}
	return rows, nil
}

// row returns the cells up to the end of the line.
func (c *cutter) row() ([]Cell, error) {
	// Rows tend to be equally wide. A cell takes a byte at least, which bounds the memory.
	row := make([]Cell, 0, min(c.width, 1+max(0, len(c.text)-c.at)))
	for more := true; more; {
		cell, err := c.cell()
		if err != nil {
			return nil, err
		}
		row = append(row, cell)
		if c.cells++; c.cells > CellsMax {
			return nil, manyCells()
		}
		more = c.at < len(c.text) && c.text[c.at] != '\n'
		c.at++ // the separator, or the line's end
	}

	c.width = len(row)
	return row, nil
}

// cell reads a cell, up to the separator or the line's end. It is quoted only if nothing but spaces
// follows the closing quote; otherwise the quotes are part of the text.
func (c *cutter) cell() (Cell, error) {
	from := c.at
	end := from
	for end < len(c.text) && c.text[end] != '\n' && (c.separator == 0 || c.text[end] != c.separator) {
		end++
	}
	cell := c.place(from)
	text := strings.TrimSpace(c.text[from:end])
	if strings.HasPrefix(text, `"`) {
		open := from + strings.IndexByte(c.text[from:], '"')
		quoted, after, closed := c.quoted(open + 1)
		switch {
		case after >= 0:
			c.at = after
			return cell.withText(quoted, quoted), nil
		case !closed && c.separator != '\t': // programs write tabs without any quoting
			return Cell{}, Coded(CodeSyntax,
				c.place(open).Errorf("unterminated quote; write a quote inside a cell twice"))
		}
	}
	if c.at, cell.Changed = end, len(text) < end-from; c.padded {
		return cell.withText(text, text), nil
	}
	return cell.withText(text, c.text[from:end]), nil
}

// withText returns the cell with the composed form of text, which was read from verbatim.
func (c Cell) withText(text, verbatim string) Cell {
	if c.Text = text; !isASCII(text) {
		c.Text = norm.NFC.String(text)
	}
	if c.Text != verbatim {
		c.Verbatim, c.Changed = new(verbatim), true
	}
	return c
}

func isASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// quoted reads the text behind an opening quote. after is where the cell ends, -1 if it is not
// quoted; closed tells that there was a quote to end it at all.
func (c *cutter) quoted(at int) (text string, after int, closed bool) {
	from := at
	for {
		next := strings.IndexByte(c.text[at:], '"')
		if next < 0 {
			return "", -1, false
		}
		at += next + 1
		if !strings.HasPrefix(c.text[at:], `"`) {
			break
		}
		at++
	}
	text = strings.ReplaceAll(c.text[from:at-1], `""`, `"`)
	for at < len(c.text) && c.text[at] == ' ' {
		at++
	}
	if at < len(c.text) && c.text[at] != '\n' && (c.separator == 0 || c.text[at] != c.separator) {
		return "", -1, true
	}
	return text, at, true
}

// place returns an empty cell at an offset, which is never before that of the last call.
func (c *cutter) place(offset int) Cell {
	between := c.text[c.counted:offset]
	if end := strings.LastIndexByte(between, '\n'); end >= 0 {
		c.line += strings.Count(between, "\n")
		c.column, between = 0, between[end+1:]
	}
	c.column += utf8.RuneCountInString(between)
	c.counted = offset
	return Cell{Line: int32(c.line + 1), Column: int32(c.column + 1)}
}
