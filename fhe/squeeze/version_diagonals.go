package squeeze

import (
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
