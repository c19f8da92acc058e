package formula

import "math"

// A grid contains the numbers offset + k*step for every whole k. A constant has the step 0, and a
// value that varies continuously has the step NaN. Grids only serve warnings, so they are
// approximate.
type grid struct{ offset, step float64 }

// gridTolerance is the share of a step that counts as the rounding of floats.
const gridTolerance = 1e-6

func wholeNumbers() grid { return grid{step: 1} }

func continuum() grid { return grid{step: math.NaN()} }

func (g grid) add(h grid) grid { return grid{g.offset + h.offset, commonStep(g.step, h.step)} }

func (g grid) times(factor float64) grid {
	if factor == 0 {
		return grid{}
	}
	return grid{g.offset * factor, math.Abs(g.step * factor)}
}

func (g grid) mul(h grid) grid {
	mixed := commonStep(g.times(h.offset).step, h.times(g.offset).step)
	if g.step != 0 && h.step != 0 {
		mixed = commonStep(mixed, g.step*h.step)
	}
	return grid{g.offset * h.offset, mixed}
}

// union returns a grid that contains both.
func (g grid) union(h grid) grid {
	step := commonStep(g.step, h.step)
	return grid{g.offset, commonStep(step, math.Abs(g.offset-h.offset))}
}

// contains reports whether a number lies on a grid that has steps.
func (g grid) contains(v float64) bool {
	return math.Abs(math.Remainder(v-g.offset, g.step)) <= gridTolerance*g.step
}

// commonStep returns the largest number of which two steps are multiples, or NaN if it is tiny.
func commonStep(a, b float64) float64 {
	switch {
	case a == b || b == 0:
		return a
	case a == 0:
		return b
	case IsWhole(a) && IsWhole(b):
		return euclid(a, b, 0)
	}

	least := gridTolerance * max(a, b)
	step := euclid(max(a, b), min(a, b), least/1000)
	if !(min(a, b, step) >= least) {
		return math.NaN()
	}
	return step
}

func euclid(a, b, tolerance float64) float64 {
	for b > tolerance {
		a, b = b, math.Abs(math.Remainder(a, b))
	}
	return a
}

// gridOf returns the grid of element i of a node, given those of its operands.
func (r Results) gridOf(n *Node, i int, a, b grid) grid {
	if n.Place == Constant {
		return grid{offset: r.At(n, i).Low}
	}

	switch n.Op {
	case Input:
		if n.Field.IsWhole() {
			return wholeNumbers()
		}
	case Given, AtLeast, Round, Floor:
		return wholeNumbers()
	case Encrypt, Decrypt, Require, Condition, Mixture, Join, Slice, Sum:
		return a
	case Add:
		return a.add(b)
	case Sub:
		return a.add(b.times(-1))
	case Mul, Square:
		return a.mul(b)
	case Div:
		if b.step == 0 {
			return a.times(1 / b.offset)
		}
	case Max, Min:
		return a.union(b)
	case Abs:
		return a.union(a.times(-1))
	default:
	}
	return continuum()
}
