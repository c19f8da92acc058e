package importer

import "math"

// grid holds numbers: a row for each request, a column for each element of a vector.
type grid struct {
	rows, cols int
	v          []float64
}

func newGrid(rows, cols int) grid { return grid{rows, cols, make([]float64, rows*cols)} }

func (g grid) row(i int) []float64 { return g.v[i*g.cols : (i+1)*g.cols] }

// some returns the rows of the given places.
func (g grid) some(places []int) grid {
	out := newGrid(len(places), g.cols)
	for i, at := range places {
		copy(out.row(i), g.row(at))
	}
	return out
}

// largest returns the largest size of the numbers of each column.
func (g grid) largest() []float64 {
	out := make([]float64, g.cols)
	for i := range g.rows {
		for j, v := range g.row(i) {
			out[j] = max(out[j], math.Abs(v))
		}
	}
	return out
}

func most(values []float64) float64 {
	out := 0.0
	for _, v := range values {
		out = max(out, math.Abs(v))
	}
	return out
}

// addProduct adds the product of a matrix, a row for each column of out, with each row of in.
func (g grid) addProduct(in grid, matrix []float64) {
	for i := range in.rows {
		x, to := in.row(i), g.row(i)
		for r := range to {
			weights := matrix[r*in.cols:][:in.cols]
			sum := 0.0
			for c, w := range weights {
				sum += float64(w * x[c]) // the conversion keeps processors from rounding once
			}
			to[r] += sum
		}
	}
}

// bound returns the smallest power of two that is at least v, and 1.
func bound(v float64) int {
	b := 1
	for float64(b) < v && b < 1<<30 {
		b *= 2
	}
	return b
}
