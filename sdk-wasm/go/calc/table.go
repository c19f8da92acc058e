package calc

import (
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/table"
)

// allColumns stands for the index of a column in a table that has all of them.
const allColumns = -1

// A Table holds the rows of a CSV file in the Brain's directory. The file has a header, and then
// rows of a name and equally many cells:
//
//	name,x,y,note
//	north,0,1,uphill
//	east,1,0,
//
// A row consists of the columns of numbers, and leaves out those of text. A column that has both
// is a mistake, unless you only use other columns, with [Table.Column].
type Table struct{ view *view }

// A view is a whole table, or one of its columns. It makes each part when it is first used, since
// a client runs the function for every request.
type view struct {
	formula *formula.Formula
	file    *formula.Table
	// column is the index among the columns of numbers, or allColumns.
	column int

	rows    []Value
	columns map[string]*view
	// positions has the index of each name, or -1 if several rows have it.
	positions map[string]int
	numbered  *numbered
	// unknown has the numbers of every row of an outline.
	unknown []float64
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
// module does not depend on the real ones. The range and the names of the rows and of the columns
// of numbers are public, and every decrypted value tells its client something about the numbers.
func (b *Brain) SecretTable(file string, low, high float64) Table {
	return b.readTable(&formula.Table{File: file, Secret: true, Limits: limitsOf(low, high)})
}

func (b *Brain) readTable(declared *formula.Table) Table {
	f, file := b.formula, declared.File
	if slices.ContainsFunc(f.Tables, func(t *formula.Table) bool { return t.File == file }) {
		formula.Fail(file + " is already read; keep the table in a variable")
	}

	content, err := b.source.Read(file)
	if err != nil {
		formula.Fail(file + " " + err.Error())
	}
	declared.Content, declared.Site = content, f.Here()
	f.Tables = append(f.Tables, declared)

	var bytes int
	for _, t := range f.Tables {
		bytes += t.Content.Bytes
	}
	if bytes > table.BytesMax {
		formula.Fail(file + " " + table.ErrTooLarge.Error())
	}

	// The names are public, so they must not be a secret table's first column of numbers.
	if declared.Secret && content.Nameless != nil {
		formula.Fail(file + " " + content.Nameless.Error())
	}
	if declared.Secret {
		checkSecretNumbers(declared)
	}
	return Table{&view{formula: f, file: declared, column: allColumns}}
}

func checkSecretNumbers(t *formula.Table) {
	columns := t.Content.Columns
	for i, v := range t.Content.Numbers {
		if !t.Limits.Contains(interval.Point(v)) {
			formula.Fail("row " + strconv.Quote(t.Content.Names[i/len(columns)]) + " of " + t.File +
				" has " + interval.Text(v) + " in the column " + strconv.Quote(columns[i%len(columns)]) +
				", outside " + t.Limits.String() + "; widen the range, or remove a column that is not used")
		}
	}
}

// Names returns the name of each row. Several rows may have the same.
func (t Table) Names() []string { return slices.Clone(t.use().file.Content.Names) }

// Rows returns the numbers of each row.
func (t Table) Rows() []Value {
	v := t.use()
	content := v.file.Content

	// Nothing else would show that a table without names has lost its first column.
	if v.column == allColumns && content.Nameless != nil {
		v.fail(content.Nameless.Error())
	}

	rows := make([]Value, len(content.Names))
	for i := range rows {
		rows[i] = v.row(i)
	}
	return rows
}

// Row returns the numbers of the one row with that name.
func (t Table) Row(name string) Value {
	v := t.use()
	if v.positions == nil {
		v.positions = positionsOf(v.file.Content.Names)
	}

	index, found := v.positions[name]
	if !found {
		v.fail("has no row " + strconv.Quote(name) + "; add it, or correct the name")
	}
	if index < 0 {
		v.fail("has more than one row " + strconv.Quote(name) + "; rename one")
	}
	return v.row(index)
}

// Column returns a table that has only the column with that name, so that each row is one number.
// For all of them as a vector, write calc.Join(t.Column(name).Rows()...).
func (t Table) Column(name string) Table {
	v := t.use()
	if v.columns == nil {
		v.columns = make(map[string]*view)
	}

	if v.columns[name] == nil {
		v.columns[name] = &view{formula: v.formula, file: v.file, column: v.findColumn(name)}
	}
	return Table{v.columns[name]}
}

func (t Table) use() *view {
	if t.view == nil {
		formula.Fail("this Table was declared but never set; assign the result of b.Table")
	}
	return t.view
}

func (v *view) findColumn(name string) int {
	content := v.file.Content
	for _, other := range content.Others {
		if other.Name == name {
			v.fail(other.Fault.Error())
		}
	}

	index := slices.Index(content.Columns, name)
	if index < 0 || v.column != allColumns && v.column != index {
		v.fail("has no column " + strconv.Quote(name) + " after that of the names; add it, correct " +
			"the name, or remove any title above the header")
	}
	if slices.Contains(content.Columns[index+1:], name) {
		v.fail("has more than one column " + strconv.Quote(name) + "; rename one")
	}
	return index
}

// width returns the length of a row.
func (v *view) width() int {
	if v.column == allColumns {
		return len(v.file.Content.Columns)
	}
	return 1
}

func (v *view) row(index int) Value {
	if v.rows == nil {
		v.prepareRows()
	}
	if v.rows[index].node != nil {
		return v.rows[index]
	}

	t := v.file
	n := &formula.Node{
		Op: formula.Literal, Length: v.width(), Values: v.unknown,
		Table: t, Start: index*len(t.Content.Columns) + max(v.column, 0),
	}
	if t.Content.Numbers != nil {
		n.Values = slices.Clip(t.Content.Numbers[n.Start:][:n.Length])
	}
	if t.Secret {
		n.Place, n.Secret, n.Limits = formula.Model, true, t.Limits
		t.Rows = append(t.Rows, n)
	}

	v.rows[index] = Value{node: v.formula.AppendAt(n, t.Site)}
	return v.rows[index]
}

func (v *view) prepareRows() {
	content := v.file.Content
	if v.column == allColumns {
		v.leaveOutText()
	}
	checkLength(v.width())

	v.rows = make([]Value, len(content.Names))
	if content.Numbers == nil {
		// If a client did compute with them, no range check would pass.
		v.unknown = slices.Repeat([]float64{math.NaN()}, v.width())
	}
}

// leaveOutText fails unless all that a whole row leaves out is text.
func (v *view) leaveOutText() {
	for _, other := range v.file.Content.Others {
		if !other.Text {
			v.fail(other.Fault.Error() + "; if you do not need that column, remove it, or choose " +
				"others with Column")
		}
		if other.Name != "" {
			v.file.LeftOut = append(v.file.LeftOut, other.Name)
		}
	}
}

func (v *view) fail(text string) { formula.Fail(v.file.File + " " + text) }

// positionsOf returns the index of each name, or -1 for one that occurs more than once.
func positionsOf(names []string) map[string]int {
	positions := make(map[string]int, len(names))
	for i, name := range names {
		if _, repeated := positions[name]; repeated {
			i = -1
		}
		positions[name] = i
	}
	return positions
}
