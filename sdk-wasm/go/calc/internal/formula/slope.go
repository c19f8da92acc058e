package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

const (
	// operationError bounds the rounding of an operation, as a part of its result. It is at least
	// eight units in the last place, which covers every named function.
	operationError = 0x1p-49
	// underflowError bounds it for a result that is too small to have all its digits.
	underflowError = 0x1p-500
)

// A Trend describes a function of one number on an interval. Its zero Slope and Rounding are those
// of a constant.
//
// In floats a function is a staircase, which no slope describes. So the slope is that of the same
// operations on real numbers, and the trend says how far apart the two are.
type Trend struct {
	// Value encloses the results in floats.
	Value interval.Interval
	// Slope encloses the difference quotients of the real function. It is not finite if they are
	// unbounded or unknown.
	Slope interval.Interval
	// Rounding bounds the distance between the real result and that in floats.
	Rounding float64
}

// Slope returns the trend of an elementwise operation, from those of its operands. One with a
// single operand ignores b.
func (n *Node) Slope(a, b Trend, steps int) Trend {
	result := Trend{Value: n.Apply(a.Value, b.Value, steps)}

	result.Rounding = roundingOf(result.Value)
	if n.Op == Pow {
		result.Rounding *= powerGrowth(a.Value, b.Value)
	}
	if n.Op == Step || n.Op == NormalCDF || n.Op == Sin || n.Op == Cos {
		// These first scale their operand, or subtract a multiple of π from it.
		a.Rounding += roundingOf(a.Value)
	}

	// The derivatives must hold all the way from the operands in floats to the real ones.
	byA, byB := n.derivatives(a.Value.Widen(a.Rounding), b.Value.Widen(b.Rounding))
	result.carry(a, byA)
	if len(n.Operands) > 1 {
		result.carry(b, byB)
	}
	return result
}

// carry applies the chain rule to an operand's slope and to its rounding.
func (t *Trend) carry(operand Trend, derivative interval.Interval) {
	// The derivative by a constant need not exist, as for the exponent of a negative base.
	if operand.Slope == interval.Point(0) && operand.Rounding == 0 {
		return
	}

	derivative = outwards(derivative)
	t.Slope = outwards(t.Slope.Add(derivative.Mul(operand.Slope)))
	t.Rounding += derivative.Magnitude() * operand.Rounding
}

// derivatives encloses those of the operation by each operand. At a corner it encloses both sides.
func (n *Node) derivatives(a, b interval.Interval) (byA, byB interval.Interval) {
	one, minusOne := interval.Point(1), interval.Point(-1)

	switch n.Op {
	case Add:
		return one, one
	case Sub:
		return one, minusOne
	case Mul:
		return b, a
	case Div:
		return one.Div(b), a.Div(b).Div(b).Mul(minusOne)
	case Pow:
		return b.Mul(a.Pow(b.Sub(one))), a.Pow(b).Mul(a.Rising(math.Log))
	case Max:
		return a.Sub(b).Rising(isNotNegative), b.Sub(a).Rising(isNotNegative)
	case Min:
		return b.Sub(a).Rising(isNotNegative), a.Sub(b).Rising(isNotNegative)
	default:
		return n.derivative(a), interval.Undefined()
	}
}

// derivative encloses that of an operation with one operand.
func (n *Node) derivative(a interval.Interval) interval.Interval {
	one, minusOne := interval.Point(1), interval.Point(-1)

	switch n.Op {
	case Square:
		return a.Add(a)
	case Sqrt:
		return interval.Point(0.5).Div(a.Rising(math.Sqrt))
	case Exp:
		return a.Rising(math.Exp)
	case Log:
		return one.Div(a)
	case Abs:
		return a.Rising(isNotNegative).Mul(interval.Point(2)).Sub(one)
	case Sigmoid:
		return sigmoidSlope(a)
	case Step:
		bell := a.Mul(interval.Point(stepSteepness)).Square().Mul(minusOne).Rising(math.Exp)
		return bell.Mul(interval.Point(stepSteepness / math.SqrtPi))
	case Sin:
		return a.Cos()
	case Cos:
		return a.Sin().Mul(minusOne)
	case Asin:
		return one.Div(a.Abs().Rising(otherLeg))
	case Acos:
		return minusOne.Div(a.Abs().Rising(otherLeg))
	case Atan:
		return one.Div(a.Square().Add(one))
	case Tanh:
		return sigmoidSlope(a.Add(a)).Mul(interval.Point(4))
	case NormalCDF:
		return a.Abs().Rising(normalDensity)
	case NormalQuantile:
		return one.Div(outwards(a.Rising(normalQuantile)).Abs().Rising(normalDensity))
	default: // The operation jumps, or is a Map.
		return interval.Undefined()
	}
}

// sigmoidSlope multiplies by the sigmoid of -a, since one minus the sigmoid would cancel.
func sigmoidSlope(a interval.Interval) interval.Interval {
	return a.Rising(sigmoid).Mul(a.Mul(interval.Point(-1)).Rising(sigmoid))
}

func roundingOf(result interval.Interval) float64 {
	return operationError*result.Magnitude() + underflowError
}

// outwards widens a result by its rounding, which a later difference could magnify.
func outwards(result interval.Interval) interval.Interval {
	return result.Widen(roundingOf(result))
}

// powerGrowth bounds how much more a power rounds than one operation. Repeated squaring multiplies
// the first rounding by the exponent, and the exponent's fraction goes through the base's
// logarithm.
func powerGrowth(base, exponent interval.Interval) float64 {
	growth := 1 + exponent.Magnitude()
	for _, end := range []float64{base.Low, base.High} {
		if end > 0 {
			growth += math.Abs(math.Log(end))
		}
	}
	return growth
}
