package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// Pass names an optional optimisation that makes a Plan cheaper.
type Pass string

// The lossless passes, which change only the noise of a Plan's results. Without any pass a Plan is
// the baseline that savings are measured against: baby and giant steps of fixed sizes, polynomials
// with the fewest products at minimal depth, a decomposition for every rotation, a relinearisation
// and a rescale after every product.
const (
	// PassFold multiplies numbers into constants that are there already, and saves levels. It
	// skips Programs that need [Version5].
	PassFold Pass = "fold"
	// PassSplit chooses the baby and giant steps of matrices and polynomials by their cost. From
	// [Version5] on it also spreads inputs where that is cheaper.
	PassSplit Pass = "split"
	// PassKeys turns all giant steps of a matrix by the same distance, with one key.
	PassKeys Pass = "keys"
	// PassRescale rescales a sum of products once.
	PassRescale Pass = "rescale"
	// PassRelinearise relinearises a sum of products once. It finds such sums where
	// [PassRescale] has left them.
	PassRelinearise Pass = "relinearise"
	// PassHoist decomposes a ciphertext once for all its rotations.
	PassHoist Pass = "hoist"
	// PassDouble divides a sum of rotated products by the special primes once.
	PassDouble Pass = "double"
)

// The lossy passes. They change the Program, within an [Allowance] only, before the others run.
const (
	// PassDegree takes polynomials of lower degree, which hold where the examples' values lie.
	PassDegree Pass = "degree"
	// PassPrune leaves out diagonals of matrices that hardly matter to the examples' results.
	PassPrune Pass = "prune"
	// PassScale takes a parameter set with smaller scales, and so a smaller ring.
	PassScale Pass = "scale"
)

// LossyPasses returns every lossy pass, in the order in which they run.
func LossyPasses() []Pass { return []Pass{PassDegree, PassPrune, PassScale} }

// Passes returns every lossless pass, in the order in which they run.
func Passes() []Pass {
	return []Pass{
		PassFold, PassSplit, PassKeys, PassRescale, PassRelinearise, PassHoist, PassDouble,
	}
}

// passes are the lossless ones that a compilation runs, by the rules of a version.
type passes struct {
	*rules

	run []Pass
	// spreads are the inputs to spread, see [cheapestPlan].
	spreads map[fhe.NodeID]fhe.Spread
	// paired lets two series share a ciphertext, see [frugalPlan].
	paired bool
	// layout and sparse are zero except for [VersionBlock], see [blockPlan].
	layout Block
	sparse map[fhe.NodeID]bool
}

func (p passes) has(pass Pass) bool { return slices.Contains(p.run, pass) }

// without returns the passes but one.
func (p passes) without(pass Pass) passes {
	p.run = less(p.run, []Pass{pass})
	return p
}

// rewrite runs the passes that rewrite graphs. Level is that of the results, the last of the
// values to keep; it returns the new graph and where the kept values are in it.
func (p passes) rewrite(g *graph, keep []valueID, level int) (*graph, []valueID) {
	for _, pass := range []struct {
		name Pass
		op   opKind
	}{{PassRescale, opRescale}, {PassRelinearise, opRelin}} {
		if !p.has(pass.name) {
			continue
		}
		// With coefficient packing a value can wait for several rescales.
		for before := -1; g.err == nil && g.count(pass.op) != before; {
			before = g.count(pass.op)
			g, keep = delay(g, pass.op, keep, level, p)
		}
	}
	return g, keep
}

func (g *graph) count(op opKind) int {
	n := 0
	for _, v := range g.values {
		if v.op == op {
			n++
		}
	}
	return n
}
