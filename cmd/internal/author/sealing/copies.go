package sealing

import (
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// copies returns [forest.Shape.Copies] for trees with at most depth columns on a path. The shape
// must have the weights of its columns.
//
// A sum of tables is linear in their values, so each answer is an equation in those. A table of one
// column has an unknown step for each threshold, however many trees test it, and one of two columns
// has an unknown value for each leaf. Boosted trees return to the same pair of columns, whose table
// is then too fine to count.
func (f *Forest) copies(depth int) int {
	if f.Parameters > 0 {
		return coarseCount(f.Parameters)
	}
	if depth > 2 {
		return 0
	}

	pairs := make(map[[2]int]bool)
	single := make(map[int]bool)
	cells := 0
	for _, t := range f.Trees {
		columns := testedColumns(t)
		switch {
		case depth <= 1 || len(columns) <= 1:
			for _, column := range columns {
				single[column] = true
			}
		case len(columns) > 2 || pairs[[2]int(columns)]:
			return 0
		default:
			pairs[[2]int(columns)] = true
			cells += Leaves(t)
		}
	}

	n := coarseCount(cells)
	for i, c := range f.Shape.Columns {
		if single[i] || depth <= 1 {
			n += 1 << (2 * c.Weight)
		}
	}
	return n
}

// testedColumns returns the columns that a tree tests, in ascending order.
func testedColumns(t *forest.Tree) (columns []int) {
	for n := range t.All {
		if !n.IsLeaf() {
			columns = append(columns, n.Column)
		}
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// coarseCount rounds a count up to three significant bits, because it is public.
func coarseCount(n int) int {
	unit := 1 << max(0, bits.Len(uint(n))-3)
	return (n + unit - 1) / unit * unit
}
