package arrange

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/internal/forest"
)

const (
	// searchLanes is about the number of lanes that one search examines, which takes a second.
	searchLanes = 1 << 30
	// choicesMin and choicesMax bound the trees that are tried in each position, and beamMax the
	// partial orders.
	choicesMin, choicesMax, beamMax = 4, 128, 32
)

// Order returns the trees in an order for which [Leaves] needs fewer rounds, or unchanged if it
// finds none. Trees that are single leaves then come last, in their order.
//
// A leaf skips slots until its window has room for its probes, so the length of a tree depends on
// the probes that the previous trees have left there. Most slots stay empty if successive trees
// compete for the lanes of the same columns. Order appends one tree at a time, by beam search. It
// rates a partial order by its length minus the usual lengths of its trees, because the length
// alone would only defer the large trees.
func Order(
	shape *forest.Shape, trees []*forest.Tree, layout *forest.RowLayout, slots int,
) []*forest.Tree {
	before, err := Leaves(shape, trees, layout, slots)
	if err != nil || len(before.Rounds) == 1 {
		return trees
	}
	w, _ := newWindow(shape, trees, layout) // Leaves has checked it.
	var all []*candidate
	var constant []*forest.Tree
	leaves, lanes := 0, 0
	for _, t := range trees {
		if t.IsLeaf() {
			constant = append(constant, t)
			continue
		}
		c := &candidate{tree: t}
		for path := range t.Paths {
			l := newLeaf(shape, path, w.radix)
			c.leaves, leaves = append(c.leaves, l), leaves+1
			for _, term := range l.Terms {
				lanes += len(w.lanes[term.probe.column])
			}
		}
		all = append(all, c)
	}
	tries := searchLanes / (len(before.Rounds)*slots + len(all)*w.size) / (lanes/leaves + 8)
	if tries < choicesMin {
		return trees
	}
	choices := min(len(all), choicesMax, tries)
	s := &search{window: w}
	s.estimate(all, choices/8+1)
	ordered := append(s.run(all, choices, min(beamMax, tries/choices)), constant...)
	after, err := Leaves(shape, ordered, layout, slots)
	if err != nil || len(after.Rounds) >= len(before.Rounds) {
		return trees
	}
	return ordered
}

// A candidate is a tree with its leaves, and the number of slots that it usually takes.
type candidate struct {
	tree   *forest.Tree
	leaves []Leaf
	usual  int
}

// A prefix is a partial order, placed in one round without an end.
type prefix struct {
	parent *prefix
	last   *candidate
	// at is the next slot, and probes has its window. excess is at minus the usual lengths.
	at, excess int
	probes     []Probe
	// choices has the trees that can follow.
	choices []*candidate
}

type search struct {
	window

	scratch []Probe
}

// extend appends a tree to a prefix. The probes of the result are valid until the next call.
func (s *search) extend(p *prefix, c *candidate) prefix {
	first := p.at % s.size
	at := first
	s.scratch = append(append(s.scratch[:0], make([]Probe, first)...), p.probes...)
	for _, l := range c.leaves {
		// A leaf fits into an empty window, which is at most one window away.
		s.scratch = append(s.scratch, make([]Probe, at+2*s.size+1-len(s.scratch))...)
		for !s.place(l, at, s.scratch) {
			at++
		}
		at++
	}
	return prefix{
		parent: p, last: c, at: p.at + at - first, excess: p.excess + at - first - c.usual,
		probes: s.scratch[at:][:s.size],
	}
}

// estimate sets the usual length of each tree to its mean after so many different prefixes.
func (s *search) estimate(all []*candidate, samples int) {
	var p prefix
	for i, c := range all {
		for k := range samples {
			other := all[(i+1+k)%len(all)]
			other.usual += s.extend(&p, other).at - p.at
		}
		p = s.extend(&p, c)
		p.probes = slices.Clone(p.probes)
	}
	for _, c := range all {
		c.usual /= samples
	}
}

// run returns the best order that it finds with so many choices for each of width prefixes.
func (s *search) run(all []*candidate, choices, width int) (order []*forest.Tree) {
	beam := []*prefix{{choices: all[:choices]}}
	for i := range all {
		var next []prefix
		for _, p := range beam {
			for _, c := range p.choices {
				next = append(next, s.extend(p, c))
			}
		}
		slices.SortStableFunc(next, func(a, b prefix) int { return cmp.Compare(a.excess, b.excess) })
		old := beam
		beam = nil
		for _, p := range next[:min(len(next), width)] {
			p.probes = slices.Clone(s.extend(p.parent, p.last).probes)
			used := slices.Index(p.parent.choices, p.last)
			p.choices = slices.Delete(slices.Clone(p.parent.choices), used, used+1)
			if choices+i < len(all) {
				p.choices = append(p.choices, all[choices+i])
			}
			beam = append(beam, &p)
		}
		for _, p := range old {
			p.probes, p.choices = nil, nil
		}
	}
	for p := beam[0]; p.parent != nil; p = p.parent {
		order = append(order, p.last.tree)
	}
	slices.Reverse(order)
	return order
}
