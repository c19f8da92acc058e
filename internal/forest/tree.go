package forest

import (
	"cmp"
	"fmt"
	"slices"
)

const (
	// HeightMax bounds the number of branches on a path.
	HeightMax = 63
	// LeafMax bounds the absolute value of a leaf, in units of 2^-Frac.
	LeafMax = 2 << Frac
)

// A Tree is a leaf, or a branch with two subtrees.
type Tree struct {
	// Values has a leaf's contribution to each score, in units of 2^-Frac. It is nil for a branch.
	Values []int64
	// A branch leads to Yes if the key of Column belongs to Set, and otherwise to No.
	Column  int
	Set     Set
	No, Yes *Tree
}

// A Set contains the keys that are above an odd number of its thresholds, which ascend. It never
// contains the key 0. The set of the keys above t is Set{t}, and its complement without 0 is
// Set{0, t}.
type Set []uint64

// Contains reports whether the set contains a key.
func (s Set) Contains(key uint64) bool {
	below, _ := slices.BinarySearch(s, key)
	return below%2 == 1
}

// IsLeaf reports whether t is a leaf.
func (t *Tree) IsLeaf() bool { return t.Values != nil }

// Height returns the largest number of branches on a path.
func (t *Tree) Height() int {
	if t.IsLeaf() {
		return 0
	}
	return 1 + max(t.No.Height(), t.Yes.Height())
}

// All yields the nodes of the tree in preorder, No before Yes.
func (t *Tree) All(yield func(*Tree) bool) { t.visit(yield) }

func (t *Tree) visit(yield func(*Tree) bool) bool {
	return yield(t) && (t.IsLeaf() || t.No.visit(yield) && t.Yes.visit(yield))
}

// Score returns the sum of one value of the leaves that the keys lead to.
func Score(trees []*Tree, keys []uint64, score int) (sum int64) {
	for _, t := range trees {
		for !t.IsLeaf() {
			if t.Set.Contains(keys[t.Column]) {
				t = t.Yes
			} else {
				t = t.No
			}
		}
		sum += t.Values[score]
	}
	return sum
}

// Thresholds returns the distinct thresholds of each of so many columns, in ascending order.
func Thresholds(trees []*Tree, columns int) [][]uint64 {
	out := make([][]uint64, columns)
	for _, t := range trees {
		for n := range t.All {
			out[n.Column] = append(out[n.Column], n.Set...)
		}
	}
	for i := range out {
		slices.Sort(out[i])
		out[i] = slices.Compact(out[i])
	}
	return out
}

// leafHeader begins a leaf in a table. A branch begins with its column plus ColumnsMax times the
// number of its thresholds.
const leafHeader = -1

// Table returns the trees as integers. Each node, in preorder, is a header followed by its values
// or thresholds. Any number of zeros may be appended, to hide the size of the trees.
func Table(trees []*Tree) (table []int64) {
	for _, t := range trees {
		for n := range t.All {
			if n.IsLeaf() {
				table = append(append(table, leafHeader), n.Values...)
				continue
			}
			table = append(table, int64(n.Column+ColumnsMax*len(n.Set)))
			for _, threshold := range n.Set {
				table = append(table, int64(threshold))
			}
		}
	}
	return table
}

// ParseTable decodes the result of [Table], and checks the trees against the shape. The trees share
// the table's memory. Errors do not quote the table, which is secret.
func (s *Shape) ParseTable(table []int64) ([]*Tree, error) {
	var trees []*Tree
	p := &tableParser{shape: s, rest: table}
	for len(p.rest) > 0 && p.rest[0] != 0 {
		t := p.tree(HeightMax)
		if t == nil {
			return nil, fmt.Errorf("%w: tree %d %s", ErrInvalid, len(trees), cmp.Or(p.problem,
				fmt.Sprintf("is malformed, does not match the shape, or has a path of more than %d branches",
					HeightMax)))
		}
		trees = append(trees, t)
	}
	if len(trees) == 0 || slices.ContainsFunc(p.rest, func(v int64) bool { return v != 0 }) {
		return nil, fmt.Errorf("%w: a table must have trees, followed only by zeros", ErrInvalid)
	}
	return trees, nil
}

type tableParser struct {
	shape *Shape
	rest  []int64
	// problem describes an invalid tree, if more is known than that it is malformed.
	problem string
}

// take returns the next n integers, or nil if n is not positive or there are fewer.
func (p *tableParser) take(n int64) []int64 {
	if n < 1 || n > int64(len(p.rest)) {
		return nil
	}
	words := p.rest[:n:n]
	p.rest = p.rest[n:]
	return words
}

// tree returns the next tree, or nil if it is invalid or higher than height.
func (p *tableParser) tree(height int) *Tree {
	header := p.take(1)
	if header == nil {
		return nil
	}
	if header[0] == leafHeader {
		values := p.take(int64(p.shape.Scores))
		if values == nil || slices.Min(values) < -LeafMax || slices.Max(values) > LeafMax {
			return nil
		}
		return &Tree{Values: values}
	}
	t, words := &Tree{Column: int(header[0] % ColumnsMax)}, p.take(header[0]/ColumnsMax)
	if height == 0 || words == nil || t.Column >= len(p.shape.Columns) {
		return nil
	}
	for i, w := range words {
		if uint64(w) >= p.shape.Columns[t.Column].KeyMax() || i > 0 && uint64(w) <= t.Set[i-1] {
			p.problem = fmt.Sprintf("has a threshold for column %d that does not ascend, or is not below "+
				"the largest key of %d bits", t.Column, p.shape.Columns[t.Column].Bits)
			return nil
		}
		t.Set = append(t.Set, uint64(w))
	}
	if t.No = p.tree(height - 1); t.No == nil {
		return nil
	}
	if t.Yes = p.tree(height - 1); t.Yes == nil {
		return nil
	}
	return t
}
