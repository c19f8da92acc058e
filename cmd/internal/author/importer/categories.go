package importer

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
)

// findCategories gives each column with texts the categories that the model knows. Which column an
// encoder reads shows when each has its own number in the place of a text.
func (c *client) findCategories(m *onnx.Model) error {
	if !slices.ContainsFunc(c.columns, func(col column) bool { return col.values != nil }) {
		return nil
	}
	given := c.given([][]cell{c.marks()})
	for _, n := range m.Nodes {
		known := categories(n)
		if len(known) == 0 {
			continue
		}
		read := given[n.Inputs[0]]
		if read == nil {
			values, err := m.Run(given, n.Inputs[0])
			if err != nil {
				return fmt.Errorf("evaluate %s: %w", n.Inputs[0], err)
			}
			read = values[n.Inputs[0]]
		}
		for _, mark := range read.Texts {
			at := c.marked(mark)
			if at < 0 || c.columns[at].text {
				continue
			}
			for _, v := range known {
				if !slices.Contains(c.columns[at].values, v) {
					c.columns[at].values = append(c.columns[at].values, v)
				}
			}
		}
	}
	var problems Problems
	for _, col := range c.columns {
		if p := col.categoryProblem(); p.What != "" {
			problems = append(problems, p)
		}
	}
	if len(problems) > 0 {
		return problems
	}
	return nil
}

// marks is a row in which each column has its own number.
func (c *client) marks() []cell {
	out := make([]cell, len(c.columns))
	for i := range out {
		out[i] = cell{number: float64(i), text: strconv.Itoa(i)}
	}
	return out
}

// marked returns the column that a mark is of, or -1.
func (c *client) marked(mark string) int {
	at, err := strconv.Atoi(mark)
	if err != nil || at >= len(c.columns) {
		return -1
	}
	return at
}

// long reports whether a column has more categories than an enum may: requests have a text then,
// and the client refuses all that are none of them.
func (c *column) long() bool { return len(c.values) > abi.EnumValuesMax }

// sent are the categories that have an element in the client's vector. Without one is the first, as
// no element says so; but a text has to be one of those in the recipe.
func (c *column) sent() []string {
	if c.long() {
		return c.values
	}
	return c.values[1:]
}

// categories returns the texts that an encoder knows.
func categories(n *onnx.Node) []string {
	if keys := n.Tensor("keys"); keys != nil && prepares(n) {
		return keys.Texts
	}
	return nil
}

func (c *column) categoryProblem() Problem {
	switch {
	case c.values == nil:
	case len(c.values) == 0:
		return Problem{
			fmt.Sprintf("column %q is categorical, but the model does not list its categories", c.name),
			"encode it with a OneHotEncoder or an OrdinalEncoder",
		}
	}
	for _, v := range c.values {
		if !abi.ValidLabel(v) {
			return Problem{
				fmt.Sprintf("column %q has the category %q, which cannot be displayed safely", c.name, v),
				"rename the category without invisible characters or leading and trailing spaces",
			}
		}
	}
	return Problem{}
}
