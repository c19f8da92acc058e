package formula

import (
	"math"
)

// Fingerprint summarises a formula without the numbers of its tables, which a client may lack. A
// plan fits only the formula that it was made for, and a function that ranges over a Go map
// declares another one in each run.
func (f *Formula) Fingerprint() uint32 {
	var h hash
	for _, n := range f.Nodes {
		h.node(n)
	}

	for _, number := range f.Numbers {
		h.texts(number.Name)
		h.numbers(float64(number.Node.ID))
	}
	if f.Label != nil {
		h.texts(f.Label.Names...)
		h.numbers(float64(f.Label.Rule), float64(f.Label.Node.ID))
		h.numbers(f.Label.Limits...)
	}
	return uint32(h >> 32)
}

// FirstDifference returns the site of the first node that another run has not declared alike, or
// else that of the formula.
func (f *Formula) FirstDifference(other *Formula) Site {
	var own, others hash
	for i, n := range f.Nodes[:min(len(f.Nodes), len(other.Nodes))] {
		own.node(n)
		others.node(other.Nodes[i])
		if own != others {
			return n.Site
		}
	}
	return f.Site
}

// A hash guards against accidents, not against an adversary.
type hash uint64

func (h *hash) add(word uint64) {
	// A product only carries bits upwards, so the shift brings them down again.
	mixed := (uint64(*h) ^ word + 1) * 0x9e3779b97f4a7c15
	*h = hash(mixed ^ mixed>>29)
}

func (h *hash) node(n *Node) {
	h.numbers(float64(n.Op), float64(n.Length), float64(n.Start))
	h.numbers(n.Limits.Low, n.Limits.High, n.Accuracy)
	for _, operand := range n.Operands {
		h.numbers(float64(operand.ID))
	}

	if n.Table != nil {
		h.texts(n.Table.File)
	} else {
		h.numbers(n.Values...)
	}
	if n.Field != nil {
		h.texts(n.Field.Name)
		h.texts(n.Field.Values...)
		h.numbers(n.Field.Limits.Low, n.Field.Limits.High)
		h.numbers(n.Field.Fallback...)
		if n.Field.Whole {
			h.add(1)
		}
	}
}

func (h *hash) numbers(numbers ...float64) {
	for _, number := range numbers {
		// Small whole numbers differ only in their highest bits.
		word := math.Float64bits(number)
		h.add(word ^ word>>32)
	}
}

func (h *hash) texts(texts ...string) {
	for _, text := range texts {
		for i := range len(text) {
			h.add(uint64(text[i]))
		}
		h.add(0)
	}
}
