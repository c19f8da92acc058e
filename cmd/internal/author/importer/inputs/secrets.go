package inputs

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Trained reports whether a constant may be the result of training, unlike those that are part of
// common functions, such as the 1 of log1p or the tiny number that guards a division.
func Trained(v float64) bool {
	const tiny = 1e-11
	return math.Abs(v) < math.MaxFloat32 && math.Abs(v) > tiny && math.Abs(v) != 1
}

// UsualExponent reports whether an exponent is so common that training has hardly chosen it.
func UsualExponent(v float64) bool { return slices.Contains([]float64{-1, 0.5, 2, 3, 4}, v) }

// secret reports whether a formula has a parameter that training may have chosen.
func (f *Formula) secret() bool {
	return slices.ContainsFunc(inOrder([]*Formula{f}), func(f *Formula) bool {
		for _, v := range f.codes {
			if Trained(v) {
				return true
			}
		}
		return f.kind == formulaPick || f.kind == formulaCode && Trained(f.number) ||
			slices.ContainsFunc(f.operands, f.secretOperand)
	})
}

// secretOperand reports whether an operand of f is a constant that training may have chosen.
func (f *Formula) secretOperand(x *Formula) bool {
	if x.kind != formulaConstant || !num.Finite(x.number) {
		return false
	}
	switch f.op { //nolint:exhaustive // The other operators are arithmetic.
	case recipe.OpEqual: // It names a category or a sentinel.
		return false
	case recipe.OpLess, recipe.OpAtMost:
		return x.number != 0
	case recipe.OpPow:
		return !UsualExponent(x.number)
	case recipe.OpIf:
		return f.operands[0].op == recipe.OpMissing || Trained(x.number)
	}
	return Trained(x.number)
}

// selects reports whether a formula would show which names of a published vocabulary the model
// knows. That is no secret if clients must refuse the others.
func (c *Client) selects(f *Formula) bool {
	return f.kind == formulaCode && c.Columns[f.column].padded && !math.IsInf(f.number, 0)
}

// Indicates reports whether a formula only tells whether a column has one of some codes. Those are
// public, so a client can compute it, and no grid makes a known code of 1.4.
func (f *Formula) Indicates() bool {
	flag := func(x *Formula) bool {
		return x.op == recipe.OpIf || x.op == recipe.OpEqual ||
			x.kind == formulaConstant && !Trained(x.number)
	}
	return flag(f) && !slices.ContainsFunc(inOrder([]*Formula{f}), func(g *Formula) bool {
		if g.op == recipe.OpIf {
			return !flag(g.operands[1]) || !flag(g.operands[2])
		}
		return g.kind != formulaConstant && g.kind != formulaColumn && !slices.Contains([]recipe.Operator{
			recipe.OpTrunc, recipe.OpSingle, recipe.OpEqual, recipe.OpMissing, recipe.OpMax,
		}, g.op)
	})
}

// Bends reports whether a formula has a step that is not linear, other than the test for the number
// that stands for a missing value.
func (f *Formula) Bends(sentinel float64) bool {
	return slices.ContainsFunc(inOrder([]*Formula{f}), func(f *Formula) bool {
		constant := func(x *Formula) bool { return x.kind == formulaConstant }
		switch f.op { //nolint:exhaustive // The other operators are not linear.
		case "", recipe.OpAdd, recipe.OpSub, recipe.OpSingle, recipe.OpMissing, recipe.OpIf:
			return f.kind == formulaPick
		case recipe.OpMul:
			return !slices.ContainsFunc(f.operands, constant)
		case recipe.OpDiv:
			return !constant(f.operands[1])
		case recipe.OpEqual:
			return !slices.ContainsFunc(f.operands, func(x *Formula) bool {
				return constant(x) && float32(x.number) == float32(sentinel)
			}) && f.operands[0].op != recipe.OpMissing
		}
		return true
	})
}

// Send makes slots the client's vector, and drops the formulas that they do not need.
func (c *Client) Send(slots []Slot) {
	sent := make(map[int]bool)
	for _, s := range slots {
		sent[s.Column] = true
	}

	var formulas []*Formula
	for i := range c.Columns {
		if col := &c.Columns[i]; col.Formula != nil && sent[i] {
			formulas = append(formulas, col.Formula)
		} else if col.Formula != nil {
			col.Use = ColumnUnused
		}
	}

	c.Slots, c.front.calculator = slots, newCalculator(formulas)
}

// PublicParts describes the information in the client's part of a sealed model.
func (c *Client) PublicParts() []string {
	parts := []string{show.Count(c.Asked(), "column") + " with their ranges"}
	names := 0
	for _, col := range c.Columns {
		if col.asked() {
			names += len(col.choices()) + len(col.Codes)
		}
	}

	if names > 0 {
		parts[0] += " and " + show.Count(names, "category name")
	}

	steps := 0
	stepped := make(map[int]bool)
	for _, s := range c.Slots {
		if s.Kind == SlotStep {
			steps++
			stepped[s.Column] = true
		}
	}

	if steps > 0 {
		parts = append(parts, fmt.Sprintf("a grid of %s on %s", show.Count(steps, "round number"),
			show.Count(len(stepped), "column")))
	}

	for _, e := range c.engineered {
		parts = append(parts, "the formula "+e.text)
	}

	if len(c.Words) > 0 {
		parts = append(parts, "the vocabulary")
	}
	if len(c.front.calculator.order) > 0 {
		parts = append(parts, "the first steps, which have no trained parameters")
	}
	return parts
}
