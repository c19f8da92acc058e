package formula

import "slices"

// A property says how a fact about single numbers passes through operations.
type property[T any] struct {
	// sum returns the fact of a sum of two numbers.
	sum func(a, b T) T
	// element returns the fact of element i of a node, given those of its two operands. An operation
	// with one operand gets the same twice, and so does one that only moves or sums elements. A node
	// without operands gets zero values.
	element func(n *Node, i int, a, b T) T
}

// of returns the fact of each element, by the ID of its node.
func (p property[T]) of(f *Formula) [][]T {
	facts := make([][]T, len(f.Nodes))
	for _, n := range f.Nodes {
		left := p.carried(n, facts)
		right := left
		if n.Op.Elementwise() {
			right = facts[n.Operands[len(n.Operands)-1].ID]
		}

		facts[n.ID] = make([]T, n.Length)
		for i := range n.Length {
			facts[n.ID][i] = p.element(n, i, left[i%len(left)], right[i%len(right)])
		}
	}
	return facts
}

// carried returns the facts of a node's first operand, arranged as the node arranges its elements.
func (p property[T]) carried(n *Node, facts [][]T) []T {
	if len(n.Operands) == 0 {
		return make([]T, 1)
	}

	first := facts[n.Operands[0].ID]
	switch n.Op {
	case Slice:
		return first[n.Start : n.Start+n.Length]

	case Join:
		joined := slices.Clone(first)
		for _, operand := range n.Operands[1:] {
			joined = append(joined, facts[operand.ID]...)
		}
		return joined

	case Sum:
		sum := first[0]
		for _, fact := range first[1:] {
			sum = p.sum(sum, fact)
		}
		return []T{sum}

	default:
		return first
	}
}
