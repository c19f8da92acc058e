package squeeze

import "github.com/cerberus-host/cerberus/fhe"

// An input that only matrices take need not repeat as a whole through the slots. Let the matrix
// have r rows and c columns after padding. The client cuts the vector into runs of D elements and
// repeats run b through the slots b*r to b*r + r-1, which needs no weights. Any D consecutive slots
// then hold one element of each residue modulo D, so slots t*r + i + d, for t < c/D and d < D, hold
// every element exactly once, whatever the row i is. The product therefore takes D diagonals and a
// fold of log2(c/D) rotations, in place of min(r, c) diagonals.

// runMin is the shortest run. Halving it would save two hoisted rotations and add a step to the
// fold, which costs about as much and needs a key of its own.
const runMin = 4

// cheapestPlan makes a Plan with plain inputs and one with spread inputs, and returns the cheaper.
// Spreading must not increase the keys beyond the budget or, without one, at all.
func cheapestPlan(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, keysMax int,
) (*emitter, error) {
	plain, err := planWithKeys(prog, model, passes, bounds, keysMax)
	if !passes.precise || passes.many || !passes.has(PassSplit) {
		return plain, err
	}
	if passes.spreads = spreadInputs(prog); len(passes.spreads) == 0 {
		return plain, err
	}
	spread, failed := planWithKeys(prog, model, passes, bounds, keysMax)
	if failed != nil {
		return plain, err
	}
	if err != nil || len(spread.plan.Galois) <= max(len(plain.plan.Galois), keysMax) &&
		workOf(spread.plan, passes.priceAt) < workOf(plain.plan, passes.priceAt) {
		return spread, nil //nolint:nilerr // Only the Plan with plain inputs failed.
	}
	return plain, nil
}

// spreadInputs returns an arrangement for every input that can be spread: all its users are
// matrices with the same number of padded rows, and they would have fewer diagonals.
func spreadInputs(prog *fhe.Program) map[fhe.NodeID]fhe.Spread {
	const unfit = -1
	rows := make([]int, len(prog.Nodes))
	for _, n := range prog.Nodes {
		for _, operand := range n.Operands() {
			if r := n.Type.Period(); n.Op == fhe.NodeMatVec && (rows[operand] == 0 || rows[operand] == r) {
				rows[operand] = r
			} else {
				rows[operand] = unfit
			}
		}
	}
	for _, o := range prog.Outputs {
		rows[o.Node] = unfit
	}
	out := make(map[fhe.NodeID]fhe.Spread)
	for id, n := range prog.Nodes {
		r, c := rows[id], n.Type.Period()
		if run := max(runMin, r*c/prog.Params.Slots()); n.Op == fhe.NodeInput && run < min(r, c) {
			out[fhe.NodeID(id)] = fhe.Spread{Run: run, Block: r}
		}
	}
	return out
}

// spreadPeriod returns the period of the slots of a vector with that period and arrangement.
func spreadPeriod(s fhe.Spread, period int) int {
	if s.Run == 0 {
		return period
	}
	return period / s.Run * s.Block
}
