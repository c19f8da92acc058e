package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// absorbedBits limits a number that is absorbed to more than 2^-absorbedBits, so that it keeps
// enough bits when it is rounded.
const absorbedBits = 16

// absorb removes a product with one number, and its level, if the constants that made its operand
// can take that number.
func (l *lowerer) absorb(id fhe.NodeID) error {
	n := l.prog.Nodes[id]
	if l.lane[id] != noLane || !l.takes(n.A) {
		return nil
	}

	values, frac, err := l.values(id, n.B)
	if err != nil {
		return err
	}

	f := fraction{mantissa: values[0], frac: frac}
	differs := func(v int64) bool { return v != f.mantissa }
	if f.mantissa == 0 || slices.ContainsFunc(values, differs) || f.log2() <= -absorbedBits {
		return nil
	}

	shrinks := f.log2() <= 0
	if shrinks && !l.shrinks(n.A, f) {
		return nil
	}

	l.absorbed[id] = true
	l.give(n.A, f)
	if shrinks || l.late[id] {
		l.markLate(n.A)
	}

	return nil
}

// shrinks reports whether the errors of a node's result still shrink with a small factor if its
// constants take that factor. A rounding that comes after the constants does not.
func (l *lowerer) shrinks(id fhe.NodeID, f fraction) bool {
	n := l.prog.Nodes[id]
	switch n.Op {
	case fhe.NodeAdd, fhe.NodeSub, fhe.NodeNeg:
		return !slices.ContainsFunc(n.Operands(), func(operand fhe.NodeID) bool {
			return l.prog.Nodes[operand].Type.Encrypted && !l.shrinks(operand, f)
		})
	case fhe.NodeChebyshev:
		s, err := l.series(id)
		if err != nil {
			return false
		}

		before := plus(times(s.usualRoundings(), number(1, -f.log2())), number(1, 0))
		s.frac -= f.log2()

		return precise(s.usualRoundings(), before)
	case fhe.NodeMulPlain, fhe.NodeDot, fhe.NodeMatVec, fhe.NodeMatMul, fhe.NodeDiagonals:
		return true
	default:
		return false
	}
}

// markLate makes the terms of a sum rotate before their rescale, see [rotatedSum].
func (l *lowerer) markLate(id fhe.NodeID) {
	id = l.same[id]
	l.late[id] = true

	if n := l.prog.Nodes[id]; n.Op == fhe.NodeAdd || n.Op == fhe.NodeSub || n.Op == fhe.NodeNeg {
		for _, operand := range n.Operands() {
			l.markLate(operand)
		}
	}
}
