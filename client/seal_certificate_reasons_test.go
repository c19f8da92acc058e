package client

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
)

func TestAllowsReasons(t *testing.T) {
	r := &about.Reasons{Groups: strings.Fields("a b c d e"), Gain: 3}
	certified := make(scores)
	bounds := make(map[string]float64)
	for i, v := range []float64{0.9, 0.5, 0.49, 0.015, -0.7} {
		certified[about.ReasonOutput(i)] = []float64{v}
		bounds[about.ReasonOutput(i)] = 0.01
	}

	for claim, want := range map[string]bool{
		"a,b,c,d": true, "a,c,b,d": true, "a,b,c,": true, "a,c": true,
		"b,a,c,d": false, "a,b,,": false, "a,b,c,e": false, "a,b,c,postcode": false,
		"a,b,b,c": false, "a,,b,c": false, ",,,": false, "b": false,
	} {
		for _, r.Low = range []bool{false, true} {
			if got := allowsReasons(r, certified, bounds, strings.Split(claim, ",")); got != want {
				t.Errorf("%q, low %t: got %t, want %t", claim, r.Low, got, want)
			}
		}
	}
}

func TestHonestReasonsAreAllowed(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r := &about.Reasons{Groups: strings.Fields("a b c d e f g"), Gain: 0.7, FitError: 0.2}
	for round := range 2000 {
		certified, decrypted := make(scores), make(scores)
		bounds, stated := make(map[string]float64), make(map[string]float64)
		for i := range r.Groups {
			output := about.ReasonOutput(i)
			bounds[output] = random.Float64()
			stated[output] = bounds[output] * random.Float64()
			certified[output] = []float64{random.NormFloat64()}
			decrypted[output] = []float64{certified[output][0] + stated[output]*(2*random.Float64()-1)}
		}

		// Older clients ignore the error of the fit.
		known := *r
		known.FitError *= float64(round % 2)

		claimed := make([]string, MainReasonsMax)
		copy(claimed, reasonsOf(&known, decrypted, stated).Main)
		if !allowsReasons(r, certified, bounds, claimed) {
			t.Fatalf("%q is refused for %v ± %v", claimed, certified, bounds)
		}
	}
}

func TestHonestTiesAreAllowed(t *testing.T) {
	const bound = 0.3
	random := rand.New(rand.NewPCG(1, 2))
	r := &about.Reasons{Groups: strings.Fields("a b c d e f g"), Gain: 0.7, Ordered: true}

	for range 5000 {
		certified, decrypted, bounds := make(scores), make(scores), make(map[string]float64)
		for i := range r.Groups {
			output := about.ReasonOutput(i)
			bounds[output] = bound
			certified[output] = []float64{random.NormFloat64()}
			decrypted[output] = []float64{certified[output][0] + bound*(2*random.Float64()-1)}
		}

		claimed := make([]string, MainReasonsMax)
		copy(claimed, reasonsOf(r, decrypted, bounds).Main)
		if !allowsReasons(r, certified, bounds, claimed) {
			t.Fatalf("%q is refused for %v ± %v", claimed, certified, bound)
		}
	}
}
