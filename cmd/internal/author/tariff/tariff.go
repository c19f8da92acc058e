// Package tariff reads a table of bins with their points or rating factors, as spreadsheets save
// it. docs/reference/tariff-tables.md has the format.
package tariff

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// Options say how to read a file that does not show it. The zero value suits most files.
type Options struct {
	Encoding, Sheet string
	Decimal         ingest.Decimal
}

// An entry is a row of the table.
type entry struct {
	// at is its first cell.
	at ingest.Cell
	// variables and bins have one or two elements, or none for the base value.
	variables []string
	bins      []bin
	// value is the entry's part of the sum, and so the logarithm of a factor.
	value float64
}

// A reader converts a table to a model.
type reader struct {
	table *ingest.Table
	// columns has the index of each column by its role.
	columns map[string]int
	// kind is the role of the column of values.
	kind    string
	decimal ingest.Decimal
	model   *additive.Model
}

// Read returns the model in a table. Its fields accept exactly the values that have a bin.
func Read(raw []byte, o Options) (*additive.Model, error) {
	file, err := ingest.Open(raw, o.Encoding, o.Sheet)
	if err != nil {
		return nil, err
	}
	table, err := file.Table("variable,bin,points", func(name string) bool { return roleOf(name) != "" })
	if err != nil {
		return nil, err
	}
	if len(table.Rows) > additive.LeavesMax {
		return nil, fmt.Errorf("the table has more than %d rows; merge some bins", additive.LeavesMax)
	}

	r := &reader{table: table, decimal: o.Decimal, model: &additive.Model{Intercepts: []float64{0}}}
	if err := r.findColumns(); err != nil {
		return nil, err
	}
	if err := r.inferDecimal(); err != nil {
		return nil, err
	}
	entries, err := r.entries()
	if err != nil {
		return nil, err
	}
	if err := r.addTerms(entries); err != nil {
		return nil, err
	}

	m := r.model
	m.Source = "a table of " + r.kind
	switch r.kind {
	case rolePoints:
		m.Target = "points"
		return m, nil
	case roleFactors:
		m.Target = "premium"
		return m, m.SetLink("log", 0)
	default:
		m.Target = "probability"
		return m, m.SetLink("logit", 0)
	}
}

// The roles of columns. Those of a second variable end in " 2".
const (
	roleVariable, roleBin                  = "variable", "bin"
	roleFrom, roleAbove, roleTo, roleBelow = "from", "above", "to", "below"
	rolePoints, roleFactors, roleLogOdds   = "points", "factors", "log-odds"
)

// roleOf returns the role of a column with a name, or "".
func roleOf(name string) string {
	name = ingest.FoldColumn(name)
	for _, role := range []struct{ name, spellings string }{
		{roleVariable, "variable column characteristic feature"},
		{roleBin, "bin band level category attribute"},
		{roleFrom, "from"},
		{roleAbove, "above"},
		{roleTo, "to upto"},
		{roleBelow, "below"},
		{rolePoints, "points score"},
		{roleFactors, "factor relativity multiplier"},
		{roleLogOdds, "logodds"},
	} {
		for spelling := range strings.FieldsSeq(role.spellings) {
			switch name {
			case spelling, spelling + "1":
				return role.name
			case spelling + "2":
				return role.name + " 2"
			}
		}
	}
	return ""
}

// findColumns assigns the roles of the table's columns.
func (r *reader) findColumns() error {
	r.columns = make(map[string]int)
	var ignored []string

	for i, header := range r.table.Columns {
		role := roleOf(header.Text)
		isValue := slices.Contains([]string{rolePoints, roleFactors, roleLogOdds}, role)
		earlier, repeated := r.columns[role]
		if isValue && r.kind != "" {
			earlier, repeated = r.columns[r.kind], true
		}

		switch {
		case role == "":
			ignored = append(ignored, header.Text)
			continue
		case repeated:
			return header.Errorf("the columns %.40q and %.40q have the same meaning; remove or rename one",
				r.table.Columns[earlier].Text, header.Text)
		case isValue:
			r.kind = role
		}
		r.columns[role] = i
	}

	has := func(role string) bool {
		_, ok := r.columns[role]
		return ok
	}
	if !has(roleVariable) || r.kind == "" ||
		!slices.ContainsFunc([]string{roleBin, roleFrom, roleAbove, roleTo, roleBelow}, has) {
		return fmt.Errorf(`a table of bins needs the columns "variable", "bin", and one of "points", `+
			`"factor" and "log-odds", but this one has %s; see docs/tariffs.md`,
			ingest.List(ingest.Texts(r.table.Columns)))
	}

	if ignored = slices.DeleteFunc(ignored, func(name string) bool { return name == "" }); len(ignored) > 0 {
		r.model.Notes = append(r.model.Notes, "the model does not use the table's columns "+
			ingest.List(ignored))
	}
	if len(r.table.Hidden) > 0 {
		r.model.Notes = append(r.model.Notes,
			fmt.Sprintf("the model includes the %d rows that the sheet hides", len(r.table.Hidden)))
	}
	return nil
}

