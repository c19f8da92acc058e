package convert

import (
	"os"
	"slices"

	"github.com/cerberus-host/cerberus/internal/language/spec"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

// BERT is a BERT sequence classifier with its unquantised weights.
type BERT struct {
	spec.Spec

	Tokeniser *vocabulary.Vocabulary
	// Tensors has the weights under the names of package spec, in row-major order.
	Tensors map[string][]float64
	// Warnings describe the parts of the weights' files that belong to no tensor.
	Warnings []string
}

// ReadBERT reads the BertForSequenceClassification in dir, with the checks of [Import]. It calls
// accept before it reads any weights; accept must bound the model's size.
func ReadBERT(dir string, accept func(*spec.Spec) error) (*BERT, error) {
	const class = "BertForSequenceClassification"
	fsys := os.DirFS(dir)
	if c := readSettings(fsys, ConfigFile); c.members != nil &&
		!slices.Equal(get[[]string](c, "architectures", nil), []string{class}) {
		c.refusef("architectures", "expected %s, a BERT with a trained classifier", class)
		return nil, c.err()
	}
	m, err := readModel(fsys)
	if err != nil {
		return nil, err
	}
	if err := accept(&m.Spec); err != nil {
		return nil, err
	}
	set, err := openWeights(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = set.Close() }()
	tensors, err := m.tensors(set)
	if err != nil {
		return nil, err
	}
	b := &BERT{Spec: m.Spec, Tensors: make(map[string][]float64), Warnings: set.Warnings()}
	for _, t := range tensors {
		var stacked []float64
		for _, name := range t.From {
			values, err := set.Read(name)
			if err != nil {
				return nil, refusef("%w", err)
			}
			stacked = slices.Grow(stacked, len(values))
			for _, v := range values {
				stacked = append(stacked, float64(v))
			}
		}
		b.Tensors[t.Name] = stacked
	}
	if b.Tokeniser, err = m.readVocabulary(fsys); err != nil {
		return nil, err
	}
	return b, nil
}
