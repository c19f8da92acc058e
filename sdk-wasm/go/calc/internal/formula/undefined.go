package formula

import "github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"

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

	reach := argument.String()
	if interval.Text(argument.Magnitude()) == "1" {
		reach += " and a rounding error more"
	}
	return "the argument of " + name + " can be " + reach + ", but must lie from -1 to 1; if its " +
		"real values do, write Clamp(-1, 1)." + name + "(), and otherwise narrow the ranges of the " +
		"inputs, or refuse such requests with Require"
}
