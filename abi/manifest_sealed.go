package abi

import "slices"

// Sealed marks a model that only the members of a seal receive. Clients get the module alone, and
// answers that are rounded.
type Sealed struct {
	// AnswerBits is the precision to which members round each number of an answer, from
	// [AnswerBitsMin] to [AnswerBitsMax].
	AnswerBits int `json:"answer_bits"`
	// DecodedInput names an input that decode reads as it reads an output. The client keeps it from
	// encode, so that the members need not return it.
	DecodedInput string `json:"decoded_input,omitempty"`
}

const (
	// AnswerBitsMin is the lowest [Sealed.AnswerBits].
	AnswerBitsMin = 8
	// AnswerBitsMax is the highest [Sealed.AnswerBits].
	AnswerBitsMax = 16
	// SealedRandomBytes is the number of random bytes that follow the tensors of a sealed model. They
	// keep anyone from testing a guess of the weights against the model's digest.
	SealedRandomBytes = 32
)

// ParamsForest is the parameter set of a Brain that calls the host function "forest". Such a Brain
// must be sealed.
const ParamsForest = "ckks-14s30"

// IsSealed reports whether the Brain's model is secret.
func (m *Manifest) IsSealed() bool { return m.Model != nil && m.Model.Sealed != nil }

// million is the [Output.ErrorPPM] of an error as large as the bound.
const million = 1_000_000

// StatesErrors reports whether an output has an [Output.ErrorPPM].
func (m *Manifest) StatesErrors() bool {
	return slices.ContainsFunc(m.Outputs, func(o Output) bool { return o.ErrorPPM != 0 })
}

// TensorsEnd returns the offset of the first byte after all tensors.
func (m *Model) TensorsEnd() (end int64) {
	for _, t := range m.Tensors {
		end = max(end, t.end())
	}
	return end
}

// checkSealed checks the field "model.sealed" and the fields that it rules out.
func (m *Manifest) checkSealed() error {
	if !m.IsSealed() && m.Params == ParamsForest {
		return manifestError("params", "is %s, which serves only sealed trees; set model.sealed, or name "+
			"ckks-14", ParamsForest)
	}
	if !m.IsSealed() {
		return nil
	}
	switch bits := m.Model.Sealed.AnswerBits; {
	case bits < AnswerBitsMin || bits > AnswerBitsMax:
		return manifestError("model.sealed.answer_bits", "is %d, outside %d to %d", bits, AnswerBitsMin,
			AnswerBitsMax)
	case m.IsLanguage():
		return manifestError("model.sealed", "is not allowed for a language Brain, whose clients need "+
			"the weights")
	case slices.ContainsFunc(m.Request, func(f Field) bool { return f.Public }):
		return manifestError("model.sealed", "is not allowed with public fields, because a sealed "+
			"Brain has a single Plan")
	case m.LossBits != 0:
		return manifestError("loss_bits", "must be 0 for a sealed model, because clients need the "+
			"weights to check the loss")
	}
	return m.checkDecodedInput()
}

func (m *Manifest) checkDecodedInput() error {
	const at = "model.sealed.decoded_input"

	name := m.Model.Sealed.DecodedInput
	_, known := m.DecodedInput()
	switch {
	case name == "":
	case !known:
		return manifestError(at, "%.80q is not an input", name)
	case slices.ContainsFunc(m.Outputs, func(o Output) bool { return o.Name == name }):
		return manifestError(at, "%.80q is also an output; rename one of them", name)
	case m.Params == ParamsForest:
		return manifestError(at, "is not allowed for exact trees")
	}
	return nil
}

// DecodedInput returns the input that [Sealed.DecodedInput] names, or false if there is none.
func (m *Manifest) DecodedInput() (Input, bool) {
	for _, in := range m.Inputs {
		if m.IsSealed() && in.Name == m.Model.Sealed.DecodedInput {
			return in, true
		}
	}
	return Input{}, false
}

// AddDecodedInput completes the results for decode with the vector of [Manifest.DecodedInput], if
// there is one. inputs are those that encode has made for the same request.
func (m *Manifest) AddDecodedInput(results, inputs map[string][]float64) {
	if in, ok := m.DecodedInput(); ok && results != nil {
		results[in.Name] = inputs[in.Name]
	}
}
