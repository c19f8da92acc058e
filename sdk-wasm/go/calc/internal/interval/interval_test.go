package interval

import (
	"math"
	"testing"
)

func TestLowerAndHigherAreMinAndMax(t *testing.T) {
	same := func(a, b float64) bool {
		return math.Float64bits(a) == math.Float64bits(b) || math.IsNaN(a) && math.IsNaN(b)
	}

	numbers := []float64{0, math.Copysign(0, -1), 1, -1, math.Inf(1), math.Inf(-1), math.NaN()}
	for _, a := range numbers {
		for _, b := range numbers {
			if !same(lower(a, b), min(a, b)) || !same(higher(a, b), max(a, b)) {
				t.Errorf("%v and %v give %v and %v", a, b, lower(a, b), higher(a, b))
			}
		}
	}
}
