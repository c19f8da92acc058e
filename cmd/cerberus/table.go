package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// Table prints rows in aligned columns.
type Table struct {
	headers []string
	rows    [][]any
}

func newTable(headers ...string) *Table { return &Table{headers: headers} }

func (t *Table) Row(cells ...any) { t.rows = append(t.rows, cells) }

func (t *Table) print(env *Env) error {
	w := tabwriter.NewWriter(env.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, strings.Join(t.headers, "\t"))
	for _, r := range t.rows {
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
