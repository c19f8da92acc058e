package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/level"
)

// VersionCalc compiles the public Brains whose manifests have [abi.Answer.Errors], as those of the
// package calc do. It is [Version6] with further rules for short formulas, whose steps are mostly
// those of Chebyshev series and short sums.
const VersionCalc Version = "cerberus-squeeze/10-calc"

func calcRules() *rules {
	r := rules6()
	r.version, r.level, r.frugal = VersionCalc, level.PublicErrors, true

	return r
}

// forManifest returns the version that compiles a Brain in place of v. No program that lacks
// [VersionCalc] accepts the manifests that select it, so they need no Plan of an older version.
//
// Sealed Brains are left out: these rules look at the values of constants, so the shape of a Plan
// would tell something about a secret model.
func (v Version) forManifest(m *abi.Manifest) Version {
	one, many := v.one()
	if one == VersionBackward || one == VersionDiagonals { // Only the compiler gives these names.
		one = Version6
	}

	if one.isGeneral() && m.Answer.Errors != "" && !m.IsSealed() {
		one = VersionCalc
	}

	if many {
		return one.Many()
	}

	return one
}

// frugalPlan returns the cheapest of three Plans: by the rules of [Version6], by the frugal rules,
// and by those with pairs of series. It returns the error of the second if there is none.
func frugalPlan(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, keysMax int,
) (*emitter, error) {
	best, err := planWithKeys(prog, model, passes, bounds, keysMax)
	consider := func(e *emitter, failed error) {
		if failed == nil && (err != nil || Work(e.plan) < Work(best.plan)) {
			best, err = e, nil
		}
	}

	if countSeries(prog) > 1 {
		paired := passes
		paired.paired = true
		consider(planWithKeys(prog, model, paired, bounds, keysMax))
	}

	// Scaled constants may exceed the modulus where those of the Program do not.
	tooLarge := err == nil && !best.constantsFit()

	rules := *passes.rules
	rules.frugal, rules.sharesSums = false, rules.diagonals
	passes.rules = &rules

	usual, failed := planWithKeys(prog, model, passes, bounds, keysMax)
	if tooLarge && failed == nil {
		return usual, nil
	}
	consider(usual, failed)

	return best, err
}

// isShort reports whether a Program is small enough for the frugal rules, whose searches would let
// a long one take a node's time.
func isShort(prog *fhe.Program) bool {
	const nodesMax, seriesMax = 1 << 12, 64

	return len(prog.Nodes) <= nodesMax && countSeries(prog) <= seriesMax
}

func countSeries(prog *fhe.Program) int {
	count := 0
	for _, n := range prog.Nodes {
		if n.Op == fhe.NodeChebyshev {
			count++
		}
	}

	return count
}

// nodeOrder returns the nodes in the order in which they are lowered. Two series can only be paired
// once both arguments are there. So the nodes then go stage by stage, where the stage of a node is
// the largest number of series on a path to its result, and each stage begins with its series.
func nodeOrder(prog *fhe.Program, paired bool) []fhe.NodeID {
	order := make([]fhe.NodeID, len(prog.Nodes))
	stages, ranks := make([]int, len(order)), make([]int, len(order))
	for id, n := range prog.Nodes {
		for _, operand := range n.Operands() {
			stages[id] = max(stages[id], stages[operand])
		}

		order[id], ranks[id] = fhe.NodeID(id), 2*stages[id]
		if n.Op == fhe.NodeChebyshev {
			stages[id]++
			ranks[id]++
		}
	}

	if paired {
		slices.SortStableFunc(order, func(a, b fhe.NodeID) int { return ranks[a] - ranks[b] })
	}

	return order
}
