package importer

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
func (c *column) setSentinel(v float64) {
	bits := 64
	if v == float64(float32(v)) {
		bits = 32
	}
	c.empty, c.absent = true, strconv.FormatFloat(v, 'g', -1, bits)
}

// sentinel returns the number that stands for a missing value in the column, if there is one.
func (c *column) sentinel() (v float64, ok bool) {
	v, err := strconv.ParseFloat(c.absent, 64)
	return v, err == nil && c.numeric()
}

// missingNumber returns the number that the model takes for a missing one.
func (c *column) missingNumber() float64 {
	if v, ok := c.sentinel(); ok {
		return v
	}
	return math.NaN()
}

// findOptional asks the model which numbers may be missing. A number may if imputers or trees
// handle it wherever it leads.
func (t *table) findOptional() {
	c := t.client
	base := t.completeRow()
	handled := t.handled(base)
	for i := range c.columns {
		if col := &c.columns[i]; col.formula != nil {
			col.empty = handled[i]
		}
	}
	for i := range c.columns {
		col := &c.columns[i]
		if !col.numeric() || !col.asked() || col.empty || col.use == columnSent && !handled[i] {
			continue
		}
		plain := slices.Clone(base)
		plain[i].number = math.NaN()
		wary := slices.Clone(plain)
		c.compute(plain, false)
		c.compute(wary, true)
		col.empty = true
		for k := range c.columns {
			if computed, v := &c.columns[k], plain[k].number; computed.formula != nil &&
				!(num.Identical(v, wary[k].number) && (num.Identical(v, base[k].number) || computed.takes(v))) {
				col.empty = false
			}
		}
	}
}

// completeRow returns the first row, with numbers from other rows in its gaps.
func (t *table) completeRow() []cell {
	row := slices.Clone(t.rows[0])
	for i := range row {
		row[i].number = 0
		known := func(other []cell) bool { return num.Finite(other[i].number) }
		if at := slices.IndexFunc(t.rows, known); at >= 0 {
			row[i].number = t.rows[at][i].number
		}
	}
	t.client.compute(row, false)
	return row
}

// handled returns the columns in which the model behind the client's steps answers NaN.
func (t *table) handled(base []cell) map[int]bool {
	c, m := t.client, t.client.front.rest
	if !slices.ContainsFunc(m.Nodes, t.handlesGaps) {
		return nil
	}
	var columns []int
	var rows [][]cell
	for i, col := range c.columns {
		if col.numeric() && col.use == columnSent {
			row := slices.Clone(base)
			row[i].number = math.NaN()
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
func (t *table) handlesGaps(n *onnx.Node) bool {
	if n.Forest == nil {
		return n.Op == "Imputer"
	}
	directed := func(b onnx.Branch) bool { return b.MissingYes || b.Test == "<" }
	gap := func(c cell) bool { return math.IsNaN(c.number) }
	return slices.ContainsFunc(n.Forest.Trees, func(tree onnx.Tree) bool {
		return slices.ContainsFunc(tree, directed)
	}) || slices.ContainsFunc(t.rows, func(row []cell) bool { return slices.ContainsFunc(row, gap) })
}

// takes reports whether the model answers a row with that number in the column.
func (c *column) takes(v float64) bool { return num.Finite(v) || math.IsNaN(v) && c.empty }

// dropUnanswered leaves out the rows that the model has no answer to, which clients will refuse.
func (t *table) dropUnanswered() error {
	for i, col := range t.client.columns {
		before := len(t.rows)
		t.keep(func(row int) bool { return col.takes(t.rows[row][i].number) })
		if len(t.rows) == before {
			continue
		}
		p := spec.Problem{
			What: fmt.Sprintf("%q is empty in %d rows, and the model does not impute missing values",
				col.name,
				before-len(t.rows)),
			Try: "fill in the cells, or train the model with a SimpleImputer",
		}
		if col.formula != nil {
			p = spec.Problem{
				What: fmt.Sprintf("the model is not defined for the values of %s in %d rows",
					show.List(t.client.readBy(col.formula)), before-len(t.rows)),
				Try: "use the same units and categories as in the training data",
			}
		}
		if len(t.rows) < rowsMin {
			return p
		}
		t.unread = append(t.unread, p.What)
	}
	return nil
}

// readBy returns the names of the columns that a formula reads.
func (c *client) readBy(root *formula) (names []string) {
	for _, f := range inOrder([]*formula{root}) {
		if f.column >= 0 && !slices.Contains(names, c.columns[f.column].name) {
			names = append(names, c.columns[f.column].name)
		}
	}
	return names
}
