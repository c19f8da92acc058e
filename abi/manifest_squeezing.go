package abi

import "fmt"

// lossBitsMax bounds [Manifest.LossBits]: losses are measured with 32 fractional bits, and a
// finer one would be a matter of rounding.
const lossBitsMax = 16

// examplesMax bounds the examples that a Program is calibrated on.
const examplesMax = 64

// rotationsMax is the number of rotations of the largest ring.
const rotationsMax = 1 << 15

// checkSqueezing checks what the author lets the compiler do: either there is an allowance, and
// every input has as many examples, or none of both.
func (m *Manifest) checkSqueezing() error {
	if m.LossBits < 0 || m.LossBits > lossBitsMax {
		return manifestError("loss_bits", "is %d, outside 0 to %d", m.LossBits, lossBitsMax)
	}
	if m.RotationKeysMax < 0 || m.RotationKeysMax > rotationsMax {
		return manifestError("rotation_keys_max", "is %d, outside 0 to %d", m.RotationKeysMax,
			rotationsMax)
	}
	examples := 0
	for i, in := range m.Inputs {
		at := fmt.Sprintf("inputs[%d].calibration", i)
		if m.LossBits == 0 {
			if in.Calibration != "" {
				return manifestError(at, "requires loss_bits, the loss that is measured on the examples")
			}
			continue
		}
		t, ok := m.Tensor(in.Calibration)
		if !ok {
			return manifestError(at, "%.80q is not a tensor of the model; loss_bits requires examples for "+
				"every input", in.Calibration)
		}
		if len(t.Shape) != 2 || t.Shape[1] != in.Length || t.Shape[0] > examplesMax {
			return manifestError(at, "%q has shape %v, not 1 to %d rows of length %d", in.Calibration,
				t.Shape, examplesMax, in.Length)
		}
		if examples != 0 && t.Shape[0] != examples {
			return manifestError(at, "%q has %d examples, other inputs have %d", in.Calibration,
				t.Shape[0], examples)
		}
		examples = t.Shape[0]
	}
	return nil
}
