package calc

import (
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// A Table holds the rows of a CSV file in the Brain's directory. The file has a header, which is
// ignored, and then rows of a name and equally many numbers:
//
//	name,x,y
//	north,0,1
//	east,1,0
type Table struct {
	file  string
	names []string
	rows  []Value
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
// module does not depend on the real ones. The range, the shape and the names of the rows are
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

	declared.Text, declared.Numbers = text, len(parsed.Rows)*len(parsed.Rows[0])
	if declared.Secret {
		declared.Text = parsed.StandIn(declared.Limits.Low)
	}
	f.Tables = append(f.Tables, declared)

	t := Table{file: file, names: parsed.Names}
	for i, numbers := range parsed.Rows {
		row := literal(f, numbers)
		if declared.Secret {
			checkSecretRow(declared, parsed.Names[i], numbers)
			row.node.Place, row.node.Secret, row.node.Limits = formula.Model, true, declared.Limits
		}
		t.rows = append(t.rows, row)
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
func (t Table) Row(name string) Value {
	index := slices.Index(t.names, name)
	if index < 0 {
		formula.Fail(t.file + " has no row " + strconv.Quote(name) + "; check its first column")
	}
	if slices.Contains(t.names[index+1:], name) {
		formula.Fail(t.file + " has several rows " + strconv.Quote(name) + "; rename them, or use Rows")
	}
	return t.rows[index]
}
