package network

import (
	"math"
	"testing"
)

func TestBentSeriesBoundsItsError(t *testing.T) {
	t.Parallel()
	const left, right, points = -0.1, 1.0, 2000
	for degree := 14; degree <= projectedDegreeMax; degree += 16 {
		c, off := bentSeries(left, right, degree)
		seen := point(0)
		for i := -points; i <= points; i++ {
			x := math.Pow(float64(i)/points, 3)
			seen = seen.with(point(series(c, x) - max(-left*x, right*x)))
		}
		if seen.low < off.low || seen.low > off.low/2 || math.Abs(seen.high-off.high) > 1e-12 {
			t.Errorf("degree %d: the error spans %v, and its bound %v", degree, seen, off)
		}
	}
}
