package num

import (
	"math"
	"slices"
)

// Dot returns the inner product of a and the start of b.
func Dot(a, b []float64) (sum float64) {
	for i, v := range a {
		sum += float64(v * b[i])
	}
	return sum
}

// AddScaled adds factor times x to the start of to.
func AddScaled(to []float64, factor float64, x []float64) {
	to = to[:len(x)]
	for i, v := range x {
		to[i] += float64(factor * v)
	}
}

// MaxAbs returns the largest absolute value.
func MaxAbs(values []float64) float64 {
	out := 0.0
	for _, v := range values {
		out = max(out, math.Abs(v))
	}
	return out
}

// Variance returns the variance of values.
func Variance(values []float64) float64 {
	mean := 0.0
	squares := 0.0
	n := float64(len(values))
	for _, v := range values {
		mean += v / n
	}

	for _, v := range values {
		squares += float64((v - mean) * (v - mean))
	}

	return squares / n
}

// Width returns the number of elements of a shape.
func Width(shape []int) int {
	n := 1
	for _, d := range shape {
		n *= d
	}
	return n
}

// Sequence returns the first n natural numbers.
func Sequence(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

// Distinct returns the distinct texts, sorted.
func Distinct(texts []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(texts)))
}
