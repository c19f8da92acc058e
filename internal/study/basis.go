package study

import (
	"math"
	"slices"
)

// dependent is the share of a vector's length below which its new direction is a rounding error.
const dependent = 1e-11

// basis is the QR decomposition of a matrix, built column by column by the Gram-Schmidt process.
type basis struct {
	// q has the orthonormal columns, and r the columns of the upper triangle.
	q, r [][]float64
}

// project replaces x by its residual, and returns its coordinates. The second pass restores the
// orthogonality that rounding costs the first.
func (b *basis) project(x []float64) []float64 {
	coordinates := make([]float64, len(b.q))
	for range 2 {
		for i, q := range b.q {
			c := dot(q, x)
			addScaled(x, -c, q)
			coordinates[i] += c
		}
	}
	return coordinates
}

// extend adds the column x, which it keeps, unless x depends on the earlier ones.
func (b *basis) extend(x []float64) bool {
	before := math.Sqrt(dot(x, x))
	coordinates := b.project(x)
	length := math.Sqrt(dot(x, x))
	if length <= dependent*before {
		return false
	}
	for i := range x {
		x[i] /= length
	}
	b.q, b.r = append(b.q, x), append(b.r, append(coordinates, length))
	return true
}

// solve returns the combination of the original columns that has the given coordinates.
func (b *basis) solve(coordinates []float64) []float64 {
	x := slices.Clone(coordinates)
	for i, r := range slices.Backward(b.r) {
		x[i] /= r[i]
		addScaled(x[:i], -x[i], r)
	}
	return x
}

// inverseDiagonal returns the diagonal of the inverse of the original columns' cross products.
func (b *basis) inverseDiagonal() []float64 {
	diagonal := make([]float64, len(b.q))
	for i := range diagonal {
		unit := make([]float64, len(b.q))
		unit[i] = 1
		for j, v := range b.solve(unit) {
			diagonal[j] += v * v
		}
	}
	return diagonal
}
