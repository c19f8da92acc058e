package client

import (
	"math"
	"math/rand/v2"
	"testing"
)

// A node may put any value within the proven bound into a score, and the caller chooses the plain
// result. Together they must get at most one of three values, counting both zeros.
func TestRoundingLeavesThreeValues(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for trial := range 2000 {
		bound := math.Ldexp(1+random.Float64(), -random.IntN(20))
		plain := bound * random.NormFloat64() * math.Ldexp(1, trial%12)

		noisy := make([]float64, 200)
		for i := range noisy {
			noisy[i] = plain + bound*(2*random.Float64()-1)
		}
		stated := roundScores([]scores{{"y": noisy}}, map[string]float64{"y": bound})["y"]

		seen := make(map[uint64]bool)
		for _, rounded := range noisy {
			seen[math.Float64bits(rounded)] = true
			if math.Abs(rounded-plain) > stated {
				t.Fatalf("%v is not within %v of %v", rounded, stated, plain)
			}
		}
		if len(seen) > 3 {
			t.Fatalf("%v ± %v has %d values", plain, bound, len(seen))
		}
	}
}
