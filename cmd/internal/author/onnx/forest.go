package onnx

import (
	"fmt"
	"math"
	"slices"
)

// Forest holds the decision trees of a TreeEnsemble. Its only output has Targets numbers for each
// row: the sum of the leaves that the row reaches.
type Forest struct {
	Trees   []Tree
	Targets int
	// Columns is one more than the largest column that a branch tests.
	Columns int
	// Exact is set if the model compares in float64. Otherwise values are rounded to float32 first.
	Exact bool
	// Absent lists the values besides NaN that count as missing, such as 0 in sparse data.
	Absent []float64
}

// Tree is a decision tree. Its root comes first, and every other node follows its only parent.
type Tree []Branch

// Branch is a test of one column, or a leaf.
type Branch struct {
	// Test is "<=", "<", ">", ">=", "==" or "!=" for a comparison with Edge, "in" for membership of
	// Members, which ascend, and "" for a leaf.
	Test    string
	Column  int
	Edge    float64
	Members []float64
	// Yes and No are the children. MissingYes sends a missing value to Yes.
	Yes, No    int
	MissingYes bool
	// Adds holds a leaf's value for each target. It is nil if all are 0, and leaves may share it.
	Adds []float64
	// Cover is the weight of the training rows in a leaf, or 0 if the file records none.
	Cover float64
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
	for i := range x.Shape[0] {
		row := x.Values[i*x.Shape[1] : (i+1)*x.Shape[1]]
		scores := to.Values[i*f.Targets : (i+1)*f.Targets]
		for _, tree := range f.Trees {
			leaf, steps := f.leaf(tree, row)
			if err := r.spend(1 + steps + len(leaf.Adds)); err != nil {
				return nil, err
			}
			for k, v := range leaf.Adds {
				scores[k] += v
			}
		}
	}
	return []*Tensor{to}, nil
}

// leaf returns the leaf of a tree that a row reaches, and the number of comparisons on the way.
func (f *Forest) leaf(t Tree, row []float64) (b *Branch, steps int) {
	for b = &t[0]; b.Test != ""; {
		steps++
		value := row[b.Column]
		if !f.Exact {
			value = float64(float32(value))
		}
		if slices.Contains(f.Absent, value) {
			value = math.NaN()
		}
		if b.Holds(value) {
			b = &t[b.Yes]
		} else {
			b = &t[b.No]
		}
	}
	return b, steps
}

// Holds reports whether the branch sends a value to Yes. A missing value is NaN.
func (b *Branch) Holds(value float64) bool {
	if math.IsNaN(value) {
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
	case "in":
		_, found := slices.BinarySearch(b.Members, value)
		return found
	default:
		return value != b.Edge
	}
}
