package squeeze

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/level"
)

// VersionDiagonals compiles the Programs that have [fhe.NodeDiagonals] in a set without
// bootstrapping, which no older version has met. Such a Program selects it in place of every
// general version and of [VersionCalc], whose further rules it has if the manifest selects them. It
// has no lossy pass, and admits Plans as [VersionBackward] does.
const VersionDiagonals Version = "cerberus-squeeze/12-diagonals"

func diagonalsRules() *rules {
	r := rules6()
	r.version, r.level = VersionDiagonals, level.Diagonals

	return r
}

// needsDiagonals reports whether a Program selects [VersionDiagonals].
func needsDiagonals(prog *fhe.Program) bool {
	isDiagonals := func(n fhe.Node) bool { return n.Op == fhe.NodeDiagonals }

	return !prog.Params.Bootstraps() && slices.ContainsFunc(prog.Nodes, isDiagonals)
}

// checkDiagonals refuses more diagonals than a Plan can have constants, before any is made. That
// also bounds the time of the compilation, because no diagonal is longer than the ring.
func checkDiagonals(prog *fhe.Program) error {
	const leastBytes = 2 * 8 // of a coefficient: a factor has at least two limbs

	count := int64(0)
	for _, n := range prog.Nodes {
		count += int64(len(n.Diagonals.Offsets))
	}

	most := min(fhe.PlanConstantsMax, EncodedBytesMax/(leastBytes*int64(prog.Params.N())))
	if count > most {
		return fmt.Errorf("%w: the Program's linear maps have %d diagonals, and a Plan of %s has room "+
			"for %d", fhe.ErrLimit, count, prog.Params, most)
	}

	return nil
}
