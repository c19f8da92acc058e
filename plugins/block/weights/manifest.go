package weights

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/plugins/block/layer"
)

// Manifest returns the manifest of a Brain of that shape, without its model.
func Manifest(s layer.Shape, params string) *abi.Manifest {
	return &abi.Manifest{
		Name: "block", Version: "1.0.0", Params: params,
		Request: []abi.Field{{Name: "seed", Type: abi.FieldNumber}},
		Inputs: []abi.Input{{
			Name: "x", Packing: abi.PackSlots, Length: s.Length(), Bound: 1, Calibration: "examples",
		}},
		Outputs: []abi.Output{{Name: "z", Length: s.Length(), Bound: 8}},
		Answer:  abi.Answer{Labels: []string{"computed"}},
		// No precision can be proven; see the README.
		CheckedBy: abi.CheckRerun,
		// Values of z are about 1 on average: none may change by more than a sixteenth.
		LossBits:    7,
		IntendedUse: "Measures what a transformer block costs under encryption.",
		LimitsOfUse: "The weights are random: no answer means anything.",
	}
}
