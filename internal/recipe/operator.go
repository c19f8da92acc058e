package recipe

import (
	"math"
	"strconv"
)

// Operator is a word of a [Let] that replaces its operands by a result. The arithmetic is that of
// IEEE 754 in 64 bits. NaN stands for a missing value, 1 for true and 0 for false.
type Operator string

// The operators with one operand.
const (
	OpMissing Operator = "missing"
	// OpSingle rounds to a 32-bit float, and OpRound to the nearest integer, with ties to even.
	OpSingle Operator = "single"
	OpRound  Operator = "round"
	OpTrunc  Operator = "trunc"
	OpFloor  Operator = "floor"
	OpCeil   Operator = "ceil"
	OpAbs    Operator = "abs"
	OpSqrt   Operator = "sqrt"
	OpLog    Operator = "log"
	OpExp    Operator = "exp"
	OpSin    Operator = "sin"
	OpCos    Operator = "cos"
	OpTanh   Operator = "tanh"
)

// The operators with two operands.
const (
	OpAdd    Operator = "+"
	OpSub    Operator = "-"
	OpMul    Operator = "*"
	OpDiv    Operator = "/"
	OpPow    Operator = "pow"
	OpMin    Operator = "min"
	OpMax    Operator = "max"
	OpLess   Operator = "<"
	OpAtMost Operator = "<="
	OpEqual  Operator = "="
)

// OpIf yields its third operand if the first is 0, and otherwise the second.
const OpIf Operator = "if"

// Operands returns how many operands the operator takes, or 0 if there is no such operator.
func (o Operator) Operands() int {
	switch o {
	case OpMissing, OpSingle, OpRound, OpTrunc, OpFloor, OpCeil, OpAbs, OpSqrt, OpLog, OpExp, OpSin,
		OpCos, OpTanh:
		return 1
	case OpAdd, OpSub, OpMul, OpDiv, OpPow, OpMin, OpMax, OpLess, OpAtMost, OpEqual:
		return 2
	case OpIf:
		return 3
	default:
		return 0
	}
}

// Apply returns the operator's result for as many operands as it takes.
func (o Operator) Apply(x []float64) float64 {
	switch {
	case len(x) == 1:
		return o.unary(x[0])
	case len(x) == 2:
		return o.binary(x[0], x[1])
	case x[0] != 0:
		return x[1]
	default:
		return x[2]
	}
}

func (o Operator) unary(x float64) float64 {
	switch o {
	case OpMissing:
		return truth(math.IsNaN(x))
	case OpSingle:
		return float64(float32(x))
	case OpRound:
		return math.RoundToEven(x)
	case OpTrunc:
		return math.Trunc(x)
	case OpFloor:
		return math.Floor(x)
	case OpCeil:
		return math.Ceil(x)
	case OpAbs:
		return math.Abs(x)
	case OpSqrt:
		return math.Sqrt(x)
	case OpLog:
		return math.Log(x)
	case OpExp:
		return math.Exp(x)
	case OpSin:
		return math.Sin(x)
	case OpCos:
		return math.Cos(x)
	default:
		return math.Tanh(x)
	}
}

func (o Operator) binary(a, b float64) float64 {
	switch o {
	case OpAdd:
		return a + b
	case OpSub:
		return a - b
	case OpMul:
		return a * b
	case OpDiv:
		return a / b
	case OpPow:
		return math.Pow(a, b)
	case OpMin:
		return min(a, b)
	case OpMax:
		return max(a, b)
	case OpLess:
		return truth(a < b)
	case OpAtMost:
		return truth(a <= b)
	default:
		return truth(a == b)
	}
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Literal returns the number that a word of a [Let] or a [Lookup] spells. It may be NaN or Inf.
func Literal(word string) (v float64, ok bool) {
	v, err := strconv.ParseFloat(word, 64)
	return v, err == nil
}

// Pick returns the element of a table at an index, or NaN if there is none.
func Pick(table []float32, index float64) float64 {
	if index >= 0 && index < float64(len(table)) {
		return float64(table[int(index)])
	}
	return math.NaN()
}
