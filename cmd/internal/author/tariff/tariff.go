// Package tariff reads a table of bins with their points or rating factors, as spreadsheets save
// it. docs/reference/tariff-tables.md has the format.
package tariff

import (
	"fmt"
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
	known := func(name string) bool { return roleOf(name) != "" }
	table, err := file.Table("variable,bin,points", known)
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
		m.Target, m.Points = "points", true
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
			`"factor" and "log-odds", but this one has %s; see docs/offer/tariffs.md`,
			ingest.List(ingest.Texts(r.table.Columns)))
	}

	ignored = slices.DeleteFunc(ignored, func(name string) bool { return name == "" })
	if len(ignored) > 0 {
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
