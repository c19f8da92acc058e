package network

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// spreads returns how many leading layers are written as diagonals: all up to the last one with a
// matrix that is too large for one line. The result of such a layer fills all slots, which enlarges
// the next matrix.
func (f *fitted) spreads(slots int) int {
	count := 0
	for again := true; again; {
		again = false
		wide := map[string]bool{split.ClientVector: count > 0}
		for i, l := range f.layers {
			wide[l.out] = i < count
			for _, a := range l.arguments {
				for _, p := range a.Parts {
					cols := p.Cols
					if wide[p.Atom] {
						cols = slots
					}
					if i >= count && p.Rows > abi.VectorLengthMax/cols {
						count = i + 1
						again = true
					}
				}
			}
		}
	}
	return count
}

// spreadInput replicates the client's vector over all slots, so that a rotation brings every
// element to every channel.
func (w *writer) spreadInput(elements int) {
	l := layout{length: w.length, period: num.Period(elements), slots: num.Sequence(elements)}
	x := w.results[split.ClientVector]
	for by := l.length / 2; by >= l.period; by /= 2 {
		x = w.plus(x, w.rotated(x, by))
	}
	w.results[split.ClientVector], w.layouts[split.ClientVector] = x, l
}

// spread writes an affine tensor as diagonals, with its result in the layout to.
func (w *writer) spread(a num.Affine, to layout) string {
	sum := ""
	for _, p := range a.Parts {
		if p.Atom == factorAtom { // A vector of one element fills all slots.
			p.Rows, p.Weights = to.length, to.place(p.Weights)
			sum = w.plus(sum, w.affine(num.Affine{Parts: []num.Matrix{p}}))
			continue
		}

		d := diagonalsOf(p, w.layouts[p.Atom], to)
		part := w.diagonals(d, w.results[p.Atom], to)
		for by := to.period; by < d.from.period; by *= 2 {
			part = w.plus(part, w.rotated(part, by))
		}

		sum = w.plus(sum, part)
	}

	if num.MaxAbs(a.Offset) == 0 {
		return sum
	}
	return w.weighted(recipe.Plus, to.place(a.Offset), sum)
}

// withoutFactor returns the map without the part of [factorAtom], which suits every layout.
func withoutFactor(a num.Affine) num.Affine {
	a.Parts = slices.DeleteFunc(slices.Clone(a.Parts), func(p num.Matrix) bool {
		return p.Atom == factorAtom
	})
	return a
}

// diagonals writes the sum of the products of the rotations of x with their diagonals.
func (w *writer) diagonals(d diagonals, x string, to layout) string {
	s := d.steps()
	m := d.from.period
	rotations := slices.Sorted(maps.Keys(d.by))
	slices.SortStableFunc(rotations, func(a, b int) int {
		_, p := s.split(a, m)
		_, q := s.split(b, m)
		return q - p
	})

	tensor := w.name("w")
	weights := make([]float64, len(rotations)*to.length)
	total := ""
	last := 0
	for i, rotation := range rotations {
		baby, giant := s.split(rotation, m)
		if total != "" && giant != last {
			total = w.rotated(total, last-giant)
		}

		last = giant
		line := weights[i*to.length:][:to.length]
		for _, c := range d.by[rotation] {
			for at := c.slot; at < to.length; at += max(m, to.period) {
				line[(at+giant)&(to.length-1)] = c.weight
			}
		}

		product := w.name("r")
		w.lines = append(w.lines, &recipe.Weighted{
			Result: product, Do: recipe.Scale, Count: to.length, A: w.rotated(x, baby),
			Weights: recipe.Weights{Tensor: tensor, Offset: i * to.length},
		})

		total = w.plus(total, product)
	}

	w.put(tensor, weights, w.bits, len(rotations), to.length)
	return w.rotated(total, last)
}

// plus writes the sum of a and b. If a is empty, it returns b.
func (w *writer) plus(a, b string) string {
	if a == "" {
		return b
	}
	result := w.name("r")
	w.lines = append(w.lines, &recipe.Pair{Result: result, Do: recipe.Add, A: a, B: b})
	return result
}

// rotated returns x rotated to the left. Each rotation is written only once.
func (w *writer) rotated(x string, by int) string {
	if by == 0 {
		return x
	}
	key := fmt.Sprintf("%s %d", x, by)
	if w.rotations[key] == "" {
		w.rotations[key] = w.name("r")
		w.lines = append(w.lines, &recipe.Rotate{Result: w.rotations[key], By: by, A: x})
	}
	return w.rotations[key]
}
