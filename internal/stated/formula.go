package stated

import (
	"github.com/cerberus-host/cerberus/abi"
)

// AgainstFormula reports whether a Brain's errors are stated against its exact formula, which is so
// for a public Brain with error_ppm and for any Brain with answer.errors.
func AgainstFormula(m *abi.Manifest) bool {
	return m.Answer.Errors != "" || m.StatesErrors() && !m.IsSealed()
}

// Own returns the Brain's own error in each output: the difference from the exact formula that its
// author declares.
func Own(outputs []abi.Output) map[string]float64 {
	own := make(map[string]float64, len(outputs))
	for _, o := range outputs {
		own[o.Name] = float64(o.ErrorPPM) / 1e6 * float64(o.Bound)
	}
	return own
}

// Whole returns the error of each output of a public Brain against its exact formula, given that of
// encryption.
func Whole(outputs []abi.Output, encryption map[string]float64) map[string]float64 {
	whole := Own(outputs)
	for name := range whole {
		whole[name] += encryption[name]
	}
	return whole
}
