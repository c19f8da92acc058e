package inputs

import (
	"maps"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// formulaWriter writes the formulas of the computed columns as lines of a recipe. A formula gets a
// line of its own if it is a column or is used more than once.
type formulaWriter struct {
	columns []Column
	// prefix begins the names of intermediate values.
	prefix string
	lines  []recipe.Line
	names  map[*Formula]string
	tables map[*[]float32]string
}

// FormulaLines returns the lines that compute the computed columns.
func (c *Client) FormulaLines() []recipe.Line {
	if c.front.calculator == nil {
		return nil
	}

	w := &formulaWriter{
		columns: c.Columns, names: make(map[*Formula]string), tables: make(map[*[]float32]string),
		prefix: "u",
	}

	for _, col := range c.Columns {
		if col.Formula != nil && col.Use == ColumnSent {
			w.names[col.Formula] = col.Name
		}
	}

	w.write(c.front.calculator.order)
	return w.lines
}

// write adds the lines of formulas in topological order.
func (w *formulaWriter) write(order []*Formula) {
	uses := make(map[*Formula]int)
	for _, f := range order {
		for _, operand := range f.operands {
			uses[operand]++
		}
	}
	for _, f := range order {
		if w.names[f] == "" && (f.column >= 0 || f.operands != nil && uses[f] > 1) {
			w.names[f] = w.prefix + strconv.Itoa(len(w.lines)+1)
		}
		if w.names[f] != "" {
			line := w.define(f) // It may add tables.
			w.lines = append(w.lines, line)
		}
	}
}

func (w *formulaWriter) define(f *Formula) recipe.Line {
	switch f.kind {
	case formulaColumn:
		return &recipe.Read{Name: w.names[f], Of: w.columns[f.column].Value()}
	case formulaCode:
		l := &recipe.Lookup{
			Name: w.names[f], Field: w.columns[f.column].Name, Otherwise: show.Literal(f.number),
		}
		for _, category := range slices.Sorted(maps.Keys(f.codes)) {
			l.Cases = append(l.Cases, recipe.Case{Value: category, Number: show.Literal(f.codes[category])})
		}
		return l
	default:
		return &recipe.Let{Name: w.names[f], Words: w.postfix(nil, f)}
	}
}

// postfix appends the words of an operation or a pick.
func (w *formulaWriter) postfix(words []string, f *Formula) []string {
	for _, operand := range f.operands {
		switch {
		case operand.kind == formulaConstant:
			words = append(words, show.Literal(operand.number))
		case w.names[operand] != "":
			words = append(words, w.names[operand])
		default:
			words = w.postfix(words, operand)
		}
	}

	if f.kind != formulaPick {
		return append(words, string(f.op))
	}
	if w.tables[f.table] == "" {
		w.tables[f.table] = "t" + strconv.Itoa(len(w.tables)+1)
		w.lines = append(w.lines, &recipe.Table{Name: w.tables[f.table], Numbers: *f.table})
	}
	return append(words, w.tables[f.table])
}
