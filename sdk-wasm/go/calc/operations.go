package calc

import (
	"strconv"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// Add returns v + other.
func (v Value) Add(other any) Value { return v.binary(formula.Add, other) }

// Sub returns v - other.
func (v Value) Sub(other any) Value { return v.binary(formula.Sub, other) }

// Neg returns -v.
func (v Value) Neg() Value { return v.Mul(-1) }

// Mul returns v * other.
func (v Value) Mul(other any) Value {
	if same, ok := other.(Value); ok && same.node == v.node {
		return v.Square()
	}
	return v.binary(formula.Mul, other)
}

// Square returns v * v.
func (v Value) Square() Value { return v.unary(formula.Square) }

// Div returns v / other. The range of other must exclude 0. An encrypted divisor takes a series,
// whose accuracy falls as the ratio of its largest to its smallest value grows. The result is then
// v times the reciprocal, also in [Exact].
func (v Value) Div(other any) Value {
	divisor := v.operand(other)
	if divisor.use().Place != formula.Encrypted {
		return v.binary(formula.Div, divisor)
	}

	reciprocal := v.operand(1).binary(formula.Div, divisor)
	return v.Mul(reciprocal)
}

// Pow returns v to the power of exponent. v may be negative only if the exponent is a whole
// constant. On the node, v must be above 0 unless it or the exponent is a single constant. For 2 to
// the power of x, write b.Constant(2).Pow(x).
func (v Value) Pow(exponent any) Value {
	power := v.operand(exponent)
	if power.use().Op == formula.Literal && power.isScalarConstant() && power.node.Values[0] == 2 {
		return v.Square()
	}

	// A series has one argument, so the node needs a logarithm and a product for any other power.
	onNode := v.use().Place == formula.Encrypted || power.node.Place == formula.Encrypted
	if onNode && !v.isScalarConstant() && !power.isScalarConstant() {
		return v.Log().Mul(power).Exp()
	}
	return v.binary(formula.Pow, power)
}

// Sqrt returns the square root. v must not be negative. On the node it is least accurate near 0.
func (v Value) Sqrt() Value { return v.unary(formula.Sqrt) }

// Exp returns e to the power of v.
func (v Value) Exp() Value { return v.unary(formula.Exp) }

// Log returns the natural logarithm. v must be above 0.
func (v Value) Log() Value { return v.unary(formula.Log) }

// Abs returns the absolute value.
func (v Value) Abs() Value { return v.unary(formula.Abs) }

// Sigmoid returns 1 / (1 + exp(-v)), the logistic function.
func (v Value) Sigmoid() Value { return v.unary(formula.Sigmoid) }

// Tanh returns the hyperbolic tangent.
func (v Value) Tanh() Value { return v.unary(formula.Tanh) }

// Sin returns the sine of an angle in radians. On the node, the range of v should span at most
// eight turns.
func (v Value) Sin() Value { return v.unary(formula.Sin) }

// Cos returns the cosine of an angle in radians, with the limit of [Value.Sin].
func (v Value) Cos() Value { return v.unary(formula.Cos) }

// Asin returns the arcsine, from -π/2 to π/2. The range of v must lie from -1 to 1. That of a sum
// of products, as in the haversine formula, seems wider, so write v.Clamp(-1, 1).Asin(). On the
// node it is least accurate near -1 and 1.
func (v Value) Asin() Value { return v.unary(formula.Asin) }

// Acos returns the arccosine, from 0 to π, with the limits of [Value.Asin].
func (v Value) Acos() Value { return v.unary(formula.Acos) }

// Atan returns the arctangent, from -π/2 to π/2.
func (v Value) Atan() Value { return v.unary(formula.Atan) }

// NormalCDF returns the probability that a standard normal variable is at most v, often written Φ
// or N.
func (v Value) NormalCDF() Value { return v.unary(formula.NormalCDF) }

// NormalQuantile is the inverse of [Value.NormalCDF], also called the probit. v must be at least
// 1e-300 and below 1. On the node it is least accurate near 0 and 1.
func (v Value) NormalQuantile() Value { return v.unary(formula.NormalQuantile) }

// Max returns the larger of v and other. On the node, it is accurate to 0.13 % of the range of
// their difference at best.
func (v Value) Max(other any) Value { return v.binary(formula.Max, other) }

// Min returns the smaller of v and other, with the accuracy of [Value.Max].
func (v Value) Min(other any) Value { return v.binary(formula.Min, other) }

// Clamp returns low where v is below it, high where v is above it, and v elsewhere.
func (v Value) Clamp(low, high float64) Value {
	limits := limitsOf(low, high)
	return v.Max(limits.Low).Min(limits.High)
}

// Map applies any function to each element. Prefer the named operations: the build can only sample
// a function, and misses a spike that is narrower than 1/4,096 of the range. Unless Map comes
// before Encrypt, every answer therefore says that its stated error is only sampled. Before
// Encrypt, the client refuses a request that hits such a spike.
func (v Value) Map(function func(float64) float64) Value {
	if function == nil {
		formula.Fail("the function is nil; pass one such as math.Gamma")
	}
	return v.derive(&formula.Node{Op: formula.Map, Function: function})
}

// Sum returns the sum of the elements.
func (v Value) Sum() Value {
	if v.Len() == 1 {
		return v
	}
	return combine(&formula.Node{Op: formula.Sum, Length: 1}, v)
}

// Mean returns the mean of the elements.
func (v Value) Mean() Value { return v.Sum().Div(v.Len()) }

// Dot returns the inner product of v and other, which must have the same length.
func (v Value) Dot(other any) Value {
	weights := v.operand(other)
	if v.Len() != weights.Len() {
		failLengths(v, weights, "give one weight for each element")
	}
	return v.Mul(weights).Sum()
}

// Normalize returns v divided by its Euclidean length, and lets the build know that the result has
// length 1. The Dot of two such vectors is their cosine, and has the range -1 to 1.
//
// Call it before Encrypt, or on constants and the rows of a table, which may be secret. Clients
// refuse a request for which v has only zeros.
func (v Value) Normalize() Value {
	switch v.use().Place {
	case formula.Encrypted:
		formula.Fail("the node cannot normalize; call Normalize before Encrypt, or on the rows of a " +
			"table")
	case formula.Decrypted:
		formula.Fail("a decrypted vector cannot be normalized, because its error can hide its " +
			"direction; call Normalize before Encrypt, or divide by v.Square().Sum().Sqrt().Max(least), " +
			"with the least length that can occur")
	default:
	}
	return v.derive(&formula.Node{Op: formula.Normalize})
}

// Largest returns the largest element. On the node, each halving of the length takes a series, so
// beyond four elements, decrypt first.
func (v Value) Largest() Value { return v.tournament(Value.Max) }

// Smallest returns the smallest element, with the limit of [Value.Largest].
func (v Value) Smallest() Value { return v.tournament(Value.Min) }

// tournament halves a vector until one element is left. The middle one of an odd number plays in
// both halves.
func (v Value) tournament(winner func(Value, any) Value) Value {
	for v.Len() > 1 {
		half := (v.Len() + 1) / 2
		v = winner(v.Slice(0, half), v.Slice(v.Len()-half, v.Len()))
	}
	return v
}

func (v Value) unary(op formula.Op) Value { return v.derive(&formula.Node{Op: op}) }

func (v Value) binary(op formula.Op, argument any) Value {
	other := v.operand(argument)
	if v.Len() != other.Len() && v.Len() != 1 && other.Len() != 1 {
		failLengths(v, other, "make them equal with Slice or Join, or use a single number")
	}
	return combine(&formula.Node{Op: op, Length: max(v.Len(), other.Len())}, v, other)
}

func (v Value) isScalarConstant() bool { return v.use().IsScalarConstant() }

func failLengths(a, b Value, fix string) {
	formula.Fail("the values have " + strconv.Itoa(a.Len()) + " and " + strconv.Itoa(b.Len()) +
		" elements; " + fix)
}
