package calc

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// A Table holds the rows of a CSV file in the Brain's directory. The file has a header, and then
// rows of a name and equally many numbers:
//
//	name,x,y
//	north,0,1
//	east,1,0
type Table struct {
	file           string
	columns, names []string
	rows           []Value
}

// Table reads a file whose numbers are public. They can be used wherever a constant can.
func (b *Brain) Table(file string) Table {
	return b.readTable(&formula.Table{File: file})
}

// SecretTable reads a file whose numbers stay secret, and so seals the Brain: it is published with
// `cerberus seal publish`, and its answers are signed instead of proven. The numbers can only be
// combined with constants and encrypted values.
//
// All numbers must lie from low to high. The build plans for any numbers within that range, so the
// module does not depend on the real ones. The range and the names of rows and columns are
// public, and every decrypted value tells its client something about the numbers.
func (b *Brain) SecretTable(file string, low, high float64) Table {
	return b.readTable(&formula.Table{File: file, Secret: true, Limits: limitsOf(low, high)})
}

func (b *Brain) readTable(declared *formula.Table) Table {
	f, file := b.formula, declared.File
	if slices.ContainsFunc(f.Tables, func(t *formula.Table) bool { return t.File == file }) {
		formula.Fail(file + " is already read; keep the table in a variable")
	}

	text := b.source.Table(file)
	parsed, err := table.Parse(text)
	if err != nil {
		formula.Fail(file + " " + err.Error())
	}

	declared.Site = f.Here()
	declared.Text, declared.Numbers = text, len(parsed.Rows)*len(parsed.Columns)
	if declared.Secret {
		declared.Text = parsed.StandIn(declared.Limits.Low)
	}
	f.Tables = append(f.Tables, declared)

	t := Table{file: file, columns: parsed.Columns, names: parsed.Names}
	for i, numbers := range parsed.Rows {
		row := literal(f, numbers)
		if declared.Secret {
			checkSecretRow(declared, parsed.Names[i], numbers)
			row.node.Place, row.node.Secret, row.node.Limits = formula.Model, true, declared.Limits
		}
		t.rows = append(t.rows, row)
		declared.Rows = append(declared.Rows, row.node)
	}
	return t
}

func checkSecretRow(declared *formula.Table, name string, numbers []float64) {
	if reach := formula.Hull(interval.Points(numbers)); !declared.Limits.Contains(reach) {
		formula.Fail("row " + strconv.Quote(name) + " of " + declared.File + " has the numbers " +
			reach.String() + ", outside " + declared.Limits.String() + "; widen the range")
	}
}

// Names returns the name of each row. Several rows may have the same.
func (t Table) Names() []string { return slices.Clone(t.names) }

// Rows returns the numbers of each row.
func (t Table) Rows() []Value { return slices.Clone(t.rows) }

// Row returns the numbers of the one row with that name.
func (t Table) Row(name string) Value { return t.rows[t.find("row", t.names, name)] }

// Column returns a table that has only the column with that name, so that each row is one number.
// For all of them as a vector, write calc.Join(t.Column(name).Rows()...).
func (t Table) Column(name string) Table {
	index := t.find("column", t.columns, name)

	column := Table{file: t.file, columns: []string{name}, names: t.names}
	for _, row := range t.rows {
		column.rows = append(column.rows, row.At(index))
	}
	return column
}

// Lookup returns the row whose name is the category's value. The table must have exactly one row
// for each value, in any order. For a secret table, the category must be encrypted.
func (t Table) Lookup(category Category) Value {
	category.flags.use()
	values := category.field.Values

	for _, name := range t.names {
		if !slices.Contains(values, name) {
			formula.Fail(t.file + " has a row " + strconv.Quote(name) + ", which is not a value of " +
				category.field.Name + "; add the value, or declare the category with t.Names()...")
		}
	}

	rows := make([]Value, len(values))
	for i, value := range values {
		rows[i] = t.Row(value)
	}
	return category.pick(rows)
}

func (t Table) find(kind string, names []string, name string) int {
	index := slices.Index(names, name)
	if index < 0 {
		formula.Fail(t.file + " has no " + kind + " " + strconv.Quote(name) + "; add it, or correct " +
			"the name")
	}
	if slices.Contains(names[index+1:], name) {
		formula.Fail(t.file + " has more than one " + kind + " " + strconv.Quote(name) + "; rename one")
	}
	return index
}
