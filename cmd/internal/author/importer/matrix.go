package importer

// matrix maps one atom to an affine tensor. It has a row for each element of the tensor.
type matrix struct {
	atom       string
	rows, cols int
	weights    []float64
	// A sparse matrix has the column of each weight, and the end of each row in weights.
	columns []int32
	ends    []int
}

// sparse reports whether the matrix stores only some of its weights.
func (m matrix) sparse() bool { return m.ends != nil }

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

// widened returns the matrix padded with zeros to cols columns.
func (m matrix) widened(cols int) matrix {
	if m.ends != nil {
		m.cols = cols
		return m
	}
	out := matrix{atom: m.atom, rows: m.rows, cols: cols, weights: make([]float64, m.rows*cols)}
	for r := range m.rows {
		copy(out.weights[r*cols:], m.weights[r*m.cols:][:m.cols])
	}
	return out
}
