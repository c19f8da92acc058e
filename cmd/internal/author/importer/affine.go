package importer

import "slices"

// affineMap is an affine tensor as matrices and a constant.
type affineMap struct {
	parts  []matrix
	offset []float64
	// shape is that of the tensor, nil if it does not matter.
	shape []int
}

// of returns the map's values for rows of the atoms.
func (a affineMap) of(atoms map[string]grid, rows int) grid {
	g := newGrid(rows, len(a.offset))
	for i := range g.rows {
		copy(g.row(i), a.offset)
	}
	for _, p := range a.parts {
		g.addMatrix(atoms[p.atom], p)
	}
	return g
}

// scaled returns the map for atoms that have other sizes, with each element divided by its number
// in by, or by the only one.
func (a affineMap) scaled(sizes map[string][]float64, by []float64) affineMap {
	divisor := func(row int) float64 { return by[min(row, len(by)-1)] }
	out := affineMap{offset: slices.Clone(a.offset), shape: a.shape}
	for r := range out.offset {
		out.offset[r] /= divisor(r)
	}
	for _, p := range a.parts {
		p.weights = slices.Clone(p.weights)
		size := sizes[p.atom]
		p.each(func(row, col int, w *float64) {
			if size != nil {
				*w *= size[col]
			}
			*w /= divisor(row)
		})
		out.parts = append(out.parts, p)
	}
	return out
}

// cloneMaps returns copies of the maps that can be changed, except for the weights of sparse
// matrices, which are shared.
func cloneMaps(list []affineMap) []affineMap {
	out := slices.Clone(list)
	for i, a := range out {
		out[i].offset, out[i].parts = slices.Clone(a.offset), slices.Clone(a.parts)
		for k, p := range a.parts {
			if p.ends == nil {
				out[i].parts[k].weights = slices.Clone(p.weights)
			}
		}
	}
	return out
}
