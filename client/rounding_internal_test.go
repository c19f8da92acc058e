package client

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/internal/stated"
)

// A node may put any value within one step into a score, and the caller chooses the plain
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
		roundTo(noisy, bound)
		allowed := stated.RoundingGrowth * bound

		seen := make(map[uint64]bool)
		for _, rounded := range noisy {
			seen[math.Float64bits(rounded)] = true
			if math.Abs(rounded-plain) > allowed {
				t.Fatalf("%v is not within %v of %v", rounded, allowed, plain)
			}
		}
		if len(seen) > 3 {
			t.Fatalf("%v ± %v has %d values", plain, bound, len(seen))
		}
	}
}

func TestRerunWidensAnEstimateThatIsTooSmall(t *testing.T) {
	g := &stated.Grids{Honest: map[string]float64{"y": 1}, Proven: map[string]float64{"y": 100}}
	for _, c := range []struct {
		noise, step float64
		refused     bool
	}{{1, 1, false}, {-1.5, 16, false}, {17, 100, false}, {101, 100, true}, {math.NaN(), 100, true}} {
		q := &encoded{plain: scores{"y": {7}}}
		bounds := round(g, []*encoded{q}, []scores{{"y": {7 + c.noise}}}, true)

		if bounds["y"] != stated.RoundingGrowth*c.step || (q.refused != nil) != c.refused {
			t.Errorf("noise of %v has the bound %v and the error %v", c.noise, bounds, q.refused)
		}
	}
}
