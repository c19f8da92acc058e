package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// function is a column as a function of one column of the request.
type function struct {
	// source is that column, and calculator is nil if the function is the column itself.
	source     int
	calculator *calculator
	columns    []column
	row        []cell
}

// isIdentity reports whether the function is its source column itself.
func (g *function) isIdentity() bool { return g.calculator == nil }

// constants returns the numbers in the formula of a function that is not the identity.
func (g *function) constants() (numbers []float64) {
	for _, f := range g.calculator.order {
		if f.kind == formulaConstant {
			numbers = append(numbers, f.number)
		}
	}
	return numbers
}

// sentinels returns the numbers that the function replaces with a missing value.
func (g *function) sentinels() (numbers []float64) {
	if g.calculator == nil {
		return nil
	}
	for _, f := range g.calculator.order {
		if f.kind != formulaOperation || f.op != recipe.OpIf || f.operands[0].op != recipe.OpEqual ||
			f.operands[1].kind != formulaConstant || !math.IsNaN(f.operands[1].number) {
			continue
		}
		for _, x := range f.operands[0].operands {
			if x.kind == formulaConstant && math.IsNaN(g.at(cell{number: x.number})) {
				numbers = append(numbers, x.number)
			}
		}
	}
	return numbers
}

// at returns the function's value. The value of a category itself is its index.
func (g *function) at(v cell) float64 {
	if g.calculator != nil {
		g.row[g.source] = v
		g.calculator.run(g.row, false)
		return g.calculator.values[len(g.calculator.values)-1]
	}
	if values := g.columns[g.source].values; values != nil {
		return float64(slices.Index(values, v.text))
	}
	return v.number
}

// function returns the function that the node computes for a column. It is the identity unless the
// column has a secret formula.
func (c *client) function(at int) (*function, error) {
	g, f := &function{source: at, columns: c.columns}, c.columns[at].formula
	if f == nil || c.columns[at].banded || !f.secret() && !c.selects(f) {
		return g, nil
	}
	if names := c.readBy(f); len(names) != 1 {
		return nil, spec.Problem{
			What: fmt.Sprintf("clients would combine the columns %s in the steps before the first weights (%s), "+
				"which makes the trained parameters of those steps public", show.List(names),
				show.List(c.front.operators)),
			Try: "combine the raw columns before training, and declare each result with --formula" +
				spec.OrPublic,
		}
	}
	g.calculator, g.row = newCalculator([]*formula{f}), make([]cell, len(c.columns))
	for _, read := range g.calculator.order {
		if read.column >= 0 {
			g.source = read.column
		}
	}
	return g, nil
}
