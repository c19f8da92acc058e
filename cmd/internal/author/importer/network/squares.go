package network

import (
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// squares moves the squares of single columns, as in naive Bayes and k-means, from the network into
// the client's vector. Their layers become affine in that longer vector.
func (n *network) squares(c *inputs.Client) {
	var kept []layer
	for i := range n.layers {
		l := &n.layers[i]
		if l.Kind == graph.StepCurve && l.activation.square != 0 && readsSingleSlots(l.arguments[0], c) {
			n.replace(i, sendSquares(c, l.arguments[0], l.activation.square))
			continue
		}
		kept = append(kept, *l)
	}

	n.layers = kept
	for _, l := range n.layers {
		for _, a := range l.arguments {
			for i, p := range a.Parts {
				if p.Atom == split.ClientVector {
					a.Parts[i] = p.Widened(len(c.Slots))
				}
			}
		}
	}
}

// readsSingleSlots reports whether each element depends on at most one slot, which holds a number.
func readsSingleSlots(a num.Affine, c *inputs.Client) bool {
	if len(a.Parts) != 1 || a.Parts[0].Atom != split.ClientVector {
		return false
	}

	single := true
	last := -1
	a.Parts[0].Each(func(row, col int, w *float64) {
		if *w != 0 {
			single = single && row != last && c.Slots[col].Kind == inputs.SlotNumber
			last = row
		}
	})

	return single
}

// sendSquares returns factor times the squares of elements that each depend on one column. It
// appends the square of each column to the client's vector.
func sendSquares(c *inputs.Client, a num.Affine, factor float64) num.Affine {
	p := a.Parts[0].Dense()
	place := make(map[int]int) // the square of each slot
	for i, s := range c.Slots {
		if s.Kind == inputs.SlotSquare {
			place[s.Of] = i
		}
	}

	for i, s := range c.Slots[:p.Cols] {
		if s.Kind == inputs.SlotNumber && place[i] == 0 {
			place[i] = len(c.Slots)
			c.Slots = append(c.Slots, inputs.Slot{Kind: inputs.SlotSquare, Column: s.Column, Of: i})
		}
	}

	out := num.Affine{Offset: make([]float64, len(a.Offset))}
	m := num.Matrix{Atom: split.ClientVector, Rows: p.Rows, Cols: len(c.Slots)}
	m.Weights = make([]float64, m.Rows*m.Cols)
	for r, b := range a.Offset {
		out.Offset[r] = factor * b * b
		for at, w := range p.Weights[r*p.Cols:][:p.Cols] {
			if w != 0 {
				m.Weights[r*m.Cols+at] = factor * 2 * w * b
				m.Weights[r*m.Cols+place[at]] = factor * w * w
			}
		}
	}

	out.Parts = []num.Matrix{m}
	return out
}

// replace puts an affine map of the client's vector in the place of an atom.
func (n *network) replace(layer int, by num.Affine) {
	atom := n.layers[layer].Out
	for i := layer + 1; i < len(n.layers); i++ {
		for k := range n.layers[i].arguments {
			a := &n.layers[i].arguments[k]
			var parts []num.Matrix
			sum := num.Matrix{Atom: split.ClientVector, Rows: len(a.Offset)}.Widened(by.Parts[0].Cols)
			for _, p := range a.Parts {
				switch p.Atom {
				case split.ClientVector:
					p.Each(func(row, col int, w *float64) { sum.Weights[row*sum.Cols+col] += *w })
				case atom:
					p.Each(func(row, col int, w *float64) {
						a.Offset[row] += float64(*w * by.Offset[col])
						for at, v := range by.Parts[0].Weights[col*sum.Cols:][:sum.Cols] {
							sum.Weights[row*sum.Cols+at] += float64(*w * v)
						}
					})
				default:
					parts = append(parts, p)
				}
			}

			if num.MaxAbs(sum.Weights) > 0 {
				parts = append([]num.Matrix{sum}, parts...)
			}

			a.Parts = parts
		}
	}
}
