package abi

import "slices"

// Sealed marks a model that only the members of a seal receive. Clients get the module alone, and
// answers that are rounded.
type Sealed struct {
	// AnswerBits is the precision to which members round each number of an answer, from
	// [AnswerBitsMin] to [AnswerBitsMax].
	AnswerBits int `json:"answer_bits"`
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
	return nil
}
