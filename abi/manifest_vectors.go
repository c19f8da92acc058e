package abi

import (
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/level"
)

// checkAnswerLengths checks the vectors of an answer.
func (m *Manifest) checkAnswerLengths() error {
	const at = "answer.lengths"
	lengths := m.Answer.Lengths

	// The quotes and certificates of a forest record single numbers.
	if len(lengths) > 0 && m.Params == ParamsForest {
		return manifestError(at, "is not allowed with the parameter set %s", m.Params)
	}

	total := 0
	for _, name := range slices.Sorted(maps.Keys(lengths)) {
		length := lengths[name]
		likeElement := func(other string) bool { return strings.HasPrefix(other, name+"[") }

		switch {
		case !slices.Contains(m.Answer.Numbers, name):
			return manifestError(at, "%.80q is not in answer.numbers", name)
		case length < 2 || length > AnswerElementsMax:
			return manifestError(at, "gives %q %d elements, outside 2 to %d", name, length,
				AnswerElementsMax)
		case slices.ContainsFunc(m.Answer.Numbers, likeElement):
			return manifestError("answer.numbers", "has a name that begins with %q, like an element of "+
				"that vector; rename it", name+"[")
		}
		total += length
	}

	if total > AnswerElementsMax {
		return manifestError(at, "has %d elements in all, more than %d", total, AnswerElementsMax)
	}
	return nil
}

// vectorsLevel returns the level that the arrays of the request and of the answer need.
func (m *Manifest) vectorsLevel() int {
	need := 0
	if slices.ContainsFunc(m.Request, func(f Field) bool { return f.Length > FieldKeysMax }) {
		need = level.LongArrays
	}
	if len(m.Answer.Lengths) > 0 {
		need = max(need, level.VectorAnswers)
	}
	return need
}
