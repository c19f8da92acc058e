package num

// Matrix maps one atom to an affine tensor. It has a row for each element of the tensor.
type Matrix struct {
	Atom       string
	Rows, Cols int
	Weights    []float64
	// A sparse matrix has the column of each weight, and the end of each row in Weights.
	columns []int32
	ends    []int
}

// Sparse reports whether the matrix stores only some of its weights.
func (m Matrix) Sparse() bool { return m.ends != nil }

// Row returns the weights of a row and their columns, which are nil for a dense matrix.
func (m Matrix) Row(r int) (columns []int32, weights []float64) {
	if m.ends == nil {
		return nil, m.Weights[r*m.Cols:][:m.Cols]
	}
	first := 0
	if r > 0 {
		first = m.ends[r-1]
	}
	return m.columns[first:m.ends[r]], m.Weights[first:m.ends[r]]
}

// Each calls do for every stored weight, row by row.
func (m Matrix) Each(do func(row, col int, w *float64)) {
	for r := range m.Rows {
		columns, weights := m.Row(r)
		for i := range weights {
			if columns == nil {
				do(r, i, &weights[i])
			} else {
				do(r, int(columns[i]), &weights[i])
			}
		}
	}
}

// Dense returns the matrix in dense form.
func (m Matrix) Dense() Matrix {
	if m.ends == nil {
		return m
	}
	out := Matrix{Atom: m.Atom, Rows: m.Rows, Cols: m.Cols, Weights: make([]float64, m.Rows*m.Cols)}
	m.Each(func(row, col int, w *float64) { out.Weights[row*m.Cols+col] = *w })
	return out
}

// Entry is a nonzero weight of a matrix.
type Entry struct {
	Row, Col int32
	Weight   float64
}

// MatrixOf returns the sparse matrix of entries that are sorted by column.
func MatrixOf(atom string, rows, cols int, entries []Entry) Matrix {
	m := Matrix{
		Atom: atom, Rows: rows, Cols: cols, Weights: make([]float64, len(entries)),
		columns: make([]int32, len(entries)), ends: make([]int, rows),
	}

	for _, e := range entries {
		m.ends[e.Row]++
	}

	for r := 1; r < rows; r++ {
		m.ends[r] += m.ends[r-1]
	}

	next := make([]int, rows)
	copy(next[min(1, rows):], m.ends)
	for _, e := range entries {
		at := next[e.Row]
		m.Weights[at], m.columns[at] = e.Weight, e.Col
		next[e.Row]++
	}

	return m
}

// UnitMatrix returns the identity matrix for an atom with n elements.
func UnitMatrix(atom string, n int) Matrix {
	entries := make([]Entry, n)
	for i := range entries {
		entries[i] = Entry{int32(i), int32(i), 1}
	}
	return MatrixOf(atom, n, n, entries)
}

// Widened returns the matrix padded with zeros to cols columns.
func (m Matrix) Widened(cols int) Matrix {
	if m.ends != nil {
		m.Cols = cols
		return m
	}
	out := Matrix{Atom: m.Atom, Rows: m.Rows, Cols: cols, Weights: make([]float64, m.Rows*cols)}
	for r := range m.Rows {
		copy(out.Weights[r*cols:], m.Weights[r*m.Cols:][:m.Cols])
	}
	return out
}
