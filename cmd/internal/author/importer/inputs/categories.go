package inputs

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
func (c *Client) findCategories(m *onnx.Model, rows *ingest.Table) error {
	if !slices.ContainsFunc(c.Columns, func(col Column) bool { return col.Values != nil }) {
		return nil
	}

	encoders, err := c.encoders(m)
	if err != nil {
		return err
	}

	for i := range c.Columns {
		if col := &c.Columns[i]; encoders[i] != nil {
			col.learn(m, encoders[i], cellsOf(rows, col.Name))
			col.padCategories()
			if c.Sealed {
				slices.Sort(col.Values[num.Bit(col.open):]) // An encoder's order can be a ranking by risk.
			}
		}
	}

	return nil
}

// encoders returns the nodes that look up each column's category.
func (c *Client) encoders(m *onnx.Model) (map[int][]*onnx.Node, error) {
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
			if at >= 0 && c.Columns[at].Values != nil {
				out[at] = append(out[at], n)
			}
		}
	}
	return out, nil
}

// textColumns returns the column from which each text of a tensor is copied, or -1. It evaluates
// the model on a row in which each column holds its own index.
func (c *Client) textColumns(m *onnx.Model, tensor string) ([]int, error) {
	row := make([]Cell, len(c.Columns))
	for i := range row {
		row[i] = Cell{Number: float64(i), Text: strconv.Itoa(i)}
	}

	values, err := m.Run(c.Given([][]Cell{row}), tensor)
	if err != nil {
		return nil, fmt.Errorf("evaluate %s: %w", tensor, err)
	}

	var columns []int
	for _, text := range values[tensor].Texts {
		at, err := strconv.Atoi(text)
		if err != nil || at >= len(c.Columns) {
			at = -1
		}
		columns = append(columns, at)
	}

	return columns, nil
}

// learn sets a column's categories from the nodes that read it. cells are its cells in the table.
func (c *Column) learn(m *onnx.Model, nodes []*onnx.Node, cells []string) {
	var encoders []*onnx.Node
	known := make(map[string]bool)
	for _, n := range nodes {
		for _, key := range graph.Categories(n) {
			if !known[key] {
				c.Values = append(c.Values, key)
				known[key] = true
			}
		}
		if keys := graph.Categories(n); len(keys) == 1 && feeds(m, n, "Cast", "Where") {
			c.Empty, c.Absent = true, keys[0] // The node is the test of an imputer.
		} else {
			encoders = append(encoders, n)
		}
	}

	// scikit-learn sorts a missing value last, and exporters write it as Python prints it.
	last := c.Values[len(c.Values)-1]
	switch {
	case known[""]:
		c.Empty = true
		c.Absent = ""
	case !c.Empty && (last == "nan" || last == "None" && !slices.Contains(cells, last)):
		c.Empty = true
		c.Absent = last
	}

	switch {
	case !slices.ContainsFunc(encoders, rejects):
		unseen := "?"
		for known[unseen] || c.vocabulary[unseen] {
			unseen += "?"
		}
		c.Values = slices.Insert(c.Values, 0, unseen)
		c.open = true
		c.invented = true
	case len(encoders) == 1 && feeds(m, encoders[0], "Split", "ReduceSum"):
		// The infrequent categories come last and are added up. An unseen one is among them.
		keys := graph.Categories(encoders[0])
		at := slices.Index(c.Values, keys[len(keys)-1])
		c.Values[0], c.Values[at], c.open = c.Values[at], c.Values[0], true
	}

	if c.open && !c.Empty {
		c.Empty, c.Absent = true, c.Values[0]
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
func (c *Client) checkCategories() error {
	var problems spec.Problems
	for i := range c.Columns {
		switch col := &c.Columns[i]; {
		case col.Values == nil || len(col.Values) > 0:
		case col.Use == ColumnUnused:
			col.Values = nil
		default:
			problems = append(problems, spec.Problem{
				What: fmt.Sprintf("column %q is categorical, but the model does not list its categories",
					col.Name),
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
func (c *Column) trained() []string { return c.Values[num.Bit(c.invented):] }

// choices returns the sorted categories that a request can name.
func (c *Column) choices() []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(c.trained())), func(v string) bool {
		return v == ""
	})
}

// long reports whether a request has the category in a text field, because an enum cannot list all
// that the column accepts.
func (c *Column) long() bool {
	choices := c.choices()
	return c.open || len(choices) == 0 || len(choices) > abi.EnumValuesMax ||
		slices.ContainsFunc(choices, func(v string) bool { return !abi.ValidLabel(v) })
}

// categoryField returns the field of a request that has the column's category.
func (c *Column) categoryField() abi.Field {
	if !c.long() {
		return abi.Field{Name: c.Name, Type: abi.FieldEnum, Values: c.choices(), Optional: c.Empty}
	}

	longest := abi.LabelBytesMax
	for _, v := range c.Values {
		longest = max(longest, len(v))
	}

	return abi.Field{
		Name: c.Name, Type: abi.FieldText, MaxBytes: min(longest, abi.RequestBytesMax), Optional: c.Empty,
	}
}
