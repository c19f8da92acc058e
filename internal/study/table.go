package study

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/suggest"
)

const (
	// RowsMax bounds the rows of one site.
	RowsMax = 10_000_000
	// tableValuesMax bounds a site's rows times the variables of the study, and so its memory.
	tableValuesMax = 1 << 26
)

// ReadOptions settle what a table's file leaves open. The zero value detects everything.
type ReadOptions struct {
	// Encoding and Sheet are passed to [ingest.OpenRows].
	Encoding, Sheet string
	// Decimal is the decimal separator.
	Decimal ingest.Decimal
	// Columns maps a declared column to the table's column for it, if their names differ.
	Columns map[string]string
	// Recodings replace the site's own codes before a cell is read.
	Recodings []Recoding
	// Person, if not empty, is the table's column that identifies a person. Only each person's first
	// row is read.
	Person string
	// Absent names the declared columns of a private study that the table lacks.
	Absent []string
}

// A Recoding reads the text From as To in a declared column. An empty To is a missing value.
type Recoding struct{ Column, From, To string }

// Table has the declared columns of a site's complete rows. For a private study, it has only the
// counts of all rows.
type Table struct {
	// Rows is the number of rows that all analyses use. LeftOut more have a missing value.
	Rows, LeftOut int
	// Partial is the number of those incomplete rows that some analyses use.
	Partial int
	// Read and NotRead are the names of the file's columns, safe to print.
	Read, NotRead []string
	// Notes describe the assumptions about the file, and lesser risks, for the user to check.
	Notes []string
	// ByPerson reports that [ReadOptions.Person] has left at most one row of each person.
	ByPerson bool

	study *Study
	// data has the cells of each declared column: numbers, also for cuts, or indexes of values.
	data [][]float64
	// lines has the line of each row in the file.
	lines []int32
	// missing counts the missing values of each declared column.
	missing []int64
	// incomplete has the LeftOut rows, with NaN for a missing value. admitted has the indexes of those
	// that each analysis uses, by its description.
	incomplete *Table
	admitted   map[string][]int
	// tallies is the vector of a private study, without its noise.
	tallies []int64
	// part is set if the table has only some rows of a site.
	part bool
}

// DescribeIncomplete describes the rows of a table that lack a value, of which partial are used by
// some analyses. The text continues a sentence about the complete rows.
func DescribeIncomplete(rows, partial int) (text string) {
	if partial > 0 {
		text = fmt.Sprintf("; %d more in the analyses whose columns they have", partial)
	}
	if rows > partial {
		text += fmt.Sprintf("; %d left out for missing values", rows-partial)
	}
	return text
}

// level returns the index of the value that a choice has in a row.
func (t *Table) level(column, row int) int {
	if c := &t.study.Columns[column]; c.Cuts != nil {
		return c.group(t.data[column][row])
	}
	return int(t.data[column][row])
}

// cellOf returns the cell of each row in the table that crosses the choices.
func (t *Table) cellOf(names []string) []int {
	cells := make([]int, t.Rows)
	for _, name := range names {
		column := t.study.index(name)
		for row := range cells {
			cells[row] = cells[row]*len(t.study.Columns[column].Values) + t.level(column, row)
		}
	}
	return cells
}

// counts returns the rows in each cell of the table that crosses the choices.
func (t *Table) counts(names []string) []int64 {
	counts := make([]int64, t.study.cells(names))
	for _, cell := range t.cellOf(names) {
		counts[cell]++
	}
	return counts
}

// variable returns a copy of a term's value in each row.
func (t *Table) variable(v term) []float64 {
	if v.level == 0 {
		return slices.Clone(t.data[v.column])
	}
	x := make([]float64, t.Rows)
	for row := range x {
		if t.level(v.column, row) == v.level {
			x[row] = 1
		}
	}
	return x
}

// ReadTable reads a site's table: delimited text, JSON rows or an xlsx workbook. It keeps only the
// declared columns. A value that does not fit its column is an error with the position of the cell,
// except in a private study, where it is missing.
func (s *Study) ReadTable(from io.Reader, o ReadOptions) (*Table, error) {
	if s.People() {
		return nil, errors.New("a study of people takes answers, not a table")
	}
	r := &reader{
		table: &Table{study: s, data: make([][]float64, len(s.Columns))},
		numbers: numberReader{
			decimal: o.Decimal, given: o.Decimal != 0, notations: make([]ingest.Notation, len(s.Columns)),
		},
		rowsMax: min(RowsMax, tableValuesMax/len(s.Columns)),
	}
	if err := r.setOptions(o); err != nil {
		return nil, err
	}

	read := r.readExact
	if s.Private() {
		read = r.readPrivate
	}
	if err := read(from, o); err != nil {
		return nil, err
	}

	switch notice := r.rows.SheetNotice(); {
	case notice == "":
	case o.Sheet == "":
		r.notef("%s%s. Copy all rows into one sheet, or confirm the choice with --sheet.", warning, notice)
	default:
		r.notef("Of the workbook, %s.", notice)
	}
	return r.table, nil
}

