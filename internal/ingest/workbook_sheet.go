package ingest

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The size of a sheet in Excel.
const (
	sheetRowsMax    = 1 << 20
	sheetColumnsMax = 1 << 14
)

// grid is the content of a sheet.
type grid struct {
	// rows are those that are not blank, in order. Each has a cell for every column up to its last.
	rows [][]Cell
	// hidden has the numbers of the hidden rows, in order.
	hidden []int32
	// cells and bytes count the rows' content, and the work of merging.
	cells, bytes int
}

// sheetReader builds a grid from the elements of a worksheet.
type sheetReader struct {
	grid

	book         *workbook
	rowsMax      int
	line, column int32
	row          []Cell
	hiddenRow    bool
	cell         storedCell
	inline       richText
	// ignoresMerges leaves every cell as the file stores it.
	ignoresMerges bool
}

// storedCell is a cell as the file has it.
type storedCell struct {
	kind, style, value, formula string
	hasFormula                  bool
}

// readSheet reads at most rowsMax rows of a sheet. Merged cells are resolved only if it reads all.
func (b *workbook) readSheet(s sheet, rowsMax int) (*grid, error) {
	r := &sheetReader{book: b, rowsMax: rowsMax}
	if err := b.scan(s.part, rowsMax > headerSearch, r.visit); err != nil {
		return nil, err
	}
	return &r.grid, nil
}

func (r *sheetReader) visit(e element) error {
	if !e.end {
		return r.start(e)
	}
	switch e.name {
	case "v":
		r.cell.value = string(e.text)
	case "f":
		r.cell.formula, r.cell.hasFormula = string(e.text), true
	case "c":
		return r.endCell()
	case "row":
		return r.endRow()
	default:
		r.inline.add(e)
	}
	return nil
}

func (r *sheetReader) start(e element) error {
	switch e.name {
	case "row":
		line, err := strconv.ParseInt(cmp.Or(e.attr("r"), strconv.Itoa(int(r.line)+1)), 10, 32)
		if err != nil || line <= int64(r.line) || line > sheetRowsMax {
			return damagedBook("its rows are out of order")
		}
		r.line, r.column, r.row, r.hiddenRow = int32(line), 0, nil, e.is("hidden")
	case "c":
		column := r.column + 1
		if name := e.attr("r"); name != "" {
			column, _ = parseCellName(name)
		}
		if column <= r.column || column > sheetColumnsMax || r.line == 0 {
			return damagedBook("its cells are out of order")
		}
		r.column, r.cell = column, storedCell{kind: e.attr("t"), style: e.attr("s")}
	case "mergeCell":
		if !r.ignoresMerges {
			return r.merge(e.attr("ref"))
		}
	default:
		r.inline.add(e)
	}
	return nil
}

func (r *sheetReader) endCell() error {
	c := Cell{Line: r.line, Column: r.column, inSheet: true}
	if r.cell.kind == "inlineStr" {
		r.cell.value = r.inline.take()
	}
	if err := r.book.interpret(&c, r.cell); err != nil {
		return err
	}
	r.cell = storedCell{}
	if c.Text == "" || c.Column == 0 {
		return nil
	}
	var err error
	r.row, err = r.put(r.row, c)
	return err
}

func (r *sheetReader) endRow() error {
	if len(r.row) == 0 {
		return nil
	}
	r.rows, r.row = append(r.rows, r.row), nil
	if r.hiddenRow {
		r.hidden = append(r.hidden, r.line)
	}
	if len(r.rows) == r.rowsMax {
		return errEnough
	}
	return nil
}

// put sets a cell of a row, with blank cells before it. Cells share their strings, so a small file
// can stand for a very large table: the limits are those of the same table as text.
func (g *grid) put(row []Cell, c Cell) ([]Cell, error) {
	g.cells += max(1, int(c.Column)-len(row))
	if g.bytes += len(c.Text); g.bytes > TableBytesMax {
		return nil, largeTable()
	}
	if g.cells > CellsMax {
		return nil, manyCells()
	}
	for len(row) < int(c.Column) {
		row = append(row, Cell{Line: c.Line, Column: int32(len(row) + 1), inSheet: true})
	}
	row[c.Column-1] = c
	return row, nil
}

