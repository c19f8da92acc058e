package importer

import (
	"math"
	"slices"
)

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

// variance returns the variance of values.
func variance(values []float64) float64 {
	mean, squares, n := 0.0, 0.0, float64(len(values))
	for _, v := range values {
		mean += v / n
	}
	for _, v := range values {
		squares += float64((v - mean) * (v - mean))
	}
	return squares / n
}

// width returns the number of elements of a shape.
func width(shape []int) int {
	n := 1
	for _, d := range shape {
		n *= d
	}
	return n
}

// sequence returns the first n natural numbers.
func sequence(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

// distinct returns the distinct texts, sorted.
func distinct(texts []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(texts)))
}
