package formula

import (
	"math"
)

// Fingerprint summarises a formula without its secret numbers. A plan fits only the formula that it
// was made for, and a function that ranges over a Go map declares another one in each run.
func (f *Formula) Fingerprint() uint32 {
	h := fnv(2166136261)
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
	return uint32(h)
}

// FirstDifference returns the site of the first node that another run has not declared alike, or
// else that of the formula.
func (f *Formula) FirstDifference(other *Formula) Site {
	var own, others fnv
	for i, n := range f.Nodes[:min(len(f.Nodes), len(other.Nodes))] {
		own.node(n)
		others.node(other.Nodes[i])
		if own != others {
			return n.Site
		}
	}
	return f.Site
}

// fnv is the state of the hash FNV-1a. It guards against accidents, not against an adversary.
type fnv uint32

func (h *fnv) add(b byte) { *h = (*h ^ fnv(b)) * 16777619 }

func (h *fnv) node(n *Node) {
	h.numbers(float64(n.Op), float64(n.Length), float64(n.Start))
	h.numbers(n.Limits.Low, n.Limits.High, n.Accuracy)
	for _, operand := range n.Operands {
		h.numbers(float64(operand.ID))
	}

	if !n.Secret {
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

func (h *fnv) numbers(numbers ...float64) {
	for _, number := range numbers {
		bits := math.Float64bits(number)
		for i := range 8 {
			h.add(byte(bits >> (8 * i)))
		}
	}
}

func (h *fnv) texts(texts ...string) {
	for _, text := range texts {
		for i := range len(text) {
			h.add(text[i])
		}
		h.add(0)
	}
}
