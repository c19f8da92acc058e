// Package synthetic draws a table from the results of a private study.
//
// It reconciles the noisy tables, fits a log-linear model with a weight for each pair of values,
// and samples that model. All of this is post-processing, so the table has the study's guarantee.
//
// # Caveats
//
// The table keeps only the relations between two columns, and p values that are computed from it
// are invalid. The same results give the same table on one machine.
package synthetic

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/cerberus-host/cerberus/internal/study"
)

// RowsMax bounds the rows of a table.
const RowsMax = 1_000_000

// ErrExact is returned for a study without noise.
var ErrExact = errors.New(`a synthetic table needs a private study, one with "epsilon": rows that ` +
	`are fitted to exact sums can disclose a person`)

// A Table has synthetic rows.
type Table struct {
	// Columns are those that the study counts.
	Columns []Column `json:"columns"`
	Rows    int      `json:"rows"`
	// Distance is the mean total variation distance between the table's pairs of columns and the
	// released ones, after these were reconciled.
	Distance float64 `json:"distance"`
	// Changes lists the labels that [Table.WriteCSV] does not write as the study has them.
	Changes []Change `json:"changes,omitempty"`

	// header has the text for each column's name, and labels that for each of its values.
	header []string
	labels [][]string
	// levels has the index of each row's value, by column.
	levels [][]uint16
}

// A Column compares the released distribution of a column with the synthetic one.
type Column struct {
	Name string `json:"name"`
	// Values omits [study.Missing] if the noise can explain its count.
	Values []string `json:"values"`
	// Released and Synthetic have the share of each value. Synthetic is nil without a table.
	Released  []float64 `json:"released"`
	Synthetic []float64 `json:"synthetic,omitempty"`
}

// Margins returns the released distribution of each column of a private study.
func Margins(s *study.Study, results *study.Results) []Column {
	return reconcile(s, results).columns
}

// Draw returns a table with up to [RowsMax] rows. For 0, it has the estimated number of real rows.
func Draw(s *study.Study, results *study.Results, rows int) (*Table, error) {
	if results.Privacy == nil {
		return nil, ErrExact
	}
	if rows == 0 {
		rows = int(min(max(results.Rows, 1), RowsMax))
	}
	if rows < 0 || rows > RowsMax {
		return nil, fmt.Errorf("a synthetic table has 1 to %d rows, not %d", RowsMax, rows)
	}

	target := reconcile(s, results)
	m := newModel(target)
	m.fit()

	t := &Table{Columns: target.columns, Rows: rows, levels: m.sample(rows)}
	t.label(s)

	for j := range t.Columns {
		c := &t.Columns[j]
		c.Synthetic = make([]float64, len(c.Values))
		for _, level := range t.levels[j] {
			c.Synthetic[level] += 1 / float64(rows)
		}
	}

	for _, p := range target.pairs {
		seen := newGrid(len(p.shares), len(p.shares[0]))
		seen.count(t.levels[p.a], t.levels[p.b])
		for i, row := range seen {
			for k, share := range row {
				t.Distance += math.Abs(share-p.shares[i][k]) / float64(2*len(target.pairs))
			}
		}
	}
	return t, nil
}

// WriteCSV writes the table with a header. A missing value is an empty cell, and a column with cuts
// has its bands.
func (t *Table) WriteCSV(to io.Writer) error {
	w := csv.NewWriter(to)
	_ = w.Write(t.header) // Error reports the first failure.

	record := make([]string, len(t.Columns))
	for row := range t.Rows {
		for j := range record {
			record[j] = t.labels[j][t.levels[j][row]]
		}
		if len(record) > 1 || record[0] != "" {
			_ = w.Write(record)
			continue
		}

		// Package csv would write a blank line, which readers skip.
		w.Flush()
		if _, err := io.WriteString(to, `""`+"\n"); err != nil {
			return err
		}
	}

	w.Flush()
	return w.Error()
}
