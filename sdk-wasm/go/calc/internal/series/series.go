// Package series fits Chebyshev series on [-1, 1], and bounds their error.
//
// The bound covers [-1, 1] with cells, and takes the smaller of two bounds on each. The first is
// the distance between the ranges of function and series, which shrinks with the cell's width. The
// second starts from the errors at the cell's ends, and adds what the two slopes can differ by. It
// shrinks with the square of the width, which keeps six digits affordable.
//
// The reference is the function in floats, and that can jump: log(1 - sigmoid(x)) has steps of
// 0.002 near 30. So the slope is that of the real function, and the second bound adds twice the
// distance between the two. A function that is only sampled has no slope, and keeps the first.
//
// A smooth function of two numbers becomes a [Surface], whose error an [Atlas] bounds.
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

// A curvature bounds the second derivative of a series. It has the sums of its coefficients' sizes,
// weighted by their degree k, by k^2, and by the largest second derivative of T_k.
type curvature struct{ linear, square, largest float64 }

func (s Series) curvature() curvature {
	var c curvature
	for k, coefficient := range s {
		size, square := math.Abs(coefficient), float64(k*k)
		c.linear += size * float64(k)
		c.square += size * square
		c.largest += size * square * (square - 1) / 3
	}
	return c
}

// between bounds the second derivative on a part of [-1, 1]. It is largest at the ends, and far
// smaller inside: by Chebyshev's equation it is (t T_k' - k^2 T_k) / (1 - t^2), and Bernstein's
// inequality limits T_k' to k / sqrt(1 - t^2).
func (c curvature) between(low, high float64) float64 {
	t := max(-low, high)
	if t >= 1 {
		return c.largest
	}

	inside := (1 - t) * (1 + t)
	return min(c.largest, (c.square+c.linear/math.Sqrt(inside))/inside)
}

// Times returns a multiple of the series.
func (s Series) Times(factor float64) Series {
	multiple := make(Series, len(s))
	for k, coefficient := range s {
		multiple[k] = factor * coefficient
	}
	return multiple
}

// Size bounds the series on [-1, 1].
func (s Series) Size() float64 {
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