// cell returns a row's cell with a role. It is empty if the table has no such column.
func (r *reader) cell(row []ingest.Cell, role string) ingest.Cell {
	if at, ok := r.columns[role]; ok {
		return row[at]
	}
	return ingest.Cell{Line: row[0].Line, Column: row[0].Column}
}

// inferDecimal finds the decimal separator from the column of values, unless it is known.
func (r *reader) inferDecimal() error {
	if r.decimal != 0 {
		return nil
	}

	var notation ingest.Notation
	for _, row := range r.table.Rows {
		notation.Add(r.cell(row, r.kind))
	}

	// Without evidence, a number such as 1,250 stays ambiguous, and is refused where it occurs.
	var err error
	usual := ingest.UsualDecimal(r.table.Separator, r.table.Sheet)
	r.decimal, err = ingest.InferDecimal([]ingest.Notation{notation}, usual)
	if r.decimal == 0 && usual == '.' {
		r.decimal = usual
	}
	return err
}

// entries parses the rows.
func (r *reader) entries() ([]entry, error) {
	var entries []entry
	var previous []string

	for _, row := range r.table.Rows {
		if len(row) > len(r.table.Columns) {
			return nil, row[len(r.table.Columns)].Errorf("the row has more cells than the header; put " +
				"quotes around a bin or a number that contains the separator")
		}
		for _, at := range slices.Sorted(maps.Values(r.columns)) {
			if err := checkKind(row[at]); err != nil {
				return nil, err
			}
		}

		e, err := r.entry(row, previous)
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
		previous = e.variables
	}
	return entries, nil
}

// checkKind refuses a cell that a spreadsheet could not compute, or has changed.
func checkKind(c ingest.Cell) error {
	switch c.Kind {
	case ingest.CellError, ingest.CellFormula, ingest.CellOpaque:
		return c.Errorf("the cell has %.40q in place of a value; correct it, and save the file again", c.Text)
	case ingest.CellDate:
		return errDate(c)
	default:
		return nil
	}
}

// entry parses a row. An empty variable continues the previous row's, as in merged cells.
func (r *reader) entry(row []ingest.Cell, previous []string) (entry, error) {
	e := entry{at: r.cell(row, roleVariable)}
	for i, suffix := range []string{"", " 2"} {
		variable := r.cell(row, roleVariable+suffix)
		b, err := r.bin(row, suffix)
		if err != nil {
			return e, err
		}

		// R writes NA into the empty cells of the base value, and of a second variable.
		name := variable.Text
		if (isBase(name) || i == 1 && name == "NA") && b.cell.Text == "NA" {
			b = bin{}
			if i == 1 {
				name = ""
			}
		}
		if name == "" && b.kind != binNone && i < len(previous) {
			name = previous[i]
		}
		switch {
		case i == 0 && isBase(name) && b.kind == binNone, i == 1 && name == "" && b.kind == binNone:
			continue
		case name == "" || len(e.variables) < i:
			return e, variable.Errorf(`the row has no variable; name one, or write "base" for the base value`)
		case b.kind == binNone:
			return e, variable.Errorf(`%.80q has no bin in this row; write a band, a category, "missing", `+
				`"else" or "per unit"`, name)
		}

		e.variables = append(e.variables, name)
		e.bins = append(e.bins, b)
	}

	var err error
	e.value, err = r.value(r.cell(row, r.kind), e.bins)
	return e, err
}

func isBase(variable string) bool {
	names := []string{"base", "basepoints", "baserate", "intercept", "(intercept)", "constant"}
	return slices.Contains(names, ingest.FoldColumn(variable))
}

// value parses the points or the factor of a row with some bins.
func (r *reader) value(c ingest.Cell, bins []bin) (float64, error) {
	if slices.ContainsFunc(bins, func(b bin) bool { return b.kind == binExposure }) {
		if r.kind != roleFactors || c.Text != "" && c.Text != "1" {
			return 0, c.Errorf("an exposure multiplies a table of factors by itself; leave its factor empty")
		}
		return 1, nil
	}

	v, err := r.number(c, c.Text)
	switch {
	case err != nil:
		return 0, err
	case r.kind != roleFactors:
		return v, nil
	case v <= 0:
		return 0, c.Errorf("the factor %.40s is not positive; remove the row if that bin gets no quote",
			c.Text)
	}
	return additive.Log(v), nil
}

// number parses a number that is a cell, or a part of one.
func (r *reader) number(c ingest.Cell, text string) (float64, error) {
	decimal := r.decimal
	if c.Exact {
		decimal = '.'
	}

	v, err := ingest.Number(text, decimal)
	if input, ok := errors.AsType[*ingest.InputError](err); ok {
		return 0, c.Errorf("%.40q: %s", text, input.Text)
	}
	if err == nil && math.IsInf(v, 0) {
		return 0, c.Errorf("%.40q is too large", text)
	}
	return v + 0, err
}
