package inputs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// front is the part of a model that the client computes before it encrypts: the steps before the
// first weights that are not affine, and all that leads to them.
type front struct {
	// rest is the model behind these steps. feeds has the elements of its new inputs, each of which
	// is a constant, a code or a column.
	rest  *onnx.Model
	feeds map[string]*symbols
	// calculator evaluates the formulas of the computed columns.
	calculator *calculator
	// operators names the steps as the file does.
	operators []string
}

// findFront splits a model at the end of the client's steps. It adds a column for each number that
// they compute, and marks the columns that the model uses.
func (c *Client) findFront(m *onnx.Model) {
	t := traceFront(m, c.Columns, c.symbols())
	c.front = front{rest: m, feeds: make(map[string]*symbols)}
	var inputs []onnx.Value
	computed := make(map[*Formula]*Formula)
	for _, name := range t.frontier() {
		s := t.tensors[name]
		feed := &symbols{s.shape, slices.Clone(s.elements)}
		for i, f := range feed.elements {
			if f.operands == nil && (f.kind != formulaCode || f.finite()) {
				continue
			}
			if computed[f] == nil {
				computed[f] = &Formula{kind: formulaColumn, column: len(c.Columns)}
				c.Columns = append(c.Columns, Column{Name: "v" + strconv.Itoa(len(computed)), Formula: f})
			}
			feed.elements[i] = computed[f]
		}

		c.front.feeds[name] = feed
		inputs = append(inputs, onnx.Value{Name: name, Shape: s.shape[1:]})
	}

	sent := t
	if inputs != nil {
		c.front.rest = m.From(inputs...)
		given := c.symbols()
		maps.Copy(given, c.front.feeds)
		sent = traceFront(c.front.rest, c.Columns, given)
	}

	c.markUsed(sent.ends())
	for at, v := range t.sentinels {
		c.Columns[at].setSentinel(v)
	}

	for at, codes := range t.codes {
		codes = slices.DeleteFunc(codes, func(v float64) bool { return !num.Finite(v) })
		c.Columns[at].Codes = slices.Compact(slices.Sorted(slices.Values(codes)))
	}

	c.front.name(m)
}

// name lists the operators that the client took over.
func (f *front) name(whole *onnx.Model) {
	left := make(map[*onnx.Node]bool)
	for _, n := range f.rest.Nodes {
		left[n] = true
	}
	for _, n := range whole.Nodes {
		name := cmp.Or(n.From, n.Op)
		if !left[n] && !moves(n) && !slices.Contains(f.operators, name) &&
			!slices.Contains([]string{"Cast", "Shape", "ConstantOfShape"}, n.Op) {
			f.operators = append(f.operators, name)
		}
	}
}

// symbols returns the model's inputs as formulas.
func (c *Client) symbols() map[string]*symbols {
	out := make(map[string]*symbols)
	for _, in := range c.Inputs {
		out[in.Name] = &symbols{shape: append([]int{1}, in.Shape...)}
	}

	for i, col := range c.Columns {
		f := &Formula{kind: formulaColumn, column: i}
		if col.Values != nil || col.Text {
			f.kind = formulaText
		}
		if col.Values != nil {
			f.text = func(category string) string { return category }
		}
		if s := out[col.input]; s != nil && col.Formula == nil {
			s.elements = append(s.elements, f)
		}
	}

	return out
}

// frontier returns the results of the client's last steps, which the rest of the model takes.
func (t *frontTracer) frontier() []string {
	var before []string
	trees := false
	for _, n := range t.weights {
		before = append(before, n.Inputs...)
		trees = trees || n.Forest != nil
	}

	dynamic := make(map[string]bool)
	results := make(map[string]bool)
	for _, in := range t.model.Inputs {
		dynamic[in.Name] = true
	}

	for _, n := range graph.Needed(t.model, before...) {
		varying := slices.DeleteFunc(slices.Clone(n.Inputs), func(in string) bool { return !dynamic[in] })
		if len(varying) == 0 || n.Op == "Shape" || n.Op == "Size" {
			continue
		}

		for _, out := range n.Outputs {
			dynamic[out] = out != ""
		}

		if t.isStep(n, varying, trees) || reshapes(n) && results[n.Inputs[0]] {
			results[n.Outputs[0]] = t.tensors[n.Outputs[0]] != nil
		}
	}

	var out []string
	wanted := make(map[string]bool)
	for _, o := range t.model.Outputs {
		wanted[o.Name] = true
	}

	for _, n := range slices.Backward(t.model.Nodes) {
		if !slices.ContainsFunc(n.Outputs, func(name string) bool { return wanted[name] }) {
			continue
		}

		name := n.Outputs[0]
		if s := t.tensors[name]; results[name] && !s.texts() && len(s.shape) > 0 && s.shape[0] == 1 {
			out = append(out, name)
			continue
		}

		for _, in := range n.Inputs {
			wanted[in] = true
		}
	}

	slices.Reverse(out)
	return out
}

