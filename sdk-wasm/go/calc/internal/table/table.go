// Package table reads the CSV files of a Brain. It does without encoding/csv, which would add
// package fmt and a third of its size to every module.
package table

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// BytesMax bounds the files of a Brain's tables, all together.
	BytesMax = 16 << 20

	rowsMax    = 1 << 17
	columnsMax = 1 << 15
	cellsMax   = 1 << 21
)

// ErrTooLarge refuses a file that takes the tables beyond [BytesMax].
var ErrTooLarge = errors.New("is too large: a Brain's tables may have 16 MiB together; round their " +
	"numbers, or remove rows or columns")

// A Table has named rows of equally many finite numbers.
type Table struct {
	// Columns has the header's name for each column of numbers, and Names that of each row.
	Columns []string
	Names   []string
	// Numbers has one row after another. It is nil for an outline.
	Numbers []float64
	// Others has the remaining columns of the file.
	Others []Other
	// Nameless is not nil if the names may be a column of numbers.
	Nameless error
	// Bytes is the size of the file.
	Bytes int
}

// An Other is a column that has more than numbers.
type Other struct {
	Name string
	// Fault names its first cell that is not a number.
	Fault error
	// Text reports that it cannot be a column of numbers with some bad cells.
	Text bool
}

// A column has what is known of one so far.
type column struct {
	name  string
	fault error
	// numeric reports that some cell begins like a number.
	numeric bool
}

type parser struct {
	Table

	// corner is the header's first cell, which is above the names.
	corner     string
	columns    []column
	headerLine int
}

// Parse reads a header, and then rows of a name and further cells, separated by commas.
func Parse(text string) (*Table, error) {
	if len(text) > BytesMax {
		return nil, ErrTooLarge
	}
	if !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return nil, errors.New("is not UTF-8; save it as CSV in that encoding")
	}

	p := &parser{Table: Table{Bytes: len(text)}}
	r := newReader(text)
	if err := checkSeparator(r.rest); err != nil {
		return nil, err
	}

	p.Numbers = make([]float64, 0, min(strings.Count(text, ","), cellsMax))
	for r.next() {
		add := p.addRow
		if p.columns == nil {
			add = p.addHeader
		}
		if err := add(r.cells, r.line); err != nil {
			return nil, err
		}
	}
	if r.err != nil {
		return nil, r.err
	}

	if len(p.Names) == 0 {
		return nil, errors.New("has no rows; it needs a header, and rows of a name and numbers")
	}
	p.separateOthers()
	if allEmpty(p.Columns) { // Some column has a name, or the header would be a title.
		return nil, p.Others[0].Fault
	}
	return &p.Table, p.checkHeader()
}

func (p *parser) addHeader(cells []string, line int) error {
	if allEmpty(cells[1:]) {
		return faultAt(line, "has only one column, but must be the header; remove any title above "+
			"the header, and separate the cells with commas")
	}

	p.corner, p.headerLine = cells[0], line
	for _, name := range cells[1:] {
		p.columns = append(p.columns, column{name: name})
	}
	return nil
}

func (p *parser) addRow(cells []string, line int) error {
	switch {
	case len(cells) != 1+len(p.columns):
		return faultAt(line, "has "+strconv.Itoa(len(cells))+" cells, but the header has "+
			strconv.Itoa(1+len(p.columns))+"; use decimal points, and put a cell with a comma in "+
			"quotes"+p.titleAdvice())
	case len(p.Names) == rowsMax:
		return errors.New("is too large: a table may have " + strconv.Itoa(rowsMax) + " rows; remove some")
	case len(p.Numbers)+len(p.columns) > cellsMax:
		return errors.New("is too large: a table may have " + strconv.Itoa(cellsMax) +
			" cells; remove rows or columns")
	case cells[0] == "":
		return faultAt(line, "does not begin with a name; the first column must name each row")
	}

	// Whole numbers are usual as names, but fractions are not.
	_, isNumber := Number(cells[0])
	if isNumber && strings.Contains(cells[0], ".") && p.Nameless == nil && !p.announcesNames() {
		p.Nameless = faultAt(line, "does not begin with a name, but with "+show(cells[0])+"; add a "+
			`first column of names, or if these are names, call their column "name"`)
	}

	for i, cell := range cells[1:] {
		p.Numbers = append(p.Numbers, p.read(&p.columns[i], cell, line))
	}
	p.Names = append(p.Names, cells[0])
	return nil
}

