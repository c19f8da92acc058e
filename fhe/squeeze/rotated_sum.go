package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// A rotatedSum is a matrix product or an inner product of which only the rotations of the products
// are missing: the giant steps, and the fold from period slots to step.
type rotatedSum struct {
	giants       []giantStep
	step, period int
	// late is set if the products still wait for their rescale. Rotations then cost a limb more, but
	// their roundings are divided by the prime.
	late bool
}

// hoistedFoldLevel is the lowest level at which a fold adds four slots at a time. That saves a
// decomposition and needs one more key, which is not worth it for the few limbs below.
const hoistedFoldLevel = 3

// markMapsLate makes all linear maps rotate before their rescale. A sum over a long vector would
// otherwise add up the roundings of all its elements.
func (l *lowerer) markMapsLate() {
	maps := []fhe.NodeOp{fhe.NodeDiagonals, fhe.NodeDot, fhe.NodeMatVec, fhe.NodeMatMul}
	for id, n := range l.prog.Nodes {
		l.late[id] = slices.Contains(maps, n.Op)
	}
}

// term returns the product of a value and a constant for the rotatedSum of a node.
func (l *lowerer) term(id fhe.NodeID, x valueID, konst int) valueID {
	switch {
	case l.late[id]:
		v := l.graph.like(opMulConst, x)
		v.konst, v.pending = konst, 1

		return l.graph.add(v)
	case l.passes.frugal && l.passes.has(PassRescale):
		return l.graph.scaledAlone(x, konst)
	default:
		return l.graph.scaled(x, konst)
	}
}

// finish adds the missing steps of a node's sum.
func (l *lowerer) finish(id fhe.NodeID, s rotatedSum) []valueID {
	g := l.graph
	x, period := l.giantSteps(s.giants, s.period), s.period

	if l.passes.sharesSums && l.passes.has(PassSplit) {
		l.sums[id] = s

		for l.passes.has(PassHoist) && l.ahead[id] >= hoistedFoldLevel && period >= 4*s.step {
			period /= 4
			far := g.sum(g.rotated(x, 2*period), g.rotated(x, 3*period))
			x = g.sum(g.sum(x, g.rotated(x, period)), far)
		}
	}

	x = l.fold(x, s.step, period)
	if s.late {
		x = g.rescaled(x)
	}

	return []valueID{x}
}

// joinSums returns the sum of both operands of an addition before their rotations, which are then
// needed only once. It reports false unless both have the same shape and no other use.
func (l *lowerer) joinSums(n fhe.Node) (rotatedSum, bool) {
	first, second := l.same[n.A], l.same[n.B]
	a, b := l.sums[first], l.sums[second]
	if n.Op != fhe.NodeAdd || a.giants == nil || l.uses[first] != 1 || l.uses[second] != 1 ||
		a.step != b.step || a.period != b.period || a.late != b.late {
		return rotatedSum{}, false
	}

	a.giants = slices.Clone(a.giants)
	for _, giant := range b.giants {
		a.giants = addAt(l.graph, a.giants, giant.by, giant.sum.v)
	}

	return a, true
}
