package calc

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// IsAtLeast returns 1 where v >= other, and 0 elsewhere.
//
// It jumps, as do the other comparisons, Round, Floor and Ceil, so none of them can run on the
// node. After Decrypt, the result is exact unless the error of v reaches a jump. The answer then
// states an error that covers both sides of it.
func (v Value) IsAtLeast(other any) Value {
	result := v.binary(formula.AtLeast, other)
	if result.node.Place == formula.Encrypted {
		formula.Fail("the node cannot compare exactly; compare before Encrypt or after Decrypt, or use " +
			"SmoothAbove")
	}
	return result
}

// IsAtMost returns 1 where v <= other, and 0 elsewhere. See [Value.IsAtLeast].
func (v Value) IsAtMost(other any) Value { return v.operand(other).IsAtLeast(v) }

// IsAbove returns 1 where v > other, and 0 elsewhere. See [Value.IsAtLeast].
func (v Value) IsAbove(other any) Value { return not(v.IsAtMost(other)) }

// IsBelow returns 1 where v < other, and 0 elsewhere. See [Value.IsAtLeast].
func (v Value) IsBelow(other any) Value { return not(v.IsAtLeast(other)) }

func not(condition Value) Value { return condition.operand(1).Sub(condition) }

// SmoothAbove is a smooth comparison, which can run on the node. It is 0.5 where v equals other,
// and is within 0.001 of 1 or 0 where v is above or below it by width or more. This curve is the
// definition, so [Exact] computes it too. On the node, the width should be at least a tenth of the
// range of the difference.
func (v Value) SmoothAbove(other any, width float64) Value {
	if !(width > 0) || math.IsInf(width, 0) {
		formula.Fail("the width is " + interval.Text(width) + "; give a number above 0, or use IsAbove")
	}
	return v.Sub(other).Div(width).unary(formula.Step)
}

// Round returns the nearest whole number, and rounds halves away from 0. See [Value.IsAtLeast].
func (v Value) Round() Value { return v.whole(formula.Round) }

// Floor rounds down to a whole number. See [Value.IsAtLeast].
func (v Value) Floor() Value { return v.whole(formula.Floor) }

// Ceil rounds up to a whole number. See [Value.IsAtLeast].
func (v Value) Ceil() Value { return v.Neg().Floor().Neg() }

func (v Value) whole(op formula.Op) Value {
	if v.use().Place == formula.Encrypted {
		formula.Fail("the node cannot round; round before Encrypt or after Decrypt")
	}
	return v.unary(op)
}
