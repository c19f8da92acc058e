package planning

import (
	"fmt"
	"reflect"

	"github.com/cerberus-host/cerberus/abi"
)

// mergeVectors lists a vector once if all variants have the same, since a manifest has room for
// few.
func mergeVectors(m *abi.Manifest, variants int) error {
	m.Inputs = merge(m.Inputs, variants, func(input abi.Input) abi.Input {
		input.When = nil
		return input
	})
	m.Outputs = merge(m.Outputs, variants, func(output abi.Output) abi.Output {
		output.When = nil
		return output
	})

	if len(m.Inputs) > abi.InputsMax || len(m.Outputs) > abi.OutputsMax {
		return fmt.Errorf("the %d combinations of public values need %d inputs and %d outputs, and a "+
			"Brain may have %d of each; join values before Encrypt and Decrypt, or use b.Category in place "+
			"of b.Public", variants, len(m.Inputs), len(m.Outputs), abi.InputsMax)
	}
	return nil
}

// merge replaces the vectors that all variants share with one that has no condition.
func merge[T any](vectors []T, variants int, unconditional func(T) T) []T {
	var merged []T
	for i, vector := range vectors {
		var same []int
		for j, other := range vectors {
			if reflect.DeepEqual(unconditional(vector), unconditional(other)) {
				same = append(same, j)
			}
		}

		if len(same) < variants {
			merged = append(merged, vector)
		} else if same[0] == i {
			merged = append(merged, unconditional(vector))
		}
	}
	return merged
}
