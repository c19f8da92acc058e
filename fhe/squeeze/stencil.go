package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// A stencil arranges the offsets of all diagonals nodes of one vector. They have the same
// split, and so share their baby steps.
type stencil struct {
	split

	// wrap is the first offset that counts as negative. A centred filter then has consecutive
	// offsets.
	wrap int
	// nodes are the users of the vector. The other fields are set when the first one is lowered.
	nodes []fhe.NodeID
}

// findStencils returns the stencil of every operand of a diagonals node.
func findStencils(prog *fhe.Program, same []fhe.NodeID) map[fhe.NodeID]*stencil {
	stencils := make(map[fhe.NodeID]*stencil)
	for id, n := range prog.Nodes {
		if n.Op != fhe.NodeDiagonals || same[id] != fhe.NodeID(id) {
			continue
		}

		operand := same[n.A]
		if stencils[operand] == nil {
			stencils[operand] = &stencil{}
		}
		stencils[operand].nodes = append(stencils[operand].nodes, fhe.NodeID(id))
	}

	return stencils
}

// stencilOf returns the stencil of a node. In the baseline, each node has its own, with as many
// baby steps as a matrix with that number of diagonals.
func (l *lowerer) stencilOf(id fhe.NodeID) *stencil {
	operand := l.same[l.prog.Nodes[id].A]
	s := l.stencils[operand]
	if !l.passes.has(PassSplit) {
		s = &stencil{nodes: []fhe.NodeID{id}}
	}
	if s.size > 0 {
		return s
	}

	var all []int
	for _, node := range s.nodes {
		all = append(all, l.prog.Nodes[node].Diagonals.Offsets...)
	}
	all = ascending(all)

	s.period = l.prog.Nodes[operand].Type.Period()
	s.wrap = afterWidestGap(all, s.period)
	if s.wrap == all[0] {
		s.wrap = s.period
	}

	all = ascending(s.signed(all))
	if !l.passes.has(PassSplit) {
		s.size = s.span(all, baselineBabies(len(all)))
		return s
	}

	maps := make([][]int, len(s.nodes))
	for i, node := range s.nodes {
		maps[i] = ascending(s.signed(l.prog.Nodes[node].Diagonals.Offsets))
	}
	s.split = l.cheapestSplit(id, s.sizes(all), s.period, maps, 1)

	return s
}

// ascending sorts offsets, and removes repetitions.
func ascending(offsets []int) []int {
	slices.Sort(offsets)

	return slices.Compact(offsets)
}

// signed returns a copy of offsets in which those that wrap are negative.
func (s *stencil) signed(offsets []int) []int {
	out := slices.Clone(offsets)
	for k, offset := range out {
		if offset >= s.wrap {
			out[k] -= s.period
		}
	}

	return out
}

// span returns the size of the split that has count baby steps if the offsets are evenly spaced.
// With the period, all offsets are baby steps.
func (s *stencil) span(offsets []int, count int) int {
	if count >= len(offsets) {
		return s.period
	}

	return offsets[count] - offsets[0]
}

// sizes returns the sizes of the splits that are tried: those of a dense matrix, those for evenly
// spaced offsets, and the distance between two runs, such as the rows of a filter for images.
func (s *stencil) sizes(offsets []int) []int {
	run := min(2, len(offsets))
	for run < len(offsets) && offsets[run]-offsets[run-1] == offsets[1]-offsets[0] {
		run++
	}

	sizes := append(babyCounts(s.period/2), s.period)
	for _, count := range append(babyCounts(len(offsets)), run) {
		sizes = append(sizes, s.span(offsets, count))
	}

	return ascending(sizes)
}
