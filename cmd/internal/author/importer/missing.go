package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// dropEmpty leaves out the rows without a number that the model needs: it answers nothing to them,
// and clients will refuse such a request.
func (t *table) dropEmpty(m *onnx.Model) error {
	for i := range t.client.columns {
		col := &t.client.columns[i]
		gap := func(row []cell) bool { return math.IsNaN(row[i].number) }
		if !slices.ContainsFunc(t.rows, gap) {
			continue
		}
		if col.empty = t.client.copes(m, t.rows[0], i); col.empty {
			continue
		}
		before := len(t.rows)
		t.keep(func(row int) bool { return !gap(t.rows[row]) })
		gone := fmt.Sprintf("%q is empty in %d rows, and the model does not impute missing values",
			col.name, before-len(t.rows))
		if len(t.rows) < rowsMin {
			return Problem{gone, "fill in the cells, or train the model with a SimpleImputer"}
		}
		t.unread = append(t.unread, gone)
	}
	return nil
}

// copes reports whether a model answers a row that has no number in a column.
func (c *client) copes(m *onnx.Model, like []cell, column int) bool {
	row := slices.Clone(like)
	for i, col := range c.columns {
		if math.IsNaN(row[i].number) {
			row[i].number = (col.low + col.high) / 2
		}
	}
	row[column].number = math.NaN()
	numbers := answerOf(m).numbers
	if numbers == "" {
		return true
	}
	values, err := m.Run(c.given([][]cell{row}), numbers)
	return err != nil || !slices.ContainsFunc(values[numbers].Values, math.IsNaN)
}
