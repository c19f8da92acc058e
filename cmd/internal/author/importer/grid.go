package importer

import "math"

// grid holds numbers: a row for each request, a column for each element of a vector.
type grid struct {
	rows, cols int
	v          []float64
}

func newGrid(rows, cols int) grid { return grid{rows, cols, make([]float64, rows*cols)} }

func (g grid) row(i int) []float64 { return g.v[i*g.cols : (i+1)*g.cols] }

// some returns the rows with the given indices.
func (g grid) some(places []int) grid {
	out := newGrid(len(places), g.cols)
	for i, at := range places {
		copy(out.row(i), g.row(at))
	}
	return out
}

// sample returns at most n evenly spaced rows.
func (g grid) sample(n int) grid {
	places := make([]int, min(n, g.rows))
	for i := range places {
		places[i] = i * g.rows / len(places)
	}
	return g.some(places)
}

// largest returns the largest absolute value of each column.
func (g grid) largest() []float64 {
	out := make([]float64, g.cols)
	for i := range g.rows {
		for j, v := range g.row(i) {
			out[j] = max(out[j], math.Abs(v))
		}
	}
	return out
}

// times returns the elementwise product of two grids.
func (g grid) times(other grid) grid {
	out := newGrid(g.rows, g.cols)
	for i, v := range g.v {
		out.v[i] = v * other.v[i]
	}
	return out
}

// moments returns the mean and the standard deviation of each column over all grids.
func moments(all []grid) (means, deviations []float64) {
	means, deviations = make([]float64, all[0].cols), make([]float64, all[0].cols)
	rows := 0.0
	for _, g := range all {
		for i := range g.rows {
			rows++
			for j, v := range g.row(i) { // Welford's method
				off := v - means[j]
				means[j] += off / rows
				deviations[j] += float64(off * (v - means[j]))
			}
		}
	}
	for j, squares := range deviations {
		deviations[j] = math.Sqrt(squares / rows)
	}
	return means, deviations
}

// addProduct adds the product of a matrix, a row for each column of g, with each row of in.
func (g grid) addProduct(in grid, weights []float64) {
	g.addMatrix(in, matrix{rows: g.cols, cols: in.cols, weights: weights})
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

// divideRows divides each row by its factor.
func (g grid) divideRows(factors grid) {
	for at := range g.v {
		g.v[at] /= factors.v[at/g.cols]
	}
}
