package benchfile

import (
	"fmt"
	"time"
)

// Import is what a trained model costs as a Brain.
type Import struct {
	Model string `json:"model"`
	// Kind says in a few words what the model is; empty if it was refused, and Refused says why.
	Kind    string `json:"kind,omitempty"`
	Refused string `json:"refused,omitempty"`
	// ImportS are the seconds of processor time that it took to make the Brain.
	ImportS float64 `json:"import_s"`
	// Same is the share of Answers that stay the same.
	Same    float64 `json:"same"`
	Answers int     `json:"answers"`
	// KeyBytes are sent once, SentBytes and ReceivedBytes with each question.
	Params        string `json:"params"`
	KeyBytes      int64  `json:"key_bytes"`
	SentBytes     int64  `json:"sent_bytes"`
	ReceivedBytes int64  `json:"received_bytes"`
	// RunMS is what a question takes one core of a node, measured; ProofEstimateMS what its proof
	// does, estimated from the Plan, and 0 if there can be none.
	RunMS           float64 `json:"run_ms"`
	ProofEstimateMS float64 `json:"proof_estimate_ms"`
	// Layers are those of a network with several.
	Layers []Layer `json:"layers,omitempty"`
	// PublishedLeastMS and PublishedMostMS are what others published for models of this kind; 0 for
	// nothing. README.md of docs/benchmarks has the sources.
	PublishedLeastMS float64 `json:"published_least_ms,omitempty"`
	PublishedMostMS  float64 `json:"published_most_ms,omitempty"`
}

// String is the model with what became of it.
func (i Import) String() string {
	if i.Refused != "" {
		return i.Model + ": refused"
	}
	return fmt.Sprintf("%s: imported in %.3g s, a question %s", i.Model, i.ImportS, elapsed(i.RunMS))
}

func (i Import) name() string { return i.Model }

func (i Import) cells() []string {
	if i.Refused != "" {
		return []string{i.Model, "refused", i.Refused}
	}
	proof, published := "no proof", ""
	if i.ProofEstimateMS > 0 {
		proof = "proof about " + elapsed(i.ProofEstimateMS)
	}
	if i.PublishedMostMS > 0 {
		published = fmt.Sprintf("Concrete ML, 128 cores: %s to %s", elapsed(i.PublishedLeastMS),
			elapsed(i.PublishedMostMS))
	}
	return []string{
		i.Model, i.Kind, fmt.Sprintf("%.1f %% of %d answers stay", 100*i.Same, i.Answers),
		fmt.Sprintf("imported in %.3g s", i.ImportS), i.Params, "keys " + kilobytes(i.KeyBytes),
		"question sends " + kilobytes(i.SentBytes) + ", receives " + kilobytes(i.ReceivedBytes),
		"one core " + elapsed(i.RunMS), proof, published,
		layers(i.Layers),
	}
}

func (i Import) rounded() Import {
	for _, v := range []*float64{&i.ImportS, &i.Same, &i.RunMS, &i.ProofEstimateMS} {
		*v = rounded(*v)
	}
	i.Layers = roundedLayers(i.Layers)
	return i
}

// elapsed shows milliseconds with three digits.
func elapsed(ms float64) string {
	if ms >= 1000 {
		return fmt.Sprintf("%.3g s", ms/1000)
	}
	return fmt.Sprintf("%.3g ms", ms)
}

// NewImports begins the table of the area that imports trained models.
func NewImports(area string, now time.Time) *Table[Import] { return begin[Import](area, now) }