func (r *reader) readExact(from io.Reader, o ReadOptions) (err error) {
	s := r.table.study
	r.rows, err = ingest.OpenRows(from, o.Encoding, o.Sheet, strings.Join(s.names(), ","), r.known)
	if err != nil {
		return err
	}
	for _, a := range s.Analyses {
		if a.regression() {
			r.rowsMax = min(r.rowsMax, tableValuesMax/len(s.terms(a.columns())))
		}
	}
	if err := r.header(); err != nil {
		return err
	}

	for cells, err := range r.rows.All() {
		if err == nil {
			err = r.row(cells)
		}
		if err != nil {
			return err
		}
	}

	for _, text := range r.rows.LayoutWarnings() {
		r.notef("In the table, %s.", text)
	}
	r.table.Notes = slices.Concat(r.table.Notes, r.unread.notes(), r.people.notes())
	if err := r.finish(); err != nil {
		return err
	}
	r.table.Notes = append(r.table.Notes, r.table.smallPairs("rows")...)
	return nil
}

// known reports whether a cell of the header names a declared column.
func (r *reader) known(name string) bool {
	return r.names[foldName(name)] || r.names[foldName(withoutUnit(name))]
}

// reader fills a [Table].
type reader struct {
	table   *Table
	rows    *ingest.Rows
	rowsMax int
	numbers numberReader
	// names has the folded names under which the file may have the declared columns.
	names map[string]bool
	// sources has the position in the file of each declared column, or -1 if lacking has it.
	sources []int
	lacking []int
	// person is [ReadOptions.Person].
	person string
	people people
	unread unread
	// unreadable has an entry for each column of a private study.
	unreadable []unreadableCells
	// matchers find the values of each column.
	matchers []*matcher
	// headers has the name that the options give each declared column, or "".
	headers []string
	// recodings has the recodings of each declared column, by [recodingKey].
	recodings []map[string][]Recoding
	// absent, spellings and codes have an entry for each declared column. They serve only the notes.
	absent    []marks
	spellings []spellings
	codes     []missingCodes
	// deferred has the numbers that wait for the decimal separator.
	deferred []deferredCell
}

// deferredCell is a number such as 1,234.
type deferredCell struct {
	cell        ingest.Cell
	column, row int
}

func (r *reader) notef(format string, args ...any) {
	r.table.Notes = append(r.table.Notes, fmt.Sprintf(format, args...))
}

// withoutUnit removes a unit in brackets from the end of a column's name.
func withoutUnit(name string) string {
	if at := strings.IndexAny(name, "(["); at > 0 && strings.ContainsAny(name[len(name)-1:], ")]") {
		return name[:at]
	}
	return name
}

func (r *reader) header() error {
	t := r.table
	for i, c := range t.study.Columns {
		r.matchers = append(r.matchers, newMatcher(&c))
		if slices.Contains(r.lacking, i) {
			r.sources = append(r.sources, -1)
			continue
		}

		source, err := r.source(cmp.Or(r.headers[i], c.Name))
		if err != nil {
			return err
		}
		if first := slices.Index(r.sources, source); first >= 0 {
			return r.rows.Columns[source].Errorf("the study reads this column twice, as %q and as %q: "+
				"ask its owner to declare it once", t.study.Columns[first].Name, c.Name)
		}
		r.sources = append(r.sources, source)
	}
	t.missing = make([]int64, len(r.sources))
	for i, header := range r.rows.Columns {
		name := abi.Printable(strings.Join(strings.Fields(header.Text), " "), nameBytesMax)
		if slices.Contains(r.sources, i) {
			t.Read = append(t.Read, name)
		} else if name != "" {
			t.NotRead = append(t.NotRead, name)
		}
	}
	return r.findPeople()
}

