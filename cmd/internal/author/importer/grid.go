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

// dot returns the inner product of a and the start of b.
//
// Here and elsewhere, converting a product to float64 keeps the compiler from fusing it with an
// addition, which would make a Brain depend on the machine.
func dot(a, b []float64) (sum float64) {
	for i, v := range a {
		sum += float64(v * b[i])
	}
	return sum
}

// addScaled adds factor times x to the start of to.
func addScaled(to []float64, factor float64, x []float64) {
	to = to[:len(x)]
	for i, v := range x {
		to[i] += float64(factor * v)
	}
}

// most returns the largest absolute value.
func most(values []float64) float64 {
	out := 0.0
	for _, v := range values {
		out = max(out, math.Abs(v))
	}
	return out
}

// addProduct adds the product of a matrix, a row for each column of g, with each row of in.
func (g grid) addProduct(in grid, weights []float64) {
	g.addMatrix(in, matrix{rows: g.cols, cols: in.cols, weights: weights})
}

// bound returns the smallest power of two that is at least v, from 1 to 2^30.
func bound(v float64) int {
	b := 1
	for float64(b) < v && b < 1<<30 {
		b *= 2
	}
	return b
}
