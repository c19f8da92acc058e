package certificate

import (
	"cmp"
	"math/big"
	"math/bits"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// The commitments of published modules depend on everything in this file.

// A page has pageNodes nodes, and every row takes pageSteps steps in it.
const pageNodes, pageSteps = 224, 64

// A node takes its second edge if an input is above its threshold, and otherwise its first.
type node struct {
	input     int
	threshold uint64
	edges     [2]edge
}

// An edge adds a value to the score, and leads to a node.
type edge struct {
	to    int
	value int64
}

// inputOf returns an input of a row. Each column has two: its key, in which a missing value is the
// smallest, and its key minus 1 modulo 2^64, in which a missing value is the largest.
func inputOf(keys []uint64, input int) uint64 {
	if input/2 >= len(keys) {
		return 0
	}
	return keys[input/2] - uint64(input%2)
}

// The widths of a node's fields. Values are stored with valueOffset added.
const (
	indexBits, keyBits, valueBits = 11, 66, 33
	valueOffset                   = int64(1) << (valueBits - 1)
)

// fieldBits returns the widths of the fields of a word, from the most significant on.
func fieldBits() [6]int {
	return [6]int{indexBits, keyBits, indexBits, valueBits, indexBits, valueBits}
}

// word returns the node as one field element.
func (n node) word() (word fr.Element) {
	var packed, field big.Int
	for i, v := range []uint64{
		uint64(n.input), n.threshold,
		uint64(n.edges[0].to), uint64(n.edges[0].value + valueOffset),
		uint64(n.edges[1].to), uint64(n.edges[1].value + valueOffset),
	} {
		packed.Lsh(&packed, uint(fieldBits()[i])).Or(&packed, field.SetUint64(v))
	}
	return *word.SetBigInt(&packed)
}

// A program is a branching program for one score. A row starts at the last node, follows edges to
// lower indices, and ends at node 0.
type program []node

// newProgram chains the trees: the leaves of each become edges to the root of the next.
func newProgram(trees []*forest.Tree, score int) program {
	sizes := make(map[*forest.Tree]int, len(trees))
	for _, t := range trees {
		for n := range t.All {
			sizes[t] += len(n.Set)
		}
	}
	trees = slices.Clone(trees)
	slices.SortStableFunc(trees, func(a, b *forest.Tree) int {
		return cmp.Compare(sizes[a], sizes[b])
	})
	p, next := program{{}}, edge{}
	for i := range trees {
		// Small trees use up a page's steps and large ones its nodes, so they alternate.
		t := trees[i/2]
		if i%2 == 1 {
			t = trees[len(trees)-1-i/2]
		}
		// Constant trees have no nodes, and their sum must not outgrow an edge.
		if next = p.addTree(t, score, next); max(next.value, -next.value) > forest.LeafMax {
			next = p.add(node{edges: [2]edge{next, next}})
		}
	}
	if next.value != 0 {
		p.add(node{edges: [2]edge{next, next}})
	}
	return p
}

// add appends a node, and returns an edge to it.
func (p *program) add(n node) edge {
	*p = append(*p, n)
	return edge{to: len(*p) - 1}
}

// addTree returns an edge that adds the value of a tree, and then continues as next does.
func (p *program) addTree(t *forest.Tree, score int, next edge) edge {
	if t.IsLeaf() {
		return edge{next.to, next.value + t.Values[score]}
	}
	no, yes := p.addTree(t.No, score, next), p.addTree(t.Yes, score, next)
	switch {
	case no == yes:
		return no
	case t.Set[0] == 0 && len(t.Set)%2 == 0: // A missing value goes with the largest keys.
		return p.addSearch(2*t.Column+1, t.Set[1:], yes, no)
	}
	return p.addSearch(2*t.Column, t.Set, no, yes)
}

// addSearch returns a binary search that takes one of two edges, by the parity of the number of
// thresholds below a key.
func (p *program) addSearch(input int, thresholds forest.Set, even, odd edge) edge {
	if len(thresholds) == 0 {
		return even
	}
	mid := len(thresholds) / 2
	below := p.addSearch(input, thresholds[:mid], even, odd)
	if mid%2 == 0 {
		even, odd = odd, even
	}
	above := p.addSearch(input, thresholds[mid+1:], even, odd)
	return p.add(node{input, thresholds[mid] - uint64(input%2), [2]edge{below, above}})
}

// A page is a part of a program. Its edges lead to slots of the page.
type page [pageNodes]node

// idlePage returns a page in which every slot loops and adds nothing.
func idlePage() *page {
	p := new(page)
	for slot := range p {
		p[slot].edges = [2]edge{{to: slot}, {to: slot}}
	}
	return p
}

// paginate cuts a program into pages. A row starts in slot 0 of the first page, and enters each
// further page in the slot at which it has left the previous one.
//
// Nodes are written from the last to the first, so each comes after all its predecessors. A node
// reserves a slot as soon as an edge leads to it. Until it is written, that slot loops in every
// page, and the rows that have reached it wait there. A page ends if it may lack slots for two more
// successors, or if a row could reach the next node with no step left. The slots of its written
// nodes are then free again.
//
// The order is depth first, so at most one node for each level of a tree and of a binary search is
// waiting. These are fewer than half a page, so any forest fits.
func (p program) paginate() []*page {
	pages, slots := []*page{idlePage()}, map[int]int{len(p) - 1: 0}
	var free, written []int
	for slot := 1; slot < pageNodes; slot++ {
		free = append(free, slot)
	}
	var steps [pageNodes]int // the most steps that lead to a slot in the current page
	for i := len(p) - 1; i > 0; i-- {
		n, slot := p[i], slots[i]
		if len(free) < len(n.edges) || steps[slot] == pageSteps {
			pages, free, written = append(pages, idlePage()), append(free, written...), nil
			clear(steps[:])
		}
		for k, e := range n.edges {
			to, ok := slots[e.to]
			if !ok {
				to, free = free[0], free[1:]
			}
			slots[e.to], n.edges[k].to, steps[to] = to, to, max(steps[to], steps[slot]+1)
		}
		pages[len(pages)-1][slot], written = n, append(written, slot)
		delete(slots, i)
	}
	const publicBits = 3 // Certificates show the number of pages.
	for n := uint(len(pages)); bits.Len(n)-bits.TrailingZeros(n) > publicBits; n++ {
		pages = append(pages, idlePage())
	}
	return pages
}

// words returns the words of the page's nodes.
func (p *page) words() []fr.Element {
	words := make([]fr.Element, len(p))
	for slot, n := range p {
		words[slot] = n.word()
	}
	return words
}

// A position is the slot and the partial score of a row.
type position struct {
	slot int
	sum  int64
}

// walk returns the position of a row after the page.
func (p *page) walk(keys []uint64, at position) position {
	for range pageSteps {
		n := p[at.slot]
		e := n.edges[0]
		if inputOf(keys, n.input) > n.threshold {
			e = n.edges[1]
		}
		at = position{e.to, at.sum + e.value}
	}
	return at
}
