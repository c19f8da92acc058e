package stated

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

// All trees of a random forest can vote alike, so that their roundings add up.
func TestGarbledCoversRoundedLeaves(t *testing.T) {
	const gain = 0.5625
	m := &abi.Manifest{Outputs: []abi.Output{{Name: "score", Bound: 1}}}
	shape := &forest.Shape{Columns: []forest.Column{{Bits: 8}}, Noise: 10_000}

	for trees := 100; trees <= 2000; trees += 100 {
		sizes := garble.Sizes{Wires: trees, Nodes: trees, Steps: trees}
		f, err := garble.NewFace(abi.Digest{}, shape, 1, 16, sizes)
		if err != nil {
			t.Fatal(err)
		}

		vote := float64(0.5 / float32(trees))
		leaf := math.Round(math.Ldexp(vote/gain, forest.Frac))
		worst := f.ErrorBound() + math.Abs(math.Ldexp(leaf*float64(trees), -forest.Frac)-0.5/gain)
		if got := Garbled(m, about.Analysis{}, f, shape)["score"]; got < worst {
			t.Errorf("%d trees: the stated error is %g, but a score can be off by %g", trees, got, worst)
		}
	}
}