// source returns the position in the file of a declared column.
func (r *reader) source(name string) (int, error) {
	headers := r.rows.Columns
	i, err := ingest.FindColumn(name, ingest.Texts(headers), sameName,
		func(name, header string) bool { return sameName(name, withoutUnit(header)) })
	if e, ok := errors.AsType[*ingest.AmbiguousColumnError](err); ok {
		return 0, headers[e.Second].Errorf("two columns are called %q: rename or remove one", name)
	}
	if i >= 0 {
		if !sameName(name, headers[i].Text) {
			r.notef("The column %.60q is read as %s: check that the study means the same unit.",
				headers[i].Text, name)
		}
		return i, nil
	}
	var all, unused []string
	for _, h := range headers {
		text := abi.Printable(h.Text, nameBytesMax)
		if all = append(all, text); r.table.study.Column(text) == nil {
			unused = append(unused, text)
		}
	}
	if near, ok := suggest.Near(name, unused); ok {
		return 0, headers[0].Errorf("the table has no column %q: if %q is that column, rename it "+
			"or name it with --column", name, near)
	}
	remedy := "add it"
	if r.table.study.Private() {
		remedy = "declare that with --absent"
	}
	return 0, headers[0].Errorf("the table has no column %q: %s, or name one of %s with --column",
		name, remedy, ingest.List(all))
}

// isTotal reports whether a row is labelled as the total of the others.
func isTotal(cells []ingest.Cell) bool {
	switch strings.ToLower(strings.Trim(cells[0].Text, " :")) {
	case "total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtergebnis", "合計", "総計":
		return true
	}
	return false
}

// isTotal reports whether a row is a total, and not one whose first column has such a value. It
// records the totals.
func (r *reader) isTotal(cells []ingest.Cell) bool {
	first := slices.Index(r.sources, 0)
	if !isTotal(cells) || first >= 0 && r.matchers[first].find(cells[0].Text) >= 0 {
		return false
	}

	r.unread.totals.add(cells)
	return true
}

func (r *reader) row(cells []ingest.Cell) error {
	t := r.table
	// In a workbook, cells beside the table are notes: they cannot have shifted the others.
	if n := len(r.rows.Columns); len(cells) > n && r.rows.Sheet == "" {
		return cells[n].Errorf("the row has %d cells, but there are %d columns: quote any cell that "+
			"contains the separator", len(cells), n)
	}
	if t.Rows == r.rowsMax {
		return cells[0].Errorf("the table has more than %d rows, the limit for this study", r.rowsMax)
	}
	if r.isTotal(cells) || !r.people.admit(cells) {
		return nil
	}

	r.unread.addNameless(r.rows.Columns, cells)
	for column, source := range r.sources {
		v, present, err := r.cell(column, cells[source])
		if err != nil {
			return err
		}
		if !present {
			v = math.NaN()
			t.missing[column]++
		}
		t.data[column] = append(t.data[column], v)
	}
	t.Rows, t.lines = t.Rows+1, append(t.lines, cells[0].Line)
	return nil
}

// separate takes the incomplete rows out of the table.
func (t *Table) separate() {
	var complete, incomplete []int
	for row, all := 0, t.study.indexes(t.study.names()); row < t.Rows; row++ {
		if t.has(row, all) {
			complete = append(complete, row)
		} else {
			incomplete = append(incomplete, row)
		}
	}
	if incomplete == nil {
		return
	}
	t.incomplete = t.subset(incomplete)
	if t.study.countsMissing() {
		t.admit()
	}
	kept := t.subset(complete)
	t.Rows, t.LeftOut, t.data, t.lines = kept.Rows, len(incomplete), kept.data, kept.lines
}

// finish reads the deferred numbers, and checks the table as a whole.
func (r *reader) finish() error {
	t := r.table
	if err := r.numbers.finish(r.rows); err != nil {
		return err
	}
	for _, d := range r.deferred {
		c := &t.study.Columns[d.column]
		v, err := ingest.Number(d.cell.Text, r.numbers.decimal)
		if err != nil {
			return d.cell.Errorf("%s: %v", c.Name, err)
		}
		if err := c.checkRange(d.cell, v); err != nil {
			return err
		}
		t.data[d.column][d.row] = v
	}
	if t.Rows == 0 {
		return errors.New("the table has a header, but no rows")
	}
	t.separate()
	if worst := slices.Max(t.missing); t.Rows == 0 {
		return fmt.Errorf("no row has all of the study's values: %s is missing in %d of %d rows; "+
			"ask the owner to drop that column, or for a private study",
			t.study.Columns[slices.Index(t.missing, worst)].Name, worst, t.LeftOut)
	}
	r.noteValues()
	if r.rows.Encoding != "" {
		r.notef("The file is read as %s; --encoding chooses another encoding.", r.rows.Encoding)
	}
	if len(r.rows.Hidden) > 0 {
		r.notef("Rows that the sheet hides or filters out are included: %d, from row %d.",
			len(r.rows.Hidden), r.rows.Hidden[0])
	}
	return nil
}

// warning begins a note that a site must see before it consents.
const warning = "Warning: "

// IsWarning reports whether one of [Table.Notes] suggests that the table is misread, or that its
// people are not protected.
func IsWarning(note string) bool { return strings.HasPrefix(note, warning) }
