package network

import (
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/fhe"
)

// A depthGraph has the ciphertexts of a network in topological order.
type depthGraph []depthNode

type depthNode struct {
	*deepVector

	operands []depthEdge
	// used is the number of levels since the last bound or the input.
	used int
}

type depthEdge struct{ from, levels int }

const levelsBetweenBounds = fhe.BootstrapCeiling - fhe.BootstrapFloor

func (n *deepNetwork) depthGraph() (g depthGraph) {
	results := make(map[*deepLayer]int)
	for _, l := range n.layers {
		result := depthNode{deepVector: &l.result}
		levels := len(l.arguments) - 1
		if l.series != nil {
			levels = chebyshevDepth(len(l.series) - 1)
		}

		for _, a := range l.arguments {
			node := depthNode{deepVector: &a.deepVector}
			for _, source := range a.sources {
				node.operands = append(node.operands, depthEdge{results[source], num.Bit(!l.copies(a, source))})
			}
			result.operands, g = append(result.operands, depthEdge{len(g), levels}), append(g, node)
		}

		results[l], g = len(g), append(g, result)
	}
	return g
}

// after returns the levels that are used at the end of an edge.
func (g depthGraph) after(e depthEdge) int {
	if g[e.from].bounded {
		return e.levels
	}
	return g[e.from].used + e.levels
}

// overflow updates the nodes from first on, up to the first that runs out of levels. It returns
// its index, or len(g).
func (g depthGraph) overflow(first int) int {
	for i := first; i < len(g); i++ {
		g[i].used = 0
		for _, e := range g[i].operands {
			g[i].used = max(g[i].used, g.after(e))
		}
		if g[i].used > levelsBetweenBounds {
			return i
		}
	}
	return len(g)
}

// placeBounds chooses the vectors to bootstrap. Whenever levels run out, it takes the vector on
// the longest path whose bootstrap lets the network go on farthest. That finds the vectors through
// which all paths lead, such as the sum of a residual block or the state of a recurrent layer.
func (n *deepNetwork) placeBounds() {
	g := n.depthGraph()
	deepest := func(i int) int {
		return slices.MaxFunc(g[i].operands, func(a, b depthEdge) int {
			return g.after(a) - g.after(b)
		}).from
	}
	for end := g.overflow(0); end < len(g); end = g.overflow(0) {
		best := 0
		farthest := 0
		for i := deepest(end); i > 0 && !g[i].bounded; i = deepest(i) {
			g[i].bounded = true
			if reach := g.overflow(i); reach > farthest {
				best = i
				farthest = reach
			}
			g[i].bounded = false
		}

		g[best].bounded = true
	}
}