// merge gives every row of a range such as A2:B5 the value that the range shows, in its first
// column. The other columns are blank, so that a title across the table is not taken for a header.
func (g *grid) merge(ref string) error {
	from, to, _ := strings.Cut(ref, ":")
	left, top := parseCellName(from)
	right, bottom := parseCellName(cmp.Or(to, from))
	if left == 0 || top == 0 || right < left || bottom < top {
		return damagedBook("a merged range is invalid")
	}
	at, found := slices.BinarySearchFunc(g.rows, top, func(row []Cell, line int32) int {
		return cmp.Compare(row[0].Line, line)
	})
	shown := Cell{Column: left, inSheet: true}
	if found && int(left) <= len(g.rows[at]) {
		shown = g.rows[at][left-1]
	}
	for ; at < len(g.rows) && g.rows[at][0].Line <= bottom; at++ {
		shown.Line = g.rows[at][0].Line
		row, err := g.put(g.rows[at], shown)
		if err != nil {
			return err
		}
		for i := left; i < right && int(i) < len(row); i++ {
			row[i] = Cell{Line: shown.Line, Column: i + 1, inSheet: true}
			g.cells++
		}
		g.rows[at] = row
	}
	return nil
}

// parseCellName returns the column and the row of a name such as B7; an invalid part is 0.
func parseCellName(name string) (column, line int32) {
	for name != "" && name[0] >= 'A' && name[0] <= 'Z' {
		if column = 26*column + int32(name[0]-'A') + 1; column > sheetColumnsMax {
			return 0, 0
		}
		name = name[1:]
	}
	n, err := strconv.ParseInt(name, 10, 32)
	if err != nil || n < 1 {
		return column, 0
	}
	return column, int32(n)
}

// cellName is the inverse of [parseCellName].
func cellName(column, line int32) string {
	name := strconv.Itoa(int(line))
	for ; column > 0; column = (column - 1) / 26 {
		name = string('A'+(column-1)%26) + name
	}
	return name
}

// interpret sets the text and the kind of c from a stored cell. Formulas are never evaluated.
func (b *workbook) interpret(c *Cell, s storedCell) error {
	// Libraries that write formulas save no result, or 0 and a request to recalculate.
	unsaved := s.value == "" && (s.kind != "str" || b.stale) || s.value == "0" && b.stale
	switch {
	case s.hasFormula && unsaved && s.kind != "s":
		c.Text, c.Kind = "="+s.formula, CellFormula
	case s.value == "":
	case s.kind == "s":
		i, err := strconv.Atoi(strings.TrimSpace(s.value))
		if err != nil || i < 0 || i >= len(b.strings) {
			return damagedBook("cell " + cellName(c.Column, c.Line) + " refers to a missing text")
		}
		c.Text = b.strings[i]
	case s.kind == "inlineStr":
		c.Text = s.value
	case s.kind == "str":
		c.Text = unescape(s.value)
	case s.kind == "b":
		c.Text = strings.ToUpper(strconv.FormatBool(s.value == "1" || s.value == "true"))
	case s.kind == "e":
		c.Text, c.Kind = unescape(s.value), CellError
	case s.kind == "d":
		c.Text = strings.Replace(strings.TrimSuffix(unescape(s.value), "T00:00:00"), "T", " ", 1)
		c.Kind = CellDate
	default:
		v, err := strconv.ParseFloat(strings.TrimSpace(s.value), 64)
		if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
			c.Text, c.Kind = "#NUM!", CellError
			return nil //nolint:nilerr // only rows that use the cell are refused
		}
		var f format
		if i, err := strconv.Atoi(cmp.Or(s.style, "0")); err == nil && i >= 0 && i < len(b.formats) {
			f = b.formats[i]
		}
		f.apply(c, v, b.date1904)
	}
	return nil
}
