package onnx

import (
	"errors"
	"fmt"
)

// treeNode is a node of a tree as files list them.
type treeNode struct {
	branch  Branch // its Yes and No are node ids of the file
	tree    int
	id      int
	child   bool
	visited bool
}

// forest evaluates TreeEnsemble.
func forest(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x, f := in[0], n.Forest
	if len(x.Shape) == 1 {
		x = x.as(1, x.Shape[0])
	}
	if len(x.Shape) != 2 || x.Shape[1] < f.Columns {
		return nil, fmt.Errorf("the trees need %d features, got shape %v", f.Columns, x.Shape)
	}
	to, err := r.tensor(x.Shape[0], f.Targets)
	if err != nil {
		return nil, err
	}
	steps := 0
	for _, tree := range f.Trees {
		steps += len(tree)
	}
	if err := r.spend(x.Shape[0], max(steps, 1)); err != nil {
		return nil, err
	}
	for i := range x.Shape[0] {
		row := x.Values[i*x.Shape[1] : (i+1)*x.Shape[1]]
		scores := to.Values[i*f.Targets : (i+1)*f.Targets]
		for _, tree := range f.Trees {
			for k, v := range tree.leaf(row, f.Exact).Adds {
				scores[k] += v
			}
		}
	}
	return []*Tensor{to}, nil
}

// leaf returns the leaf that a row comes to. Read sees to it that branches lead on only.
func (t Tree) leaf(row []float64, exact bool) *Branch {
	b := &t[0]
	for b.Test != "" {
		value := row[b.Column]
		if !exact {
			value = float64(float32(value))
		}
		if b.asks(value) {
			b = &t[b.Yes]
		} else {
			b = &t[b.No]
		}
	}
	return b
}

func (b *Branch) asks(value float64) bool {
	if value != value {
		return b.MissingYes
	}
	switch b.Test {
	case "<=":
		return value <= b.Edge
	case "<":
		return value < b.Edge
	case ">":
		return value > b.Edge
	case ">=":
		return value >= b.Edge
	case "==":
		return value == b.Edge
	default:
		return value != b.Edge
	}
}

// testOf translates the name of a test, as files write it.
func testOf(mode string) (string, error) {
	switch mode {
	case "BRANCH_LEQ":
		return "<=", nil
	case "BRANCH_LT":
		return "<", nil
	case "BRANCH_GT":
		return ">", nil
	case "BRANCH_GTE":
		return ">=", nil
	case "BRANCH_EQ":
		return "==", nil
	case "BRANCH_NEQ":
		return "!=", nil
	case "LEAF":
		return "", nil
	default:
		return "", fmt.Errorf("unknown node mode %q", mode)
	}
}

// leafWeight is what one leaf adds to one target, as files list them.
type leafWeight struct {
	tree, id, target int
	value            float64
}

// newForest puts the lists of a file together.
func newForest(nodes []treeNode, weights []leafWeight, targets int) (*Forest, error) {
	if targets < 1 || len(nodes) == 0 || targets > (1<<26)/len(nodes) {
		return nil, fmt.Errorf("invalid ensemble size: %d targets and %d nodes", targets, len(nodes))
	}
	at := make(map[[2]int]int, len(nodes))
	for i, n := range nodes {
		key := [2]int{n.tree, n.id}
		if _, twice := at[key]; twice {
			return nil, fmt.Errorf("duplicate node %d in tree %d", n.id, n.tree)
		}
		at[key] = i
	}
	for _, w := range weights {
		i, ok := at[[2]int{w.tree, w.id}]
		if !ok || nodes[i].branch.Test != "" || w.target < 0 || w.target >= targets {
			return nil, fmt.Errorf("a weight refers to node %d of tree %d, which is not a leaf",
				w.id, w.tree)
		}
		leaf := &nodes[i].branch
		if leaf.Adds == nil {
			leaf.Adds = make([]float64, targets)
		}
		leaf.Adds[w.target] += w.value
	}
	for _, n := range nodes {
		if n.branch.Test == "" {
			continue
		}
		for k, id := range []int{n.branch.Yes, n.branch.No} {
			i, ok := at[[2]int{n.tree, id}]
			if ok && k == 1 && id == n.branch.Yes && nodes[i].branch.Test == "" {
				continue // a tree of one leaf is written as a question without a choice
			}
			if !ok || nodes[i].child {
				return nil, fmt.Errorf("node %d of tree %d has a missing child or is part of a cycle",
					n.id, n.tree)
			}
			nodes[i].child = true
		}
	}
	f := &Forest{Targets: targets}
	for i := range nodes {
		if !nodes[i].child {
			f.grow(nodes, at, i)
		}
	}
	for i := range nodes {
		if !nodes[i].visited {
			return nil, errors.New("the nodes of a tree form a cycle")
		}
	}
	return f, nil
}

// grow adds the tree that starts at a node. Each node is the child of one other at most, so the
// walk ends. Branches come before their children.
func (f *Forest) grow(nodes []treeNode, at map[[2]int]int, root int) {
	var tree Tree
	type place struct {
		node int
		from int // the parent in the new tree
		yes  bool
	}
	open := []place{{node: root, from: -1}}
	for len(open) > 0 {
		next := open[len(open)-1]
		open = open[:len(open)-1]
		n := &nodes[next.node]
		n.visited = true
		if next.from >= 0 && next.yes {
			tree[next.from].Yes = len(tree)
		} else if next.from >= 0 {
			tree[next.from].No = len(tree)
		}
		if n.branch.Test != "" {
			f.Columns = max(f.Columns, n.branch.Column+1)
			open = append(open,
				place{node: at[[2]int{n.tree, n.branch.No}], from: len(tree)},
				place{node: at[[2]int{n.tree, n.branch.Yes}], from: len(tree), yes: true})
		}
		tree = append(tree, n.branch)
	}
	f.Trees = append(f.Trees, tree)
}
