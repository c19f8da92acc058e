package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// overshoot is the part of its size by which a range may leave a domain through rounding alone.
const overshoot = 0x1p-40

// domain returns the arguments of a function that is finite at their ends, and otherwise all
// numbers. An argument is moved into it: rounding takes the cosine of two equal vectors just beyond
// 1, and a smoothed variance just below 0.
//
// That is right only because [Formula.Ranges] refuses any larger step, which it cannot see after a
// Map.
func (n *Node) domain() interval.Interval {
	switch {
	case !n.mapped && n.Op == Sqrt:
		return interval.Interval{High: math.Inf(1)}
	case !n.mapped && (n.Op == Asin || n.Op == Acos):
		return within(1)
	default:
		return within(math.Inf(1))
	}
}

// isUndefined reports whether element i of a node has no finite value for some request.
func (r Results) isUndefined(n *Node, i int) bool {
	if !r.At(n, i).Finite() {
		return true
	}
	if !n.Op.Elementwise() {
		return false
	}

	argument := r.At(n.Operands[0], i)
	return !n.domain().Widen(overshoot * argument.Magnitude()).Contains(argument)
}

func (r Results) whyUndefined(n *Node, i int) string {
	const fix = "; narrow the ranges of the inputs, Clamp the value, or use the result of Require, " +
		"which refuses such requests; an If does not help, because it computes both options"
	if n.Op == Normalize {
		return whyNoDirection(n.Operands[0])
	}
	if !n.Op.Elementwise() {
		return "this value can exceed the largest 64-bit float" + fix
	}

	first := r.At(n.Operands[0], i).String()
	last := r.At(n.Operands[len(n.Operands)-1], i).String()
	switch {
	case n.Op == Div && r.At(n.Operands[1], i).Contains(interval.Point(0)):
		return "the divisor can be " + last + ", which includes 0" + fix
	case n.Op == Sqrt:
		return "the argument of Sqrt can be " + first + ", but must not be negative" + fix
	case n.Op == Log:
		return "the argument of Log, or the base of an encrypted Pow, can be " + first +
			", but must be above 0" + fix
	case n.Op == Asin, n.Op == Acos:
		return whyNoAngle(n.Op, r.At(n.Operands[0], i))
	case n.Op == NormalQuantile:
		return "the argument of NormalQuantile can be " + first + ", but must be at least " +
			interval.Text(probabilityMin) + " and below 1" + fix
	case n.Op == Pow:
		return "the base can be " + first + " and the exponent " + last +
			", and not all these powers are finite" + fix
	case n.Op == Map:
		return "the argument of Map can be " + first + ", and the function is not finite in all of " +
			"that range" + fix
	default:
		return "the operand can be " + first + ", and the result can exceed the largest 64-bit " +
			"float" + fix
	}
}

// whyNoAngle names Clamp first, since the argument of most formulas is a true sine or cosine whose
// range only seems wider.
func whyNoAngle(op Op, argument interval.Interval) string {
	name := "Asin"
	if op == Acos {
		name = "Acos"
	}

	return "the argument of " + name + " can be " + argument.String() + ", but must lie from -1 to " +
		"1; if its real values do, write Clamp(-1, 1)." + name + "(), and otherwise narrow the ranges " +
		"of the inputs, or refuse such requests with Require"
}
