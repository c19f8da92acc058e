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

// A Table says how many rows share a task of a public Brain.
type Table struct {
	// Args is empty if the Table holds for all public arguments.
	Args string `json:"public_arguments"`
	Rows int    `json:"rows"`
	// MostRows is the number that would with the same Plan, and with the limits in Needs. Needs lists
	// only those that are too small now. It is empty if no limit allows more rows.
	MostRows int     `json:"most_rows"`
	Needs    []Limit `json:"needs,omitempty"`
	// Unlimited reports that the module states no limits, because its choices are older. Its tables
	// then have the errors in Needs.
	Unlimited bool `json:"unlimited,omitempty"`
}

// A Limit is an argument for the calls of Decrypt on one line.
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

	needs := make([]string, len(t.Needs))
	for i, limit := range t.Needs {
		needs[i] = fmt.Sprintf("%g at %s", limit.MaxError, limit.Line)
	}

	switch list := strings.Join(needs, " and "); {
	case list == "":
		return text
	case t.Unlimited:
		return fmt.Sprintf("%s, with ± %s; delete %s to keep them within the limit", text, list,
			ChoicesFile)
	default:
		return fmt.Sprintf("%s; this Plan would take %d with a limit of %s", text, t.MostRows, list)
	}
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
		return Table{Args: t.arguments(), Rows: 1, MostRows: 1}, nil
	}

	// Without limits, clients give each row one place.
	layout := stated.Dense(compiled.Plan.Params, m.Outputs, compiled.Places)
	full := layout
	if limited {
		var err error
		if layout, err = stated.Within(t.limits(), &m, nil, compiled); err != nil {
			return Table{}, err
		}
		full.Copies = full.Places / full.Rows()
	}

	grids, err := stated.GridsOfCopies(&m, m.Outputs, compiled, full.Copies)
	if err != nil {
		return Table{}, err
	}

	table := Table{Args: t.arguments(), Rows: layout.Rows(), MostRows: full.Rows()}
	table.Unlimited = !limited
	table.Needs = t.needs(stated.Rounded(grids.Proven), limited)
	if table.Needs == nil {
		table.MostRows = table.Rows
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

// needs returns the limits that are too small for some errors of encryption. Clients keep exact
// whole numbers exact, so for a limited Brain it returns nil if that is what the errors would end.
func (t *trial) needs(encryption map[string]float64, limited bool) (needs []Limit) {
	table := *t
	table.encryption = make([]float64, len(t.Outputs))
	for i, o := range t.Outputs {
		table.encryption[i] = encryption[o.Name] * o.Unit
	}

	for i, o := range t.Outputs {
		need := table.totalError(i)
		if t.rounds(i) {
			need = max(need, table.roundedError(i))
		}

		if limited && t.exact(i) && table.roundedError(i) > 0 {
			return nil
		}
		if need <= o.Accuracy {
			continue
		}

		known := slices.IndexFunc(needs, func(l Limit) bool { return l.Line == o.Site })
		if known < 0 {
			known = len(needs)
			needs = append(needs, Limit{Line: o.Site})
		}
		needs[known].MaxError = max(needs[known].MaxError, roundUp(need))
	}
	return needs
}
