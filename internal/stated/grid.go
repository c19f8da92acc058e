package stated

import (
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

const (
	// RoundingGrowth is the ratio of a rounded score's error to the step of its grid. A score may be
	// one step from the plain result, and rounding adds half of one.
	RoundingGrowth = 1.5

	// ProvenBitsMin is the least precision of a proven bound that clients round to, relative to the
	// bound of its output.
	ProvenBitsMin = 6

	// honestDeviations is the ratio of the bound for an honest node to the deviation of its noise.
	honestDeviations = 16
	// stepBitsMax keeps a step above the rounding errors of the plain result, which is a float64.
	stepBitsMax = 44
)

// Grids has the steps to which clients round each output of a public Plan.
type Grids struct {
	// Proven bounds the error of any node that passes the attestation.
	Proven map[string]float64 `json:"proven"`
	// Honest bounds that of an honest node. It rests on an estimate, so clients check it.
	Honest map[string]float64 `json:"honest"`
	// Coarse reports that the Brain has no proofs, or that their bound would leave too little of an
	// output.
	Coarse bool `json:"coarse"`
	// Backward reports that the Plan has proofs only because of the backward walk.
	Backward bool `json:"backward,omitempty"`
	// Copies is the number of places whose mean is rounded: see [Layout].
	Copies int `json:"copies"`
}

// GridsOf returns the grids of a Plan with the given outputs and [fhe.Compiled.Guarantee].
func GridsOf(m *abi.Manifest, outputs []abi.Output, noise fhe.Noise) *Grids {
	g := &Grids{
		Proven: make(map[string]float64), Honest: make(map[string]float64), Coarse: m.NeedsRerun(),
		Backward: noise.Backward, Copies: 1,
	}

	bounds := make(map[string]float64, len(outputs))
	for _, o := range outputs {
		bounds[o.Name] = float64(o.Bound)
	}

	for _, o := range noise.Outputs {
		bound := bounds[o.Name]
		finest := math.Ldexp(bound, -stepBitsMax)
		proven := min(max(o.Proven, finest), 2*bound)
		honest := min(max(math.Ldexp(honestDeviations, -o.HonestBits), finest), proven)

		g.Proven[o.Name], g.Honest[o.Name] = proven, honest
		g.Coarse = g.Coarse || proven > math.Ldexp(bound, -ProvenBitsMin)
	}
	return g
}

// Steps returns the grid for an answer that was not rerun.
func (g *Grids) Steps() map[string]float64 {
	if g.Coarse {
		return g.Honest
	}
	return g.Proven
}

// PrefersRerun reports whether a client's default check is a rerun even if the Brain has proofs. An
// author who relies on the backward walk has chosen them over a rerun, however coarse they are.
func (g *Grids) PrefersRerun() bool { return g.Coarse && !g.Backward }

// Round returns the multiple of a step that is nearest to a value.
func Round(value, step float64) float64 {
	// math.Round would reveal the sign of a small value, as that of its zero.
	return step * math.Floor(value/step+0.5)
}

// Rounded returns the largest error of each output after rounding to some steps.
func Rounded(steps map[string]float64) map[string]float64 {
	bounds := make(map[string]float64, len(steps))
	for name, step := range steps {
		bounds[name] = RoundingGrowth * step
	}
	return bounds
}
