package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// TaylorOrder is the highest derivative that a [Taylor] has.
const TaylorOrder = 10

// A Taylor describes a real function of one number on an interval. Element k encloses the
// derivative of order k, divided by k factorial, and is not finite if that is unbounded or unknown.
type Taylor [TaylorOrder + 1]interval.Interval

// Smooth reports whether [Node.Expand] knows the derivatives of an operation.
func (op Op) Smooth() bool {
	switch op {
	case Add, Sub, Mul, Div, Pow, Square, Sqrt, Exp, Log, Sigmoid, Step,
		Sin, Cos, Asin, Acos, Atan, Tanh, NormalCDF, NormalQuantile:
		return true
	default:
		return false
	}
}

// Expand returns the derivatives of an elementwise operation, from those of its operands. One with
// a single operand ignores b.
func (n *Node) Expand(a, b Taylor) Taylor {
	switch {
	case n.Op == Add:
		return a.plus(1, b)
	case n.Op == Sub:
		return a.plus(-1, b)
	case n.Op == Mul:
		return a.mul(b, TaylorOrder)
	case n.Op == Div:
		return a.mul(b.power(-1, TaylorOrder), TaylorOrder)
	case n.Op == Pow && n.Operands[1].IsScalarConstant():
		return a.power(b[0].Low, TaylorOrder)
	case n.Op == Pow:
		return b.mul(a.apply(Log, TaylorOrder), TaylorOrder).apply(Exp, TaylorOrder)
	default:
		return a.apply(n.Op, TaylorOrder)
	}
}

// apply returns the derivatives of an operation with one operand, up to some order. They follow
// from those of its own derivative, which are needed to one order less.
func (a Taylor) apply(op Op, order int) Taylor {
	value := (&Node{Op: op}).Apply(a[0], a[0], 0)
	if order == 0 {
		return Taylor{outwards(value)}
	}
	return a.integral(value, a.derivative(op, order-1), order)
}

// derivative returns that of an operation at a, up to some order.
func (a Taylor) derivative(op Op, order int) Taylor {
	one := Taylor{interval.Point(1)}

	switch op {
	case Square:
		return a.times(2)
	case Sqrt:
		return a.power(-0.5, order).times(0.5)
	case Exp:
		return a.apply(Exp, order)
	case Log:
		return a.power(-1, order)
	case Sigmoid:
		return a.times(0.5).derivative(Tanh, order).times(0.25)
	case Tanh:
		return one.plus(-1, a.apply(Tanh, order).apply(Square, order))
	case Sin:
		return a.apply(Cos, order)
	case Cos:
		return a.apply(Sin, order).times(-1)
	case Asin:
		return one.plus(-1, a.apply(Square, order)).power(-0.5, order)
	case Acos:
		return a.derivative(Asin, order).times(-1)
	case Atan:
		return one.plus(1, a.apply(Square, order)).power(-1, order)
	case Step:
		const steepness = stepSteepness * math.Sqrt2
		return a.times(steepness).derivative(NormalCDF, order).times(steepness)
	case NormalCDF:
		return a.apply(Square, order).times(-0.5).apply(Exp, order).times(1 / sqrtTwoPi)
	case NormalQuantile:
		return a.apply(op, order).apply(Square, order).times(0.5).apply(Exp, order).times(sqrtTwoPi)
	default:
		return Taylor{interval.Undefined()}
	}
}

// power is like [Taylor.apply] for a constant exponent.
func (a Taylor) power(exponent float64, order int) Taylor {
	value := a[0].Pow(interval.Point(exponent))
	if order == 0 || exponent == 0 {
		return Taylor{outwards(value)}
	}
	return a.integral(value, a.power(exponent-1, order-1).times(exponent), order)
}

// integral applies the chain rule to a function of a, with that value and that derivative.
func (a Taylor) integral(value interval.Interval, derivative Taylor, order int) Taylor {
	var inner Taylor
	for k := range order {
		inner[k] = a[k+1].Mul(interval.Point(float64(k + 1)))
	}
	slope := inner.mul(derivative, order-1)

	result := Taylor{outwards(value)}
	for k := range order {
		result[k+1] = slope[k].Div(interval.Point(float64(k + 1)))
	}
	return result
}

func (a Taylor) mul(b Taylor, order int) (product Taylor) {
	for j := range order + 1 {
		if a[j] == interval.Point(0) { // Many operands are constants or lines.
			continue
		}

		for k := j; k <= order; k++ {
			product[k] = sumOutwards(product[k], a[j].Mul(b[k-j]))
		}
	}
	return product
}

// plus returns a + factor*b.
func (a Taylor) plus(factor float64, b Taylor) Taylor {
	for k := range a {
		a[k] = sumOutwards(a[k], b[k].Mul(interval.Point(factor)))
	}
	return a
}

func (a Taylor) times(factor float64) Taylor { return Taylor{}.plus(factor, a) }

// sumOutwards covers the rounding of a sum and of its operands. Unlike [outwards], it keeps a zero.
func sumOutwards(a, b interval.Interval) interval.Interval {
	return a.Add(b).Widen(operationError * (a.Magnitude() + b.Magnitude()))
}
