package formula

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
)

// wholeMax bounds the numbers that count as whole. Floats add and multiply these without rounding.
const wholeMax = 1 << 48

// Whole reports, by the ID of each node, which elements are whole numbers for every valid request.
// ranges is the result of [Formula.Ranges].
//
// Clients round these elements, so a wrong claim would be a wrong answer. Only the ranges of
// public constants count as evidence, because others may rest on samples. The numbers of a secret
// table count as fractions, because the module must be the same for all of them.
func (f *Formula) Whole(ranges Results) [][]bool {
	return property[bool]{
		sum: func(a, b bool) bool { return a && b },
		element: func(n *Node, i int, a, b bool) bool {
			reach := ranges.At(n, i)
			possible := reach.Magnitude() < wholeMax && math.Ceil(reach.Low) <= reach.High
			return possible && ranges.keepsWhole(n, i, a, b)
		},
	}.of(f)
}

// keepsWhole reports whether element i of a node is whole, given whether its operands are.
func (r Results) keepsWhole(n *Node, i int, a, b bool) bool {
	if n.Place == Constant {
		return IsWhole(r.At(n, i).Low)
	}

	switch n.Op {
	case Input:
		return n.Field.IsWhole()
	case Given, AtLeast, Round, Floor:
		return true
	case Encrypt, Decrypt, Require, Condition, Mixture, Join, Slice, Sum:
		return a
	case Add, Sub, Max, Min, Square, Abs:
		return a && b
	case Mul:
		return a && b || r.hasZeroFactor(n, i)
	case Pow:
		return a && b && r.At(n.Operands[1], i).Low >= 0
	default:
		return false
	}
}

// hasZeroFactor reports whether element i of a product has the constant 0 as a factor.
func (r Results) hasZeroFactor(n *Node, i int) bool {
	for _, factor := range n.Operands {
		if factor.Place == Constant && r.At(factor, i) == interval.Point(0) {
			return true
		}
	}
	return false
}

// IsWhole reports whether a number has no fraction.
func IsWhole(v float64) bool { return v == math.Trunc(v) }
