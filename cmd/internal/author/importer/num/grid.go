package num

import "math"

// Grid holds numbers: a row for each request, a column for each element of a vector.
type Grid struct {
	Rows, Cols int
	Values     []float64
}

// NewGrid returns a grid of zeros.
func NewGrid(rows, cols int) Grid { return Grid{rows, cols, make([]float64, rows*cols)} }

// Row returns row i, which shares the grid's memory.
func (g Grid) Row(i int) []float64 { return g.Values[i*g.Cols : (i+1)*g.Cols] }

// Select returns the rows with the given indices.
func (g Grid) Select(places []int) Grid {
	out := NewGrid(len(places), g.Cols)
	for i, at := range places {
		copy(out.Row(i), g.Row(at))
	}
	return out
}

// Sample returns at most n evenly spaced rows.
func (g Grid) Sample(n int) Grid {
	places := make([]int, min(n, g.Rows))
	for i := range places {
		places[i] = i * g.Rows / len(places)
	}
	return g.Select(places)
}

// Largest returns the largest absolute value of each column.
func (g Grid) Largest() []float64 {
	out := make([]float64, g.Cols)
	for i := range g.Rows {
		for j, v := range g.Row(i) {
			out[j] = max(out[j], math.Abs(v))
		}
	}
	return out
}

// Times returns the elementwise product of two grids.
func (g Grid) Times(other Grid) Grid {
	out := NewGrid(g.Rows, g.Cols)
	for i, v := range g.Values {
		out.Values[i] = v * other.Values[i]
	}
	return out
}

// Moments returns the mean and the standard deviation of each column over all grids.
func Moments(all []Grid) (means, deviations []float64) {
	means, deviations = make([]float64, all[0].Cols), make([]float64, all[0].Cols)
	rows := 0.0
	for _, g := range all {
		for i := range g.Rows {
			rows++
			for j, v := range g.Row(i) { // Welford's method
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

// AddProduct adds the product of a matrix, a row for each column of g, with each row of in.
func (g Grid) AddProduct(in Grid, weights []float64) {
	g.AddMatrix(in, Matrix{Rows: g.Cols, Cols: in.Cols, Weights: weights})
}

// AddMatrix adds the product of a matrix with each row of in. It takes four rows at a time, whose
// sums the CPU can compute in parallel.
func (g Grid) AddMatrix(in Grid, m Matrix) {
	for i := 0; i < in.Rows; i += 4 {
		row := func(k int) []float64 { return in.Row(min(i+k, in.Rows-1))[:m.Cols] }
		x0 := row(0)
		x1 := row(1)
		x2 := row(2)
		x3 := row(3)
		for r := range m.Rows {
			var s0, s1, s2, s3 float64
			columns, weights := m.Row(r)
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
			for k, sum := range sums[:min(4, in.Rows-i)] {
				g.Values[(i+k)*g.Cols+r] += sum
			}
		}
	}
}

// AddTransposed adds the product of the transposed matrix with each row of in.
func (g Grid) AddTransposed(in Grid, m Matrix) {
	for r := range m.Rows {
		columns, weights := m.Row(r)
		for i := range in.Rows {
			to := g.Row(i)
			factor := in.Values[i*in.Cols+r]
			if columns == nil {
				AddScaled(to, factor, weights)
			}
			for at, c := range columns {
				to[c] += float64(factor * weights[at])
			}
		}
	}
}

// DivideRows divides each row by its factor.
func (g Grid) DivideRows(factors Grid) {
	for at := range g.Values {
		g.Values[at] /= factors.Values[at/g.Cols]
	}
}
