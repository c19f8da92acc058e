package squeeze

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// placeBootstraps decides which bound nodes bootstrap, and finds the level of every node. depth has
// the levels that each node takes.
//
// Levels are assigned backwards. A bound bootstraps only if the walk could not otherwise reach the
// bounds and inputs before it within [fhe.BootstrapCeiling].
func (l *lowerer) placeBootstraps(depth []int) error {
	const levels = fhe.BootstrapCeiling - fhe.BootstrapFloor
	nodes := l.prog.Nodes
	// since is the length of the longest path to a node from a bound or input, and start its origin.
	since, start := make([]int, len(nodes)), make([]int, len(nodes))
	for id, n := range nodes {
		start[id], l.ahead[id] = id, fhe.BootstrapFloor
		if n.Op == fhe.NodeBound {
			continue
		}
		for _, operand := range n.Operands() {
			if path := since[operand] + depth[l.same[id]]; nodes[operand].Type.Encrypted &&
				path >= since[id] {
				since[id], start[id] = path, start[operand]
			}
		}
		if since[id] > levels {
			return fmt.Errorf("%w: the path from node %d (%s) to node %d (%s) takes %d levels, %s has %d "+
				"between bootstraps; declare a bound on a value between them", fhe.ErrDepth, start[id],
				nodes[start[id]].Op, id, n.Op, since[id], l.prog.Params, levels)
		}
	}
	l.bootstraps = make([]bool, len(nodes))
	for id, n := range slices.Backward(nodes) {
		if l.same[id] != fhe.NodeID(id) {
			continue
		}
		if n.Op == fhe.NodeBound && l.ahead[id]+since[n.A] > fhe.BootstrapCeiling {
			l.bootstraps[id] = true
			continue
		}
		for _, operand := range n.Operands() {
			operand = l.same[operand]
			l.ahead[operand] = max(l.ahead[operand], l.ahead[id]+depth[id])
		}
	}
	return nil
}
