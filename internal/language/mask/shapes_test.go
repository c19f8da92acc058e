package mask

import (
	"fmt"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestRealShapes takes the largest matrices of SmolLM2-135M and GPT-2, with rows at their bound.
func TestRealShapes(tb *testing.T) {
	slowtest.Only(tb)
	for _, s := range []Shape{{960, 576}, {3072, 576}, {576, 1536}, {49152, 576}, {50257, 768}} {
		tb.Run(fmt.Sprint(s), func(tb *testing.T) {
			p := newPair(s, longRows(s, seeded(23)))
			p.expectExact(tb, p.alongRows(3))
			deviation, worst := p.noise(1)
			tb.Logf("noise: deviation %.4f, worst %.3f", deviation, worst)
			if deviation > 1.03/18 {
				tb.Errorf("half a unit is only %.1f deviations", 0.5/deviation)
			}
		})
	}
}
