package squeeze

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// roundsMax bounds the rounds of a Plan for one row. More would be slower than a block.
const roundsMax = 64

// A probe tests whether a key is above a threshold or, with atMost, whether it is not. Both are
// false for a missing value, whose digits are all zeros.
type probe struct {
	used, atMost bool
	column       int
	threshold    uint64
}

// A leaf is a path of a tree. The number of its conditions that fail is offset plus the sum of the
// terms.
type leaf struct {
	values []int64
	offset int64
	terms  []leafTerm
}

// A leafTerm is a probe times 1 or -1. The probe is distance slots after its leaf.
type leafTerm struct {
	probe
	sign     int8
	distance int
}

// newLeaf expresses the conditions of a path by probes. Membership of a set is the alternating sum
// of "above" over its thresholds. Above 0 means present, and "present minus above t" is "at most
// t", so the direction of missing values costs no probe.
func newLeaf(shape *forest.Shape, path forest.Path) leaf {
	l := leaf{values: path.Values}
	for _, c := range path.Conditions {
		set, sign := c.Set, int8(1)
		if !c.Outside {
			l.offset, sign = l.offset+1, -1
		}
		if set[0] == 0 {
			largest := shape.Columns[c.Column].KeyMax()
			p := probe{used: true, atMost: true, column: c.Column, threshold: largest}
			if set = set[1:]; len(set) > 0 {
				p.threshold, set = set[0], set[1:]
			}
			l.terms = append(l.terms, leafTerm{probe: p, sign: sign})
		}
		for _, t := range set {
			above := probe{used: true, column: c.Column, threshold: t}
			l.terms = append(l.terms, leafTerm{probe: above, sign: sign})
			sign = -sign
		}
	}
	return l
}

// fits reports whether each column has a lane for each of the leaf's terms in it.
func (l leaf) fits(lanes [][]int) bool {
	counts := make(map[int]int)
	for _, t := range l.terms {
		if counts[t.column]++; counts[t.column] > len(lanes[t.column]) {
			return false
		}
	}
	return true
}

// A round has the probe and the leaf of each slot. A slot without a leaf has the zero leaf.
type round struct {
	probes []probe
	leaves []leaf
}

// collect returns a number of each slot's leaf, and 0 where there is none.
func (r *round) collect(of func(*leaf) int64) []int64 {
	out := make([]int64, len(r.leaves))
	for i := range r.leaves {
		if r.leaves[i].values != nil {
			out[i] = of(&r.leaves[i])
		}
	}
	return out
}

// place puts a leaf into a slot if the window of P slots from there on has its probes, or free
// slots of their columns. lanes has each column's lanes among the P. A new probe takes the last
// free slot, where it stays in the windows of the following leaves longest.
func (r *round) place(l leaf, at int, lanes [][]int, window int) bool {
	var claimed [forest.LanesMax]bool
	for k := range l.terms {
		t := &l.terms[k]
		t.distance = -1
		for _, lane := range lanes[t.column] {
			distance := (lane - at) & (window - 1)
			p := r.probes[at+distance]
			if p == t.probe {
				t.distance = distance
				break
			}
			if !p.used && distance > t.distance && !claimed[distance] {
				t.distance = distance
			}
		}
		if t.distance < 0 {
			return false
		}
		claimed[t.distance] = true
	}
	for _, t := range l.terms {
		r.probes[at+t.distance] = t.probe
	}
	r.leaves[at] = l
	return true
}

// A placement assigns all leaves of a forest to slots.
type placement struct {
	rounds []*round
	// depth is the largest number of conditions on a path.
	depth int
	// offsets has the sums of the trees that are single leaves.
	offsets []int64
}

// placeLeaves puts each leaf into the first slot after its predecessor's in which it can read its
// probes. Neighbouring leaves share most probes, so few slots stay empty.
func placeLeaves(shape *forest.Shape, trees []*forest.Tree, layout *forest.RowLayout, slots int) (
	*placement, error,
) {
	window, lanes := len(layout.Columns), make([][]int, len(shape.Columns))
	for lane, column := range layout.Columns {
		lanes[column] = append(lanes[column], lane)
	}
	newRound := func() *round { return &round{make([]probe, slots), make([]leaf, slots)} }
	p, at := &placement{rounds: []*round{newRound()}, offsets: make([]int64, shape.Scores)}, 0
	for _, t := range trees {
		if t.IsLeaf() {
			for k, v := range t.Values {
				p.offsets[k] += v
			}
			continue
		}
		for path := range t.Paths {
			l := newLeaf(shape, path)
			if !l.fits(lanes) {
				return nil, fmt.Errorf("%w: a path has more thresholds in a column than the column has lanes",
					fhe.ErrLimit)
			}
			for ; at > slots-window || !p.rounds[len(p.rounds)-1].place(l, at, lanes, window); at++ {
				if at < slots-window {
					continue
				}
				if len(p.rounds) == roundsMax {
					return nil, fmt.Errorf("%w: the forest's leaves do not fit into %d rounds with %d lanes",
						fhe.ErrLimit, roundsMax, window)
				}
				p.rounds, at = append(p.rounds, newRound()), -1
			}
			p.depth, at = max(p.depth, len(path.Conditions)), at+1
		}
	}
	return p, nil
}
