package importer

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// findCategories gives each column of texts the categories that the model knows, and determines how
// the model treats a missing or an unknown one.
func (c *client) findCategories(m *onnx.Model, rows *ingest.Table) error {
	if !slices.ContainsFunc(c.columns, func(col column) bool { return col.values != nil }) {
		return nil
	}
	encoders, err := c.encoders(m)
	if err != nil {
		return err
	}
	for i := range c.columns {
		if col := &c.columns[i]; encoders[i] != nil {
			col.learn(m, encoders[i], cellsOf(rows, col.name))
			col.padCategories()
			if c.sealed {
				slices.Sort(col.values[num.Bit(col.open):]) // An encoder's order can be a ranking by risk.
			}
		}
	}
	return nil
}

// encoders returns the nodes that look up each column's category.
func (c *client) encoders(m *onnx.Model) (map[int][]*onnx.Node, error) {
	out := make(map[int][]*onnx.Node)
	for _, n := range m.Nodes {
		if len(graph.Categories(n)) == 0 {
			continue
		}
		columns, err := c.textColumns(m, n.Inputs[0])
		if err != nil {
			return nil, err
		}
		for _, at := range columns {
			if at >= 0 && c.columns[at].values != nil {
				out[at] = append(out[at], n)
			}
		}
	}
	return out, nil
}

// textColumns returns the column from which each text of a tensor is copied, or -1. It evaluates
// the model on a row in which each column holds its own index.
func (c *client) textColumns(m *onnx.Model, tensor string) ([]int, error) {
	row := make([]cell, len(c.columns))
	for i := range row {
		row[i] = cell{number: float64(i), text: strconv.Itoa(i)}
	}
	values, err := m.Run(c.given([][]cell{row}), tensor)
	if err != nil {
		return nil, fmt.Errorf("evaluate %s: %w", tensor, err)
	}
	var columns []int
	for _, text := range values[tensor].Texts {
		at, err := strconv.Atoi(text)
		if err != nil || at >= len(c.columns) {
			at = -1
		}
		columns = append(columns, at)
	}
	return columns, nil
}

// learn sets a column's categories from the nodes that read it. cells are its cells in the table.
func (c *column) learn(m *onnx.Model, nodes []*onnx.Node, cells []string) {
	var encoders []*onnx.Node
	known := make(map[string]bool)
	for _, n := range nodes {
		for _, key := range graph.Categories(n) {
			if !known[key] {
				c.values, known[key] = append(c.values, key), true
			}
		}
		if keys := graph.Categories(n); len(keys) == 1 && feeds(m, n, "Cast", "Where") {
			c.empty, c.absent = true, keys[0] // The node is the test of an imputer.
		} else {
			encoders = append(encoders, n)
		}
	}
	// scikit-learn sorts a missing value last, and exporters write it as Python prints it.
	last := c.values[len(c.values)-1]
	switch {
	case known[""]:
		c.empty, c.absent = true, ""
	case !c.empty && (last == "nan" || last == "None" && !slices.Contains(cells, last)):
		c.empty, c.absent = true, last
	}
	switch {
	case !slices.ContainsFunc(encoders, rejects):
		unseen := "?"
		for known[unseen] || c.vocabulary[unseen] {
			unseen += "?"
		}
		c.values, c.open, c.invented = slices.Insert(c.values, 0, unseen), true, true
	case len(encoders) == 1 && feeds(m, encoders[0], "Split", "ReduceSum"):
		// The infrequent categories come last and are added up. An unseen one is among them.
		keys := graph.Categories(encoders[0])
		at := slices.Index(c.values, keys[len(keys)-1])
		c.values[0], c.values[at], c.open = c.values[at], c.values[0], true
	}
	if c.open && !c.empty {
		c.empty, c.absent = true, c.values[0]
	}
}

// feeds reports whether a node's result passes through the given operators, in their order.
func feeds(m *onnx.Model, from *onnx.Node, ops ...string) bool {
	nodes := []*onnx.Node{from}
	for _, op := range ops {
		var outputs []string
		for _, n := range nodes {
			outputs = append(outputs, n.Outputs...)
		}
		nodes = slices.DeleteFunc(slices.Clone(m.Nodes), func(n *onnx.Node) bool {
			return n.Op != op || len(n.Inputs) == 0 || !slices.Contains(outputs, n.Inputs[0])
		})
	}
	return len(nodes) > 0
}

// checkCategories refuses a column of texts that the model uses without an encoder.
func (c *client) checkCategories() error {
	var problems spec.Problems
	for i := range c.columns {
		switch col := &c.columns[i]; {
		case col.values == nil || len(col.values) > 0:
		case col.use == columnUnused:
			col.values = nil
		default:
			problems = append(problems, spec.Problem{
				What: fmt.Sprintf("column %q is categorical, but the model does not list its categories",
					col.name),
				Try: "encode it with a OneHotEncoder or an OrdinalEncoder",
			})
		}
	}
	if problems != nil {
		return problems
	}
	return nil
}

// trained returns the categories that the model was trained on.
func (c *column) trained() []string { return c.values[num.Bit(c.invented):] }

// choices returns the sorted categories that a request can name.
func (c *column) choices() []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(c.trained())), func(v string) bool {
		return v == ""
	})
}

// long reports whether a request has the category in a text field, because an enum cannot list all
// that the column accepts.
func (c *column) long() bool {
	choices := c.choices()
	return c.open || len(choices) == 0 || len(choices) > abi.EnumValuesMax ||
		slices.ContainsFunc(choices, func(v string) bool { return !abi.ValidLabel(v) })
}

// categoryField returns the field of a request that has the column's category.
func (c *column) categoryField() abi.Field {
	if !c.long() {
		return abi.Field{Name: c.name, Type: abi.FieldEnum, Values: c.choices(), Optional: c.empty}
	}
	longest := abi.LabelBytesMax
	for _, v := range c.values {
		longest = max(longest, len(v))
	}
	return abi.Field{
		Name: c.name, Type: abi.FieldText, MaxBytes: min(longest, abi.RequestBytesMax), Optional: c.empty,
	}
}
