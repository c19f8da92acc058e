package inputs

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// setSentinel records the number that an imputer takes for a missing value. The file has it in
// float32, so its shortest decimal is the number that people write.
func (c *Column) setSentinel(v float64) {
	bits := 64
	if v == float64(float32(v)) {
		bits = 32
	}
	c.Empty, c.Absent = true, strconv.FormatFloat(v, 'g', -1, bits)
}

// Sentinel returns the number that stands for a missing value in the column, if there is one.
func (c *Column) Sentinel() (v float64, ok bool) {
	v, err := strconv.ParseFloat(c.Absent, 64)
	return v, err == nil && c.Numeric()
}

// MissingNumber returns the number that the model takes for a missing one.
func (c *Column) MissingNumber() float64 {
	if v, ok := c.Sentinel(); ok {
		return v
	}
	return math.NaN()
}

// findOptional asks the model which numbers may be missing. A number may if imputers or trees
// handle it wherever it leads.
func (t *Table) findOptional() {
	c := t.Client
	base := t.completeRow()
	handled := t.handled(base)
	for i := range c.Columns {
		if col := &c.Columns[i]; col.Formula != nil {
			col.Empty = handled[i]
		}
	}

	for i := range c.Columns {
		col := &c.Columns[i]
		if !col.Numeric() || !col.asked() || col.Empty || col.Use == ColumnSent && !handled[i] {
			continue
		}

		plain := slices.Clone(base)
		plain[i].Number = math.NaN()
		wary := slices.Clone(plain)
		c.compute(plain, false)
		c.compute(wary, true)
		col.Empty = true
		for k := range c.Columns {
			if computed, v := &c.Columns[k], plain[k].Number; computed.Formula != nil &&
				!(num.Identical(v, wary[k].Number) && (num.Identical(v, base[k].Number) || computed.takes(v))) {
				col.Empty = false
			}
		}
	}
}

// completeRow returns the first row, with numbers from other rows in its gaps.
func (t *Table) completeRow() []Cell {
	row := slices.Clone(t.Rows[0])
	for i := range row {
		row[i].Number = 0
		known := func(other []Cell) bool { return num.Finite(other[i].Number) }
		if at := slices.IndexFunc(t.Rows, known); at >= 0 {
			row[i].Number = t.Rows[at][i].Number
		}
	}

	t.Client.compute(row, false)
	return row
}

// handled returns the columns in which the model behind the client's steps answers NaN.
func (t *Table) handled(base []Cell) map[int]bool {
	c := t.Client
	m := t.Client.front.rest
	if !slices.ContainsFunc(m.Nodes, t.handlesGaps) {
		return nil
	}

	var columns []int
	var rows [][]Cell
	for i, col := range c.Columns {
		if col.Numeric() && col.Use == ColumnSent {
			row := slices.Clone(base)
			row[i].Number = math.NaN()
			columns, rows = append(columns, i), append(rows, row)
		}
	}

	var answers num.Grid
	if numbers := graph.AnswerOf(m).Numbers; numbers != "" && rows != nil {
		values, err := m.Run(c.givenTo(m.Inputs, rows), numbers)
		if err != nil || len(values[numbers].Shape) == 0 || values[numbers].Shape[0] != len(rows) {
			return nil
		}
		answers = graph.GridOf(values[numbers])
	}

	handled := make(map[int]bool)
	for row, i := range columns {
		handled[i] = answers.Values == nil || !slices.ContainsFunc(answers.Row(row), math.IsNaN)
	}

	return handled
}

// handlesGaps reports whether a node treats a missing value as the trained model does. Trees send
// it somewhere in any case, but skl2onnx does not record where. So the direction counts only if the
// file sets one, if the test is that of XGBoost, or if the table has gaps, on which it is judged.
func (t *Table) handlesGaps(n *onnx.Node) bool {
	if n.Forest == nil {
		return n.Op == "Imputer"
	}
	directed := func(b onnx.Branch) bool { return b.MissingYes || b.Test == "<" }
	gap := func(c Cell) bool { return math.IsNaN(c.Number) }
	return slices.ContainsFunc(n.Forest.Trees, func(tree onnx.Tree) bool {
		return slices.ContainsFunc(tree, directed)
	}) || slices.ContainsFunc(t.Rows, func(row []Cell) bool { return slices.ContainsFunc(row, gap) })
}

// takes reports whether the model answers a row with that number in the column.
func (c *Column) takes(v float64) bool { return num.Finite(v) || math.IsNaN(v) && c.Empty }

// dropUnanswered leaves out the rows that the model has no answer to, which clients will refuse.
func (t *Table) dropUnanswered() error {
	for i, col := range t.Client.Columns {
		before := len(t.Rows)
		t.keep(func(row int) bool { return col.takes(t.Rows[row][i].Number) })
		if len(t.Rows) == before {
			continue
		}

		p := spec.Problem{
			What: fmt.Sprintf("%q is empty in %d rows, and the model does not impute missing values",
				col.Name, before-len(t.Rows)),
			Try: "fill in the cells, or train the model with a SimpleImputer",
		}

		if col.Formula != nil {
			p = spec.Problem{
				What: fmt.Sprintf("the model is not defined for the values of %s in %d rows",
					show.List(t.Client.ReadBy(col.Formula)), before-len(t.Rows)),
				Try: "use the same units and categories as in the training data",
			}
		}
		if len(t.Rows) < RowsMin {
			return p
		}

		t.Unread = append(t.Unread, p.What)
	}
	return nil
}

// ReadBy returns the names of the columns that a formula reads.
func (c *Client) ReadBy(root *Formula) (names []string) {
	for _, f := range inOrder([]*Formula{root}) {
		if f.column >= 0 && !slices.Contains(names, c.Columns[f.column].Name) {
			names = append(names, c.Columns[f.column].Name)
		}
	}
	return names
}
