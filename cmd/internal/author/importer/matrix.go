package importer

// matrix is what one atom adds to an affine tensor: a row for each element of the tensor.
type matrix struct {
	atom       string
	rows, cols int
	weights    []float64
	// columns are those of the weights, and ends has where each row ends, if zeros are left out.
	columns []int32
	ends    []int
}

// row returns the weights of a row, and their columns; nil if it has all.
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

// each does something with every weight that is there.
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

// full returns the matrix with its zeros.
func (m matrix) full() matrix {
	if m.ends == nil {
		return m
	}
	out := matrix{atom: m.atom, rows: m.rows, cols: m.cols, weights: make([]float64, m.rows*m.cols)}
	m.each(func(row, col int, w *float64) { out.weights[row*m.cols+col] = *w })
	return out
}

// entry is a weight of a matrix that is being found.
type entry struct {
	row, col int32
	weight   float64
}

// matrixOf makes a matrix without zeros of entries that are in the order of their columns.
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

// addMatrix adds the product of a matrix with each row of in.
func (g grid) addMatrix(in grid, m matrix) {
	if m.ends == nil {
		g.addProduct(in, m.weights)
		return
	}
	for i := range in.rows {
		x, to := in.row(i), g.row(i)
		first := 0
		for r, end := range m.ends {
			sum := 0.0
			for at, w := range m.weights[first:end] {
				sum += float64(w * x[m.columns[first+at]])
			}
			to[r] += sum
			first = end
		}
	}
}
