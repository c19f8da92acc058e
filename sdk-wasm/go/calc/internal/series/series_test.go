package series

import (
	"math"
	"testing"
)

// Second differences of cos(k acos t) are the reference.
func TestCurvatureBoundsEachPolynomial(t *testing.T) {
	const step = 0x1p-12

	for k := 2; k <= 63; k++ {
		s := make(Series, k+1)
		s[k] = -1
		curvature := s.curvature()
		polynomial := func(x float64) float64 { return math.Cos(float64(k) * math.Acos(x)) }

		var closest float64
		for x := -1 + step; x < 1; x += step {
			second := (polynomial(x-step) - 2*polynomial(x) + polynomial(x+step)) / (step * step)
			share := math.Abs(second) / curvature.between(x-step, x+step)
			if !(share <= 1+1e-6) {
				t.Fatalf("degree %d bends %v times as much at %v as its bound", k, share, x)
			}
			if math.Abs(x) < 0.9 {
				closest = max(closest, share)
			}
		}

		if closest < 0.7 {
			t.Errorf("degree %d reaches only %v of its bound inside", k, closest)
		}
	}
}
