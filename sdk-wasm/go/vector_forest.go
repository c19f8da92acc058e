package brain

// The files for Forest sort after those for Curves, for the reason given there.

// Forest returns one score of a sum of decision trees, a vector of length 1. The input x holds the
// columns' keys, the model's table holds the trees, and shape is their public description; see
// Forests in docs/FORMATS.md. All outputs must be scores of one forest, with the bound 1.
//
// Forest needs a sealed Brain with the parameter set ckks-14s30, and cluster level 7.
func Forest(g *Graph, x, table Vector, shape []int64, score int) Vector {
	host, ok := forestHostOf(g.host)
	if !ok {
		g.check("forest", "", -int64(ErrnoType))
	}
	if !g.fits("forest", "", score) {
		return Vector{}
	}
	return g.node("forest", "", func() int64 {
		return host.Forest(x.handle, table.handle, shape, int32(score))
	})
}
