package onnx

import (
	"errors"
	"fmt"
	"slices"
)

// treeGraph holds the nodes of an ensemble as a file lists them. Children are indexes into nodes.
// Unlike in a [Tree], a node may have several parents, or none without being a root.
type treeGraph struct {
	nodes   []Branch
	roots   []int
	weights []leafWeight
}

// leafWeight is the value that a leaf adds to one target.
type leafWeight struct {
	node, target int
	value        float64
}

// branchElements is the memory of a [Branch], in elements of a tensor.
const branchElements = 16

// forest returns the trees of the graph, with a copy of a shared subtree for each of its parents.
// Their memory is charged to the budget before it is allocated.
func (g *treeGraph) forest(budget *runner, targets int) (*Forest, error) {
	if targets < 1 || len(g.roots) == 0 {
		return nil, fmt.Errorf("invalid ensemble size: %d targets and %d trees", targets, len(g.roots))
	}
	sizes, err := g.sizes(budget.limits.tensor)
	if err != nil {
		return nil, err
	}
	total := 0
	for _, root := range g.roots {
		total = min(total+sizes[root], budget.limits.tensor)
	}
	for _, shape := range [][]int{{total, branchElements}, {len(g.nodes), targets}} {
		size, err := budget.allow(shape)
		if err != nil {
			return nil, fmt.Errorf("%w: the trees have too many nodes", ErrLimit)
		}
		budget.alive += size
	}
	for _, w := range g.weights {
		leaf := &g.nodes[w.node]
		if w.target < 0 || w.target >= targets {
			return nil, fmt.Errorf("a leaf adds to target %d, but there are %d", w.target, targets)
		}
		if leaf.Adds == nil {
			leaf.Adds = make([]float64, targets)
		}
		leaf.Adds[w.target] += w.value
	}
	f := &Forest{Targets: targets}
	for _, root := range g.roots {
		tree := g.tree(root, sizes[root])
		for i := range tree {
			if tree[i].Test != "" {
				f.Columns = max(f.Columns, tree[i].Column+1)
			}
		}
		f.Trees = append(f.Trees, tree)
	}
	return f, nil
}

// sizes returns for each node the number of nodes and set members that [treeGraph.tree] visits
// from there, up to limit. It returns an error if the nodes form a cycle.
func (g *treeGraph) sizes(limit int) ([]int, error) {
	parents := make([]int, len(g.nodes))
	for i := range g.nodes {
		if b := &g.nodes[i]; b.Test != "" {
			parents[b.Yes]++
			parents[b.No]++
		}
	}
	order := make([]int, 0, len(g.nodes)) // Parents come before their children.
	for i, n := range parents {
		if n == 0 {
			order = append(order, i)
		}
	}
	for next := 0; next < len(order); next++ {
		if b := &g.nodes[order[next]]; b.Test != "" {
			for _, child := range [...]int{b.Yes, b.No} {
				if parents[child]--; parents[child] == 0 {
					order = append(order, child)
				}
			}
		}
	}
	if len(order) < len(g.nodes) {
		return nil, errors.New("the nodes of a tree form a cycle")
	}
	sizes := make([]int, len(g.nodes))
	for _, i := range slices.Backward(order) {
		b, size := &g.nodes[i], 1
		if b.Test != "" {
			size += len(b.Members) + sizes[b.No]
			if b.Yes != b.No && !g.chained(b) {
				size += sizes[b.Yes]
			}
		}
		sizes[i] = min(size, limit)
	}
	return sizes, nil
}

// chained reports whether a branch and its No child test one column for equality and share their
// Yes child. Exporters write a set of categories as such a chain.
func (g *treeGraph) chained(b *Branch) bool {
	next := &g.nodes[b.No]
	return b.equality() && next.equality() && next.Column == b.Column && next.Yes == b.Yes &&
		next.No != b.Yes
}

func (b *Branch) equality() bool { return b.Test == "==" || b.Test == "in" }

// values returns the values that pass a test for equality.
func (b *Branch) values() []float64 {
	if b.Test == "in" {
		return b.Members
	}
	return []float64{b.Edge}
}

// branch returns a copy of a node. It skips tests that have only one outcome, and joins a chain
// into one test for membership.
func (g *treeGraph) branch(at int) Branch {
	b := &g.nodes[at]
	for b.Test != "" && b.Yes == b.No {
		b = &g.nodes[b.No]
	}
	if b.Test == "" || !g.chained(b) {
		return *b
	}
	set := Branch{Test: "in", Column: b.Column, Yes: b.Yes}
	for ; ; b = &g.nodes[b.No] {
		set.Members = append(set.Members, b.values()...)
		set.No, set.MissingYes = b.No, set.MissingYes || b.MissingYes
		if !g.chained(b) {
			break
		}
	}
	slices.Sort(set.Members)
	return set
}

// tree returns the tree below a node, which has at most size nodes.
func (g *treeGraph) tree(root, size int) Tree {
	tree := append(make(Tree, 0, size), g.branch(root))
	for i := 0; i < len(tree); i++ { // The tree grows in the loop.
		if b := tree[i]; b.Test != "" {
			tree[i].Yes, tree[i].No = len(tree), len(tree)+1
			tree = append(tree, g.branch(b.Yes), g.branch(b.No))
		}
	}
	return tree
}
