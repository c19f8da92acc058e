package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Two series that do not depend on each other can share a ciphertext, and so all their products.
// The period of their slots is doubled, and each series takes one half of it, its lane. The
// constants that make an argument are zero in the other lane, so joining the arguments is free.
// Separating the results takes a rotation, and a product with constants.

// A lane says which half of a pair's doubled period the constants of a node fill.
type lane uint8

const (
	noLane lane = iota
	firstLane
	secondLane
)

// nodeValues is [lowerer.slotsValues] for a node that may fill only one lane of a pair.
func (l *lowerer) nodeValues(id fhe.NodeID, values []int64, period, frac int) int {
	if l.lane[id] == secondLane {
		values = append(make([]int64, period/l.places), values...)
	}
	if l.lane[id] != noLane {
		period *= 2
	}
	return l.slotsValues(values, period, frac)
}

// pairs reports whether a node can share a ciphertext with the series that follows it in the order.
// Their arguments are sums, and those come before all series of a stage, so neither needs the
// other.
func (l *lowerer) pairs(a, b fhe.NodeID) bool {
	first, second := l.prog.Nodes[a], l.prog.Nodes[b]

	return first.Op == fhe.NodeChebyshev && l.same[a] == a && first.Type == second.Type &&
		2*l.period(a) <= l.prog.Params.Slots() && l.takes(first.A) && l.takes(second.A) &&
		l.elementwiseSum(first.A) != nil && l.elementwiseSum(second.A) != nil
}

// elementwiseSum returns the nodes of a sum of element-wise products with constants, or nil if the
// node is something else. Such a sum is zero in the slots where its constants are.
func (l *lowerer) elementwiseSum(id fhe.NodeID) []fhe.NodeID {
	nodes, n := []fhe.NodeID{l.same[id]}, l.prog.Nodes[id]
	if n.Op == fhe.NodeMulPlain || !n.Type.Encrypted {
		return nodes
	}
	if n.Op != fhe.NodeAdd && n.Op != fhe.NodeSub && n.Op != fhe.NodeNeg {
		return nil
	}

	for _, operand := range n.Operands() {
		terms := l.elementwiseSum(operand)
		if terms == nil {
			return nil
		}
		nodes = append(nodes, terms...)
	}

	return nodes
}

// A pairHalf is the result of a paired series. It is in one lane of a value, and in the other lane
// of the turned value. Each lane has period slots.
type pairHalf struct {
	value, turned valueID
	lane, period  int
}

// scaledNode returns the product of a node's result and a constant. For a paired series, the
// constant also selects the lanes, so that separating the pair costs no further level.
func (l *lowerer) scaledNode(id fhe.NodeID, konst int) valueID {
	g := l.graph
	half, paired := l.halfOf[l.same[id]]
	if !paired || g.err != nil {
		return g.scaled(l.vectors[id][0], konst)
	}

	c := g.constants[konst]
	inLane := func(lane int) int {
		values := make([]int64, 2*half.period)
		copy(values[lane*half.period:][:half.period], c.values[lane*half.period%c.period:])

		return g.constant(fhe.ArrangeSlots, len(values), values, c.frac)
	}

	return g.sum(g.scaled(half.value, inLane(half.lane)), g.scaled(half.turned, inLane(1-half.lane)))
}

// separate gives a paired series a value of its own.
func (l *lowerer) separate(id fhe.NodeID, half pairHalf) {
	ones := slices.Repeat([]int64{1}, l.prog.Nodes[id].Type.Length)

	l.halfOf[id] = half
	l.vectors[id] = []valueID{l.scaledNode(id, l.slotsValues(ones, half.period, 0))}
}

// multiplyLanes reports whether a pair need not be separated, because its only use is the product
// of one series plus further terms with the other series. Those terms then go into the lane of the
// first, and the product is that of the sum with its rotation.
func (l *lowerer) multiplyLanes(first, second fhe.NodeID, own lane) bool {
	var terms []fhe.NodeID
	sum := l.lastAbsorbed(first)
	for l.uses[sum] == 1 && l.prog.Nodes[l.user[sum]].Op == fhe.NodeAdd {
		n := l.prog.Nodes[l.user[sum]]
		addend := l.same[n.A] + l.same[n.B] - sum
		if l.prog.Nodes[addend].Type.Encrypted && !l.takes(addend) {
			return false
		}

		more := l.elementwiseSum(addend)
		if more == nil || slices.ContainsFunc(more, func(id fhe.NodeID) bool { return l.absorbed[id] }) {
			return false
		}

		terms = append(append(terms, more...), l.user[sum])
		sum = l.lastAbsorbed(l.user[sum])
	}

	other, product := l.lastAbsorbed(second), l.user[sum]
	if l.uses[sum] != 1 || l.uses[other] != 1 || l.user[other] != product ||
		l.prog.Nodes[product].Op != fhe.NodeMul {
		return false
	}

	for _, term := range terms {
		l.lane[term] = own
	}
	l.bothLanes[product] = sum

	return true
}

// lastAbsorbed returns the last of the absorbed products that follow a node, or that node.
func (l *lowerer) lastAbsorbed(id fhe.NodeID) fhe.NodeID {
	for l.uses[id] == 1 && l.absorbed[l.user[id]] {
		id = l.user[id]
	}

	return id
}
