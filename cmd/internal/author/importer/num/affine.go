package num

import "slices"

// Affine is an affine tensor as matrices and a constant.
type Affine struct {
	Parts  []Matrix
	Offset []float64
	// Shape is that of the tensor, nil if it does not matter.
	Shape []int
}

// Of returns the map's values for rows of the atoms.
func (a Affine) Of(atoms map[string]Grid, rows int) Grid {
	g := NewGrid(rows, len(a.Offset))
	for i := range g.Rows {
		copy(g.Row(i), a.Offset)
	}
	for _, p := range a.Parts {
		g.AddMatrix(atoms[p.Atom], p)
	}
	return g
}

// Scaled returns the map for atoms that have other sizes, with each element divided by its number
// in by, or by the only one.
func (a Affine) Scaled(sizes map[string][]float64, by []float64) Affine {
	divisor := func(row int) float64 { return by[min(row, len(by)-1)] }
	out := Affine{Offset: slices.Clone(a.Offset), Shape: a.Shape}
	for r := range out.Offset {
		out.Offset[r] /= divisor(r)
	}

	for _, p := range a.Parts {
		p.Weights = slices.Clone(p.Weights)
		size := sizes[p.Atom]
		p.Each(func(row, col int, w *float64) {
			if size != nil {
				*w *= size[col]
			}
			*w /= divisor(row)
		})
		out.Parts = append(out.Parts, p)
	}

	return out
}

// CloneAffines returns copies of the maps that can be changed, except for the weights of sparse
// matrices, which are shared.
func CloneAffines(list []Affine) []Affine {
	out := slices.Clone(list)
	for i, a := range out {
		out[i].Offset, out[i].Parts = slices.Clone(a.Offset), slices.Clone(a.Parts)
		for k, p := range a.Parts {
			if p.ends == nil {
				out[i].Parts[k].Weights = slices.Clone(p.Weights)
			}
		}
	}
	return out
}
