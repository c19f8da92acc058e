package inputs

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Function is a column as a function of one column of the request.
type Function struct {
	// Source is that column, and calculator is nil if the function is the column itself.
	Source     int
	calculator *calculator
	columns    []Column
	row        []Cell
}

// IsIdentity reports whether the function is its source column itself.
func (g *Function) IsIdentity() bool { return g.calculator == nil }

// Constants returns the numbers in the formula of a function that is not the identity.
func (g *Function) Constants() (numbers []float64) {
	for _, f := range g.calculator.order {
		if f.kind == formulaConstant {
			numbers = append(numbers, f.number)
		}
	}
	return numbers
}

// Sentinels returns the numbers that the function replaces with a missing value.
func (g *Function) Sentinels() (numbers []float64) {
	if g.calculator == nil {
		return nil
	}
	for _, f := range g.calculator.order {
		if f.kind != formulaOperation || f.op != recipe.OpIf || f.operands[0].op != recipe.OpEqual ||
			f.operands[1].kind != formulaConstant || !math.IsNaN(f.operands[1].number) {
			continue
		}
		for _, x := range f.operands[0].operands {
			if x.kind == formulaConstant && math.IsNaN(g.At(Cell{Number: x.number})) {
				numbers = append(numbers, x.number)
			}
		}
	}
	return numbers
}

// At returns the function's value. The value of a category itself is its index.
func (g *Function) At(v Cell) float64 {
	if g.calculator != nil {
		g.row[g.Source] = v
		g.calculator.run(g.row, false)
		return g.calculator.values[len(g.calculator.values)-1]
	}
	if values := g.columns[g.Source].Values; values != nil {
		return float64(slices.Index(values, v.Text))
	}
	return v.Number
}

// FunctionOf returns the function that the node computes for a column. It is the identity unless
// the column has a secret formula.
func (c *Client) FunctionOf(at int) (*Function, error) {
	g := &Function{Source: at, columns: c.Columns}
	f := c.Columns[at].Formula
	if f == nil || c.Columns[at].Banded || !f.secret() && !c.selects(f) {
		return g, nil
	}

	if names := c.ReadBy(f); len(names) != 1 {
		return nil, spec.Problem{
			What: fmt.Sprintf(
				"clients would combine the columns %s in the steps before the first weights (%s), "+
					"which makes the trained parameters of those steps public", show.List(names),
				show.List(c.front.operators)),
			Try: "combine the raw columns before training, and declare each result with --formula" +
				spec.OrPublic,
		}
	}

	g.calculator, g.row = newCalculator([]*Formula{f}), make([]Cell, len(c.Columns))
	for _, read := range g.calculator.order {
		if read.column >= 0 {
			g.Source = read.column
		}
	}

	return g, nil
}
