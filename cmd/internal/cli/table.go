package cli

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// Table prints rows in aligned columns.
type Table struct {
	Headers []string
	// Rows has the cells, which are formatted as by [fmt.Sprint].
	Rows [][]any
}

// NewTable returns a table without rows.
func NewTable(headers ...string) *Table { return &Table{Headers: headers} }

// Row appends a row.
func (t *Table) Row(cells ...any) { t.Rows = append(t.Rows, cells) }

// Print prints the table to standard output. Its cells may be foreign text.
func (t *Table) Print(env *Env) error {
	w := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, strings.Join(t.Headers, "\t"))
	for _, r := range t.Rows {
		cells := make([]string, len(r))
		for i, c := range r {
			cells[i] = display.Plain(fmt.Sprint(c))
		}
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}

	if err := w.Flush(); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}
