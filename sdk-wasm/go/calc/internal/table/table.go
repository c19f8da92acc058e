// Package table reads the CSV files of a Brain. It does without encoding/csv, which would add
// package fmt and a third of its size to every module.
package table

import (
	"errors"
	"math"
	"strconv"
	"strings"
)

// A Table has named rows of equally many finite numbers.
type Table struct {
	// Columns has the header's name for each column of numbers, and Names that of each row.
	Columns []string
	Names   []string
	Rows    [][]float64
}

// Parse reads a header, and then rows of a name and numbers, separated by commas.
func Parse(text string) (*Table, error) {
	text = strings.TrimPrefix(text, "\ufeff")

	t := new(Table)
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}

		cells, err := split(line)
		switch {
		case err != nil:
		case t.Columns == nil:
			t.Columns, err = cells[1:], checkHeader(cells)
		default:
			err = t.addRow(cells)
		}
		if err != nil {
			return nil, errors.New("line " + strconv.Itoa(i+1) + " " + err.Error())
		}
	}

	if len(t.Rows) == 0 {
		return nil, errors.New("has no rows; it needs a header, and rows of a name and numbers")
	}
	return t, nil
}

// checkHeader refuses a first line that looks like a row, which would otherwise be lost. Columns
// may be numbered, as pandas does it.
func checkHeader(cells []string) error {
	if len(cells) < 2 {
		return errors.New("has only one column; separate the name and the numbers with commas")
	}

	fromZero, fromOne := true, true
	for i, cell := range cells[1:] {
		if _, err := strconv.ParseFloat(cell, 64); err != nil {
			return nil //nolint:nilerr // A cell that is not a number shows that this is a header.
		}
		fromZero = fromZero && cell == strconv.Itoa(i)
		fromOne = fromOne && cell == strconv.Itoa(i+1)
	}

	unnamed := cells[0] == "" || strings.EqualFold(cells[0], "name")
	if unnamed && (fromZero || fromOne) {
		return nil
	}
	return errors.New("has numbers, but must be a header; begin the file with one such as name,x0,x1")
}

func (t *Table) addRow(cells []string) error {
	columns := 1 + len(t.Columns)
	if len(cells) != columns {
		return errors.New("has " + strconv.Itoa(len(cells)) + " cells, but the header has " +
			strconv.Itoa(columns))
	}

	// A table without names would lose its first column. Whole numbers are fine as names.
	name := cells[0]
	_, notNumber := strconv.ParseFloat(name, 64)
	if name == "" || notNumber == nil && strings.Contains(name, ".") {
		return errors.New("does not begin with a name; add a first column with the name of each row")
	}

	row := make([]float64, columns-1)
	for i, cell := range cells[1:] {
		v, err := strconv.ParseFloat(cell, 64)
		if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
			return errors.New("has " + strconv.Quote(cell) + " in column " + strconv.Itoa(i+2) +
				", which is not a finite number with a decimal point")
		}
		row[i] = v
	}

	t.Names = append(t.Names, name)
	t.Rows = append(t.Rows, row)
	return nil
}

// split returns the cells of a line. A quoted cell may contain commas and doubled quotes.
func split(line string) ([]string, error) {
	var cells []string
	start, quoted := 0, false
	for i := range len(line) {
		if line[i] == '"' {
			quoted = !quoted
		} else if line[i] == ',' && !quoted {
			cells = append(cells, unquote(line[start:i]))
			start = i + 1
		}
	}

	if quoted {
		return nil, errors.New("has a quote that is not closed; a cell cannot span lines")
	}
	return append(cells, unquote(line[start:])), nil
}

func unquote(cell string) string {
	cell = strings.TrimSpace(cell)
	if len(cell) < 2 || cell[0] != '"' || cell[len(cell)-1] != '"' {
		return cell
	}
	return strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`)
}

// StandIn returns the text of a table with the same names and shape, whose numbers are all v.
func (t *Table) StandIn(v float64) string {
	numbers := strings.Repeat(","+strconv.FormatFloat(v, 'g', -1, 64), len(t.Columns))

	var text strings.Builder
	text.WriteString("name")
	for _, column := range t.Columns {
		text.WriteString("," + quote(column))
	}
	for _, name := range t.Names {
		text.WriteString("\n" + quote(name) + numbers)
	}
	return text.String()
}

func quote(cell string) string { return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"` }