// isStep reports whether the client has to compute a node, of whose inputs some vary with the row.
// An affine node becomes part of the first matrix, and a network has a cheaper way to square. Trees
// compare single columns, so before them the client also computes the nodes that combine several.
func (t *frontTracer) isStep(n *onnx.Node, varying []string, trees bool) bool {
	switch {
	case moves(n):
		return n.Op != "Concat" && varying[len(varying)-1] != n.Inputs[0]
	case t.squares(n):
		return trees
	case n.Kind() == onnx.Linear:
		return trees && (len(varying) > 1 || n.Op == "ReduceSum" || n.Op == "ReduceMean")
	case n.Op == "Mul" || n.Op == "Div":
		return len(varying) > 1 || graph.Divides(n, varying[0]) || n.Int("whole", 0) == 1
	}
	return true
}

func (t *frontTracer) squares(n *onnx.Node) bool {
	if n.Op != "Pow" {
		return n.Op == "Mul" && n.Inputs[0] == n.Inputs[1]
	}
	exponent := t.model.Constants[n.Inputs[1]]
	return exponent != nil && slices.Equal(exponent.Values, []float64{2})
}

// ends returns the formulas at which the trace stops: all else in the model depends on the columns
// only through them.
func (t *frontTracer) ends() []*Formula {
	var out []*Formula
	taken := make(map[string]bool)
	take := func(name string) {
		if s := t.tensors[name]; s != nil && !taken[name] {
			out = append(out, s.elements...)
			taken[name] = true
		}
	}

	var outputs []string
	for _, o := range t.model.Outputs {
		take(o.Name)
		outputs = append(outputs, o.Name)
	}

	untraced := func(name string) bool { return name != "" && t.tensors[name] == nil }
	for _, n := range graph.Needed(t.model, outputs...) {
		if slices.ContainsFunc(n.Outputs, untraced) {
			for _, in := range n.Inputs {
				take(in)
			}
		}
	}

	return out
}

// markUsed sorts the columns by whether the formulas read them, need them for a computed column, or
// do without them.
func (c *Client) markUsed(ends []*Formula) {
	for i := range c.Columns {
		c.Columns[i].Use = ColumnUnused
	}

	var formulas []*Formula
	for _, f := range inOrder(ends) {
		if f.column >= 0 {
			c.Columns[f.column].Use = ColumnSent
		}
	}

	for _, col := range c.Columns {
		if col.Formula != nil && col.Use == ColumnSent {
			formulas = append(formulas, col.Formula)
		}
	}

	c.front.calculator = newCalculator(formulas)
	for _, f := range c.front.calculator.order {
		if f.column >= 0 && c.Columns[f.column].Use == ColumnUnused {
			c.Columns[f.column].Use = ColumnRead
		}
	}
}

// compute fills in the computed columns of a row. wary is as in [calculator.run].
func (c *Client) compute(row []Cell, wary bool) {
	calc := c.front.calculator
	calc.run(row, wary)
	for i := range c.Columns {
		if col := &c.Columns[i]; col.Formula != nil && col.Use == ColumnSent {
			row[i].Number = calc.values[calc.index[col.Formula]]
		}
	}
}

// read writes the values of a feed for each row that is not nil.
func (s *symbols) read(rows [][]Cell, to []float64) {
	for i, row := range rows {
		for at := 0; row != nil && at < len(s.elements); at++ {
			to[i*len(s.elements)+at] = s.elements[at].read(row)
		}
	}
}

// CutFront returns the model behind the client's steps. From then on [Client.Given] returns the
// inputs of that model.
func (c *Client) CutFront(whole *onnx.Model) *onnx.Model {
	if len(c.front.feeds) == 0 {
		return whole
	}
	c.Inputs = c.front.rest.Inputs
	return c.front.rest
}

// frontNotes returns the report's note on the parameters that the client's steps make public.
func (c *Client) frontNotes() []string {
	if len(c.front.calculator.order) == 0 || c.Sealed {
		return nil
	}
	return []string{fmt.Sprintf("clients compute the steps before the first weights (%s), so the "+
		"recipe shows their parameters, such as means, imputed values and bin edges",
		show.List(c.front.operators))}
}

// Steps names the operators that the client computes, as the file does.
func (c *Client) Steps() []string { return c.front.operators }

// ComputeColumns completes the table after columns with formulas have been added to its client. It
// computes them for all rows, measures all columns again, and lays out the client's vector.
func (t *Table) ComputeColumns() {
	c := t.Client
	var formulas []*Formula
	for _, col := range c.Columns {
		if col.Formula != nil {
			formulas = append(formulas, col.Formula)
		}
	}
	c.front.calculator = newCalculator(formulas)

	for i, row := range t.Rows {
		t.Rows[i] = append(row, make([]Cell, len(c.Columns)-len(row))...)
		c.compute(t.Rows[i], false)
	}
	t.measureColumns()
	c.LayOut()
}

// Calculated reports whether the client computes the column's numbers with arithmetic. Imputing
// only chooses between a number and a constant.
func (c *Column) Calculated() bool {
	f := c.Formula
	if f == nil || f.operands == nil {
		return c.Text
	}
	return f.op != recipe.OpIf || f.operands[1].operands != nil || f.operands[2].operands != nil
}
