package formula

import "slices"

// An Uncovered is a number or a vector of the answer with elements that the node cannot change.
type Uncovered struct {
	Number

	// Element is the index of the first of them, or -1 if that is so for all.
	Element int
}

// ClientOnly returns the numbers of the answer that depend on no decrypted value, and reports
// whether that is so for its label. ranges is the result of [Formula.Ranges].
func (f *Formula) ClientOnly(ranges Results) (numbers []Uncovered, label bool) {
	covered := property[bool]{
		sum:     func(a, b bool) bool { return a || b },
		element: ranges.dependsOnNode,
	}.of(f)

	for _, number := range f.Numbers {
		elements := covered[number.Node.ID]
		if !slices.Contains(elements, true) {
			numbers = append(numbers, Uncovered{number, -1})
			continue
		}

		// A constant among decrypted elements, such as the first of a running sum, claims nothing.
		for i := range elements {
			if !elements[i] && !ranges.At(number.Node, i).IsPoint() {
				numbers = append(numbers, Uncovered{number, i})
				break
			}
		}
	}
	if f.Label == nil {
		return numbers, false
	}

	_, constant := f.Label.Choose(ranges[f.Label.Node.ID])
	return numbers, constant || !slices.Contains(covered[f.Label.Node.ID], true)
}

// dependsOnNode reports whether the node's result can change element i of n, given whether it can
// change its operands. It sees through a product with 0, an option that is never taken, and the
// difference of a value from itself, but not through terms that cancel later.
func (r Results) dependsOnNode(n *Node, i int, a, b bool) bool {
	if r.At(n, i).IsPoint() {
		return false
	}

	switch n.Op {
	case Decrypt:
		return true

	case Sub, Div:
		return (a || b) && n.Operands[0] != n.Operands[1]

	case Max, Min:
		left, right := r.At(n.Operands[0], i), r.At(n.Operands[1], i)
		if n.Op == Min {
			left, right = right, left
		}
		return a && left.High > right.Low || b && right.High > left.Low

	default:
		return a || b
	}
}
