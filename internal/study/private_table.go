package study

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// readPrivate counts the rows of a private study's table.
//
// The guarantee needs each person to change one cell of each table, and nothing else that other
// parties can see. So a row's cells depend only on that row, the header and the options, and no
// value is an error, because a site that stops is noticed.
func (r *reader) readPrivate(from io.Reader, o ReadOptions) (err error) {
	t, s := r.table, r.table.study
	if r.rows, err = ingest.OpenIndependent(from, o.Encoding, o.Sheet, r.known); err != nil {
		return err
	}
	if err := r.header(); err != nil {
		return err
	}

	hasNumbers := slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Cuts != nil })
	if o.Decimal == 0 && r.rows.Separator == ';' && hasNumbers {
		return errors.New(`a table with semicolons can have either decimal separator, and a private ` +
			`study does not guess it from the rows: pass --decimal "," or --decimal "."`)
	}

	r.numbers.decimal, r.numbers.given = cmp.Or(o.Decimal, '.'), o.Decimal != 0
	r.unreadable = make([]unreadableCells, len(s.Columns))
	t.tallies = make([]int64, s.Len())
	crossed := make([][]int, len(s.Analyses))
	for i, a := range s.Analyses {
		crossed[i] = s.indexes(a.On)
	}

	levels := make([]int, len(s.Columns))
	for cells, err := range r.rows.All() {
		switch {
		case err != nil:
			return err
		case len(cells) > len(r.rows.Columns) && r.rows.Sheet == "":
			r.unread.surplus.add(cells)
		case r.isTotal(cells) || !r.people.admit(cells):
		case t.Rows == RowsMax:
			return cells[0].Errorf("the table has more than %d rows, the limit for a site", RowsMax)
		default:
			for column := range levels {
				levels[column] = r.privateLevel(column, cells)
			}
			t.tally(crossed, levels)
			r.unread.addNameless(r.rows.Columns, cells)
		}
	}

	r.notePrivate()
	return nil
}

// tally adds a row to one cell of each table.
func (t *Table) tally(crossed [][]int, levels []int) {
	t.Rows++
	tallies := t.tallies
	for _, columns := range crossed {
		cell, size := 0, 1
		for _, column := range columns {
			values := len(t.study.Columns[column].Values) + 1
			cell = cell*values + levels[column]
			size *= values
		}

		tallies[cell]++
		tallies = tallies[size:]
	}
}

// privateLevel returns the index of a row's value in a column. That of [Missing] is the last.
func (r *reader) privateLevel(column int, cells []ingest.Cell) int {
	level := -1
	if source := r.sources[column]; source >= 0 {
		var readable bool
		level, readable = r.privateCell(column, cells[source])
		if !readable {
			r.unreadable[column].add(cells[source].Text)
		}
	}

	if level < 0 {
		r.table.missing[column]++
		return len(r.table.study.Columns[column].Values)
	}
	return level
}

// privateCell returns the index of a cell's value, or -1 if it has none.
func (r *reader) privateCell(column int, cell ingest.Cell) (level int, readable bool) {
	c, written := &r.table.study.Columns[column], cell.Text
	if to, ok := r.recoded(column, cell); ok {
		cell = ingest.Cell{Text: to}
	}
	defer func() {
		if level < 0 && readable {
			r.absent[column].add(cell.Text)
		}
	}()

	switch {
	case cell.Kind == ingest.CellFormula:
		return -1, false
	case c.Cuts == nil:
		level, readable = r.match(column, cell.Text)
		if level >= 0 {
			r.spellings[column].add(written, c.Values[level])
		}
		return level, readable
	case missing(cell.Text):
		return -1, true
	case cell.Kind == ingest.CellDate:
		return -1, false
	}

	v, err := ingest.Number(cell.Text, r.numbers.decimal)
	if cell.Exact {
		v, err = strconv.ParseFloat(cell.Text, 64)
	} else if err == nil && ingest.DecimalOf(cell.Text) == ',' {
		r.numbers.mixed = true
	}
	if err != nil || !finite(v) {
		// The cell may name its group, as in a synthetic table.
		level = r.matchers[column].find(cell.Text)
		return level, level >= 0
	}
	r.codes[column].add(v)
	return c.group(v), true
}

// notePrivate adds the notes about a private study's table. They stay on the site's machine.
func (r *reader) notePrivate() {
	t := r.table
	t.Notes = slices.Concat(t.Notes, r.unread.notes(), r.people.notes())
	r.noteValues()

	var shares []string
	for column, c := range t.study.Columns {
		if u := r.unreadable[column]; u.count > 0 {
			start := "In"
			if u.count > t.Rows/10 {
				start = warning + "in"
			}
			r.notef("%s %s, %d of %d cells have no declared value and count as missing, such as %s; "+
				"--value translates them.", start, c.Name, u.count, t.Rows, u.examples())
		}
		share := 100 * float64(t.missing[column]) / float64(max(t.Rows, 1))
		shares = append(shares, fmt.Sprintf("%s %.1f %%", c.Name, share))
	}
	r.notef("Missing values: %s.", strings.Join(shares, ", "))

	if r.numbers.mixed && !r.numbers.given {
		r.notef(warning + `some numbers have a decimal comma, but 1.500 is read as one and a half: ` +
			`pass --decimal "," if it means thousands.`)
	}
	if t.Rows == 0 {
		r.notef(warning + "the table has no rows, so its contribution is only noise.")
	}
	if len(r.rows.Hidden) > 0 {
		r.notef("Rows that the sheet hides or filters out are included: %d.", len(r.rows.Hidden))
	}
}
