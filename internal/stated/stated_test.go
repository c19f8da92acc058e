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
	m := &abi.Manifest{Outputs: []abi.Output{{Name: "score", Bound: 1}}}
	shape := &forest.Shape{Columns: []forest.Column{{Bits: 8}}, Noise: 10_000}

	for trees, gain := range map[int]float64{1: 0.5625, 10: 0.01, 100: 0.5625, 2000: 0.5625} {
		sizes := garble.Sizes{Wires: trees + 1, Nodes: trees, Steps: trees}
		f, err := garble.NewFace(abi.Digest{}, shape, 1, 16, sizes)
		if err != nil {
			t.Fatal(err)
		}

		vote := float64(1/float32(trees)) * (1 - 0x1p-22)
		leaf := math.Round(math.Ldexp(vote/gain, forest.Frac))
		worst := f.ErrorBound() + math.Abs(math.Ldexp(leaf*float64(trees), -forest.Frac)-1/gain)
		if got := Garbled(m, about.Analysis{}, f, shape)["score"]; got < worst {
			t.Errorf("%d trees: the stated error is %g, but a score can be off by %g", trees, got, worst)
		}
	}
}
