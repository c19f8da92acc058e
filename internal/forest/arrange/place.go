package arrange

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// roundsMax bounds the rounds of a Plan for one row. More would be slower than a block.
const roundsMax = 64

// A Round has the probe and the leaf of each slot. A slot without a leaf has the zero leaf.
type Round struct {
	Probes []Probe
	Leaves []Leaf
}

// Collect returns a number of each slot's leaf, and 0 where there is none.
func (r *Round) Collect(of func(*Leaf) int64) []int64 {
	out := make([]int64, len(r.Leaves))
	for i := range r.Leaves {
		if r.Leaves[i].Values != nil {
			out[i] = of(&r.Leaves[i])
		}
	}
	return out
}

// A window describes the slots that a leaf can read: its own and the following ones, one for each
// lane.
type window struct {
	size int
	// lanes has the lanes of each column.
	lanes [][]int
	// radix is the argument of [newLeaf].
	radix uint64
}

// newWindow merges probes only if the paths do not fit otherwise. Releases up to 0.5 refuse such a
// forest, and compile all others alike.
func newWindow(
	shape *forest.Shape, trees []*forest.Tree, layout *forest.RowLayout,
) (window, error) {
	w := window{size: len(layout.Columns), lanes: make([][]int, len(shape.Columns))}
	for lane, column := range layout.Columns {
		w.lanes[column] = append(w.lanes[column], lane)
	}
	fits := func(probes int, lanes []int) bool { return probes <= len(lanes) }
	for _, radix := range []int{1, layout.Radix} {
		if w.radix = uint64(radix); slices.EqualFunc(Probes(shape, trees, radix), w.lanes, fits) {
			return w, nil
		}
	}
	return w, errors.New("a path has more thresholds in a column than the column has lanes")
}

// Merges reports whether [Leaves] merges probes, which needs members of release 0.6 or later.
func Merges(shape *forest.Shape, trees []*forest.Tree, layout *forest.RowLayout) bool {
	w, err := newWindow(shape, trees, layout)
	return err == nil && w.radix > 1
}

// place adds the probes of a leaf in slot at, and sets the distances of its terms, if its window
// has those probes or free slots of their columns. A new probe takes the last free slot, where it
// stays in the windows of the following leaves longest.
func (w window) place(l Leaf, at int, probes []Probe) bool {
	var claimed [forest.LanesMax]bool
	for k := range l.Terms {
		t := &l.Terms[k]
		t.Distance = -1
		for _, lane := range w.lanes[t.probe.column] {
			distance := (lane - at) & (w.size - 1)
			p := probes[at+distance]
			if p == t.probe {
				t.Distance = distance
				break
			}
			if !p.used && distance > t.Distance && !claimed[distance] {
				t.Distance = distance
			}
		}
		if t.Distance < 0 {
			return false
		}
		claimed[t.Distance] = true
	}
	for _, t := range l.Terms {
		probes[at+t.Distance] = t.probe
	}
	return true
}

// A Placement assigns all leaves of a forest to slots.
type Placement struct {
	Rounds []*Round
	// Depth is the largest number of conditions on a path.
	Depth int
	// Offsets has the sums of the trees that are single leaves.
	Offsets []int64
}

// Leaves puts each leaf into the first slot after its predecessor's in which it can read its
// probes. Neighbouring leaves share most probes. It fails only if the forest is too large.
func Leaves(shape *forest.Shape, trees []*forest.Tree, layout *forest.RowLayout, slots int) (
	*Placement, error,
) {
	w, err := newWindow(shape, trees, layout)
	if err != nil {
		return nil, err
	}
	newRound := func() *Round { return &Round{make([]Probe, slots), make([]Leaf, slots)} }
	r, at := newRound(), 0
	p := &Placement{Rounds: []*Round{r}, Offsets: make([]int64, shape.Scores)}
	for _, t := range trees {
		if t.IsLeaf() {
			for k, v := range t.Values {
				p.Offsets[k] += v
			}
			continue
		}
		for path := range t.Paths {
			l := newLeaf(shape, path, w.radix)
			for ; at > slots-w.size || !w.place(l, at, r.Probes); at++ {
				if at < slots-w.size {
					continue
				}
				if len(p.Rounds) == roundsMax {
					return nil, fmt.Errorf("the forest's leaves do not fit into %d rounds with %d lanes",
						roundsMax, w.size)
				}
				r, at = newRound(), -1
				p.Rounds = append(p.Rounds, r)
			}
			r.Leaves[at] = l
			p.Depth, at = max(p.Depth, len(path.Conditions)), at+1
		}
	}
	return p, nil
}
