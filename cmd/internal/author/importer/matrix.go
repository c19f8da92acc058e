package importer

import "slices"

// matrix maps one atom to an affine tensor. It has a row for each element of the tensor.
type matrix struct {
	atom       string
	rows, cols int
	weights    []float64
	// A sparse matrix has the column of each weight, and the end of each row in weights.
	columns []int32
	ends    []int
}

// row returns the weights of a row and their columns, which are nil for a dense matrix.
func (m matrix) row(r int) (columns []int32, weights []float64) {
	if m.ends == nil {
		return nil, m.weights[r*m.cols:][:m.cols]
	}
	first := 0
	if r > 0 {
		first = m.ends[r-1]
	}
	return m.columns[first:m.ends[r]], m.weights[first:m.ends[r]]
}

// each calls do for every stored weight, row by row.
func (m matrix) each(do func(row, col int, w *float64)) {
	for r := range m.rows {
		columns, weights := m.row(r)
		for i := range weights {
			if columns == nil {
				do(r, i, &weights[i])
			} else {
				do(r, int(columns[i]), &weights[i])
			}
		}
	}
}

// dense returns the matrix in dense form.
func (m matrix) dense() matrix {
	if m.ends == nil {
		return m
	}
	out := matrix{atom: m.atom, rows: m.rows, cols: m.cols, weights: make([]float64, m.rows*m.cols)}
	m.each(func(row, col int, w *float64) { out.weights[row*m.cols+col] = *w })
	return out
}

// entry is a nonzero weight of a matrix.
type entry struct {
	row, col int32
	weight   float64
}

// matrixOf returns the sparse matrix of entries that are sorted by column.
func matrixOf(atom string, rows, cols int, entries []entry) matrix {
	m := matrix{
		atom: atom, rows: rows, cols: cols, weights: make([]float64, len(entries)),
		columns: make([]int32, len(entries)), ends: make([]int, rows),
	}
	for _, e := range entries {
		m.ends[e.row]++
	}
	for r := 1; r < rows; r++ {
		m.ends[r] += m.ends[r-1]
	}
	next := make([]int, rows)
	copy(next[min(1, rows):], m.ends)
	for _, e := range entries {
		at := next[e.row]
		m.weights[at], m.columns[at] = e.weight, e.col
		next[e.row]++
	}
	return m
}

// unitMatrix returns the identity matrix for an atom with n elements.
func unitMatrix(atom string, n int) matrix {
	entries := make([]entry, n)
	for i := range entries {
		entries[i] = entry{int32(i), int32(i), 1}
	}
	return matrixOf(atom, n, n, entries)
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

// addMatrix adds the product of a matrix with each row of in. It takes four rows at a time, whose
// sums the CPU can compute in parallel.
func (g grid) addMatrix(in grid, m matrix) {
	for i := 0; i < in.rows; i += 4 {
		row := func(k int) []float64 { return in.row(min(i+k, in.rows-1))[:m.cols] }
		x0, x1, x2, x3 := row(0), row(1), row(2), row(3)
		for r := range m.rows {
			var s0, s1, s2, s3 float64
			columns, weights := m.row(r)
			for c, w := range weights {
				if columns != nil {
					c = int(columns[c])
				}
				s0 += float64(w * x0[c])
				s1 += float64(w * x1[c])
				s2 += float64(w * x2[c])
				s3 += float64(w * x3[c])
			}
			sums := [...]float64{s0, s1, s2, s3}
			for k, sum := range sums[:min(4, in.rows-i)] {
				g.v[(i+k)*g.cols+r] += sum
			}
		}
	}
}

// addTransposed adds the product of the transposed matrix with each row of in.
func (g grid) addTransposed(in grid, m matrix) {
	for r := range m.rows {
		columns, weights := m.row(r)
		for i := range in.rows {
			to, factor := g.row(i), in.v[i*in.cols+r]
			if columns == nil {
				addScaled(to, factor, weights)
			}
			for at, c := range columns {
				to[c] += float64(factor * weights[at])
			}
		}
	}
}
