package stated

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// A coarse bound is never rounded to, but only older compilers then default to a rerun.
func TestCoarseGrids(t *testing.T) {
	outputs := []abi.Output{{Name: "y", Bound: 8}}
	for _, backward := range []bool{false, true} {
		g := GridsOf(new(abi.Manifest), outputs, fhe.Noise{
			Outputs: []fhe.OutputNoise{{Name: "y", Proven: 0.5, HonestBits: 20}}, Backward: backward,
		})

		if g.PrefersRerun() == backward || g.Steps()["y"] != 0x1p-16 {
			t.Errorf("backward %t: %+v", backward, g)
		}
	}
}
