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
	// LostPoints is the accuracy or R2 that the Brain loses on the HeldOut rows, in percentage points.
	// Refused rows count as wrong.
	LostPoints float64 `json:"lost_points,omitempty"`
	HeldOut    int     `json:"held_out,omitempty"`
	// ProvenBits is the proven precision of the scores, and 0 if the Brain is checked by a rerun.
	ProvenBits int `json:"proven_bits,omitempty"`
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
	// nothing. docs/benchmarks/public.md has the sources.
	PublishedLeastMS float64 `json:"published_least_ms,omitempty"`
	PublishedMostMS  float64 `json:"published_most_ms,omitempty"`
	// Suite is set for a network with the shape of the suite's.
	Suite *Suite `json:"suite,omitempty"`
}

// Suite compares a network with the MNIST workload of HomomorphicEncryption.org's benchmark suite.
type Suite struct {
	// One run answers Packed pictures, with keys of PackedKeyBytes. ThousandMS is the wall-clock
	// time of the runs for 1,000 pictures on Cores cores.
	Packed         int     `json:"packed"`
	PackedKeyBytes int64   `json:"packed_key_bytes"`
	ThousandMS     float64 `json:"thousand_ms"`
	Cores          int     `json:"cores"`
	// These are the figures that the suite publishes for its reference, on its own machine.
	ReferenceKeyBytes   int64   `json:"reference_key_bytes"`
	ReferenceOneMS      float64 `json:"reference_one_ms"`
	ReferenceThousandMS float64 `json:"reference_thousand_ms"`
}

// suite describes the row beside the suite's reference.
func (i Import) suite() string {
	s := i.Suite
	return fmt.Sprintf("MNIST suite, with its published reference on its own machine in brackets: "+
		"keys %.3g MB (%.3g GB), one picture %s (%s), 1,000 pictures %s on %d cores (%.2g hours); "+
		"%.2g points of accuracy lost on %d rows", float64(i.KeyBytes)/1e6,
		float64(s.ReferenceKeyBytes)/1e9, elapsed(i.RunMS), elapsed(s.ReferenceOneMS),
		elapsed(s.ThousandMS), s.Cores, s.ReferenceThousandMS/3.6e6, i.LostPoints, i.HeldOut)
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
	if i.Suite != nil {
		published = i.suite()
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
	for _, v := range []*float64{&i.ImportS, &i.Same, &i.LostPoints, &i.RunMS, &i.ProofEstimateMS} {
		*v = rounded(*v)
	}
	if i.Suite != nil {
		suite := *i.Suite
		suite.ThousandMS, i.Suite = rounded(suite.ThousandMS), &suite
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

func kilobytes(n int64) string { return fmt.Sprintf("%d KB", (n+500)/1000) }
