// Package series fits Chebyshev series on [-1, 1], and bounds their error.
package series

import (
	"math"
)

// A Series holds the coefficients of the Chebyshev polynomials, from degree 0 on.
type Series []float64

// At evaluates the series by Clenshaw's recurrence.
func (s Series) At(t float64) float64 {
	var current, previous float64
	for k := len(s) - 1; k > 0; k-- {
		current, previous = s[k]+2*t*current-previous, current
	}
	return s[0] + t*current - previous
}

// curvature bounds the second derivative on [-1, 1]. That of each polynomial is largest at 1.
func (s Series) curvature() float64 {
	var bound float64
	for k, coefficient := range s {
		square := float64(k * k)
		bound += math.Abs(coefficient) * square * (square - 1) / 3
	}
	return bound
}

// size bounds the series on [-1, 1].
func (s Series) size() float64 {
	var size float64
	for _, coefficient := range s {
		size += math.Abs(coefficient)
	}
	return size
}

// basis fills row with the values of the first polynomials at t.
func basis(row []float64, t float64) {
	current, next := 1.0, t
	for k := range row {
		row[k] = current
		current, next = next, 2*t*next-current
	}
}
