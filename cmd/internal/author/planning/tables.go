package planning

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// usefulRows is the size of a task that an author is advised to reach first. A full task can need
// several times that limit.
const usefulRows = 128

// A Table says how many rows share a task of a public Brain.
type Table struct {
	// Args is empty if the Table holds for all public arguments.
	Args string `json:"public_arguments"`
	Rows int    `json:"rows"`
	// Errors are those that the rows of a shared task state. It is empty if each row is asked alone.
	Errors []Limit `json:"errors,omitempty"`
	// MoreRows is a larger number that would share a task with the same Plan, and with the limits in
	// Needs. Needs lists only those that are too small now. It is empty if no limit allows more rows.
	MoreRows int     `json:"more_rows"`
	Needs    []Limit `json:"needs,omitempty"`
	// Unlimited reports that the module states no limits, because its choices are older. Its tables
	// then exceed the limits in Needs.
	Unlimited bool `json:"unlimited,omitempty"`
}

// A Limit is an error of the calls of Decrypt on one line.
type Limit struct {
	Line     string  `json:"line"`
	MaxError float64 `json:"max_error"`
}

// String returns a line for the author.
func (t Table) String() string {
	text := fmt.Sprintf("%d rows share a task", t.Rows)
	if t.Rows == 1 {
		text = "each row needs its own task"
	}
	if t.Args != "" {
		text = t.Args + ": " + text
	}

	if t.Errors != nil {
		text += ", with ± " + listLimits(t.Errors)
	}

	switch {
	case t.Needs == nil:
		return text
	case t.Unlimited:
		return fmt.Sprintf("%s; delete %s to keep them within the limit", text, ChoicesFile)
	default:
		return fmt.Sprintf("%s; this Plan would take %d with a limit of %s", text, t.MoreRows,
			listLimits(t.Needs))
	}
}

func listLimits(limits []Limit) string {
	list := make([]string, len(limits))
	for i, limit := range limits {
		list[i] = fmt.Sprintf("%g at %s", limit.MaxError, limit.Line)
	}
	return strings.Join(list, " and ")
}

// Tables returns a Table for each combination of public arguments, or one for all. A sealed Brain
// has none.
func (b *Brain) Tables() ([]Table, error) {
	if b.description.sealed() {
		return nil, nil
	}

	var tables []Table
	for _, t := range b.trials {
		table, err := t.table(b.Manifest.ToleranceBits, b.limits != nil)
		if err != nil {
			return nil, fmt.Errorf("find the rows of a task%s: %w", t.where(), err)
		}
		tables = append(tables, table)
	}

	return merge(tables, len(tables), func(table Table) Table {
		table.Args = ""
		return table
	}), nil
}

func (t *trial) table(toleranceBits int, limited bool) (Table, error) {
	m := *t.manifest
	m.ToleranceBits = toleranceBits

	compiled := t.compileMany(&m)
	if compiled == nil {
		return Table{Args: t.arguments(), Rows: 1, MoreRows: 1}, nil
	}

	// Without limits, clients give each row one place.
	layout := stated.Dense(compiled.Plan.Params, m.Outputs, compiled.Places)
	more := layout
	if limited {
		var err error
		if layout, err = stated.Within(t.limits(), &m, nil, compiled); err != nil {
			return Table{}, err
		}
		if layout.Rows() < usefulRows {
			more.RowsMax = min(more.RowsMax, usefulRows)
		}
		more.Copies = more.Places / more.Rows()
	}

	now, err := t.withCopies(&m, compiled, layout.Copies)
	if err != nil {
		return Table{}, err
	}
	fuller, err := t.withCopies(&m, compiled, more.Copies)
	if err != nil {
		return Table{}, err
	}

	table := Table{Args: t.arguments(), Rows: layout.Rows(), Unlimited: !limited}
	if !layout.Alone() {
		table.Errors = now.errorsWhere(func(Accuracy) bool { return true })
	}

	// Clients keep exact whole numbers exact, whatever the limit is.
	if !limited || !fuller.endsExactnessOf(t) {
		table.Needs = fuller.errorsWhere(func(a Accuracy) bool { return a.Error > a.MaxError })
	}

	table.MoreRows = table.Rows
	if table.Needs != nil {
		table.MoreRows = more.Rows()
	}
	return table, nil
}

// compileMany returns the Plan for many questions, or nil if nodes register none.
func (t *trial) compileMany(m *abi.Manifest) *fhe.Compiled {
	options := t.compiler.Many().OptionsFor(m, nil)
	options.Undigested = true

	compiled, err := squeeze.CompileWith(t.program, t.model, encode.New(), options)
	if err != nil {
		return nil
	}

	noise, err := compiled.Noise()
	if err != nil || noise.Check(m.Outputs, m.ToleranceBits) != nil {
		return nil
	}
	return compiled
}

// withCopies returns the trial with the errors of a table whose rows have some copies.
func (t *trial) withCopies(m *abi.Manifest, many *fhe.Compiled, copies int) (*trial, error) {
	grids, err := stated.GridsOfCopies(m, m.Outputs, many, copies)
	if err != nil {
		return nil, err
	}

	table, rounded := *t, stated.Rounded(grids.Proven)
	table.encryption = make([]float64, len(t.Outputs))
	for i, o := range t.Outputs {
		table.encryption[i] = rounded[o.Name] * o.Unit
	}
	return &table, nil
}

// endsExactnessOf reports whether a whole number that is exact in another trial has an error here.
func (t *trial) endsExactnessOf(other *trial) bool {
	for i := range t.Outputs {
		if other.exact(i) && t.roundedError(i) > 0 {
			return true
		}
	}
	return false
}

// errorsWhere returns the largest error on each line, among the outputs that pass a test.
func (t *trial) errorsWhere(passes func(Accuracy) bool) (list []Limit) {
	for _, a := range t.accuracy() {
		if !passes(a) {
			continue
		}

		known := slices.IndexFunc(list, func(l Limit) bool { return l.Line == a.Line })
		if known < 0 {
			known = len(list)
			list = append(list, Limit{Line: a.Line})
		}
		list[known].MaxError = max(list[known].MaxError, roundUp(a.Error))
	}
	return list
}
