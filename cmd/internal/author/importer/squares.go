package importer

// squares moves the squares of single columns, as in naive Bayes and k-means, from the network into
// the client's vector. Their layers become affine in that longer vector.
func (n *network) squares(c *client) {
	var kept []layer
	for i := range n.layers {
		l := &n.layers[i]
		if l.kind == stepCurve && l.activation.square != 0 && readsSingleSlots(l.arguments[0], c) {
			n.replace(i, sendSquares(c, l.arguments[0], l.activation.square))
			continue
		}
		kept = append(kept, *l)
	}
	n.layers = kept
	for _, l := range n.layers {
		for _, a := range l.arguments {
			for i, p := range a.parts {
				if p.atom == clientVector {
					a.parts[i] = p.widened(len(c.slots))
				}
			}
		}
	}
}

// readsSingleSlots reports whether each element depends on at most one slot, which holds a number.
func readsSingleSlots(a affineMap, c *client) bool {
	if len(a.parts) != 1 || a.parts[0].atom != clientVector {
		return false
	}
	single, last := true, -1
	a.parts[0].each(func(row, col int, w *float64) {
		if *w != 0 {
			single, last = single && row != last && c.slots[col].kind == slotNumber, row
		}
	})
	return single
}

// sendSquares returns factor times the squares of elements that each depend on one column. It appends
// the square of each column to the client's vector.
func sendSquares(c *client, a affineMap, factor float64) affineMap {
	p := a.parts[0].dense()
	place := make(map[int]int) // the square of each slot
	for i, s := range c.slots {
		if s.kind == slotSquare {
			place[s.of] = i
		}
	}
	for i, s := range c.slots[:p.cols] {
		if s.kind == slotNumber && place[i] == 0 {
			place[i] = len(c.slots)
			c.slots = append(c.slots, slot{kind: slotSquare, column: s.column, of: i})
		}
	}
	out := affineMap{offset: make([]float64, len(a.offset))}
	m := matrix{atom: clientVector, rows: p.rows, cols: len(c.slots)}
	m.weights = make([]float64, m.rows*m.cols)
	for r, b := range a.offset {
		out.offset[r] = factor * b * b
		for at, w := range p.weights[r*p.cols:][:p.cols] {
			if w != 0 {
				m.weights[r*m.cols+at] = factor * 2 * w * b
				m.weights[r*m.cols+place[at]] = factor * w * w
			}
		}
	}
	out.parts = []matrix{m}
	return out
}

// replace puts an affine map of the client's vector in the place of an atom.
func (n *network) replace(layer int, by affineMap) {
	atom := n.layers[layer].out
	for i := layer + 1; i < len(n.layers); i++ {
		for k := range n.layers[i].arguments {
			a := &n.layers[i].arguments[k]
			var parts []matrix
			sum := matrix{atom: clientVector, rows: len(a.offset)}.widened(by.parts[0].cols)
			for _, p := range a.parts {
				switch p.atom {
				case clientVector:
					p.each(func(row, col int, w *float64) { sum.weights[row*sum.cols+col] += *w })
				case atom:
					p.each(func(row, col int, w *float64) {
						a.offset[row] += float64(*w * by.offset[col])
						for at, v := range by.parts[0].weights[col*sum.cols:][:sum.cols] {
							sum.weights[row*sum.cols+at] += float64(*w * v)
						}
					})
				default:
					parts = append(parts, p)
				}
			}
			if most(sum.weights) > 0 {
				parts = append([]matrix{sum}, parts...)
			}
			a.parts = parts
		}
	}
}