// read returns the number of a cell, and notes what the cell shows about its column.
func (p *parser) read(c *column, cell string, line int) float64 {
	v, isNumber := Number(cell)
	c.numeric = c.numeric || isNumber || beginsLikeNumber(cell)

	if !isNumber && c.fault == nil {
		c.fault = faultAt(line, "has "+show(cell)+" in the column "+show(c.name)+", which is not a "+
			"finite number such as -1234.5; correct the cell"+p.titleAdvice())
	}
	return v
}

// titleAdvice is for a fault in the first row, which is the real header if there is a title.
func (p *parser) titleAdvice() string {
	if len(p.Names) > 0 {
		return ""
	}
	return ", or if line " + strconv.Itoa(p.headerLine) + " is a title, remove it"
}

// separateOthers leaves only the columns of numbers.
func (p *parser) separateOthers() {
	for _, c := range p.columns {
		// One row cannot show whether its cell is a bad one, unless the column is a spreadsheet's
		// padding.
		text := !c.numeric && (len(p.Names) > 1 || c.name == "")
		if c.fault == nil {
			p.Columns = append(p.Columns, c.name)
		} else {
			p.Others = append(p.Others, Other{Name: c.name, Fault: c.fault, Text: text})
		}
	}

	kept := p.Numbers[:0]
	for row := range slices.Chunk(p.Numbers, len(p.columns)) {
		for i, v := range row {
			if p.columns[i].fault == nil {
				kept = append(kept, v)
			}
		}
	}
	p.Numbers = kept
}

// checkHeader refuses a first line that looks like a row, which would otherwise be lost. Columns
// may be numbered, as pandas does it.
func (p *parser) checkHeader() error {
	fromZero, fromOne := true, true
	for i, name := range p.Columns {
		if _, isNumber := Number(name); !isNumber {
			return nil
		}
		fromZero = fromZero && name == strconv.Itoa(i)
		fromOne = fromOne && name == strconv.Itoa(i+1)
	}

	if p.announcesNames() && (fromZero || fromOne) {
		return nil
	}
	return faultAt(p.headerLine, "has numbers, but must be a header; begin the file with one such as "+
		"name,x0,x1")
}

func (p *parser) announcesNames() bool {
	return p.corner == "" || strings.EqualFold(p.corner, "name")
}

// Total returns the name of the last row if that looks like a spreadsheet's sum, and otherwise "".
func (t *Table) Total() string {
	last := t.Names[len(t.Names)-1]
	for _, name := range []string{"total", "totals", "grand total", "sum"} {
		if strings.EqualFold(last, name) {
			return last
		}
	}
	return ""
}

// Number returns the finite number of a cell, if it has one.
func Number(cell string) (float64, bool) {
	// Text is turned away first, because each error of ParseFloat is allocated.
	if cell == "" || cell[0] > '9' {
		return 0, false
	}

	v, err := strconv.ParseFloat(cell, 64)
	return v, err == nil && math.Abs(v) <= math.MaxFloat64
}

// beginsLikeNumber reports whether a digit comes before any letter, as in "1,5", "$12" and "3 kg".
func beginsLikeNumber(cell string) bool {
	for _, r := range cell {
		if r >= '0' && r <= '9' {
			return true
		}
		if unicode.IsLetter(r) {
			return false
		}
	}
	return false
}

func faultAt(line int, text string) error {
	return errors.New("line " + strconv.Itoa(line) + " " + text)
}

// show quotes the beginning of a cell for a message.
func show(cell string) string {
	const bytesMax = 40
	if len(cell) > bytesMax {
		cell = strings.ToValidUTF8(cell[:bytesMax], "") + "…"
	}
	return strconv.Quote(cell)
}
