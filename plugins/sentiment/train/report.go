package main

import (
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// report is report.json: what a run of this program has made and what it is worth.
type report struct {
	Brain      string     `json:"brain"`
	Dictionary abi.Digest `json:"dictionary"`
	Model      abi.Digest `json:"model"`
	Terms      int        `json:"terms"`
	Length     int        `json:"length"`
	// Frac is the number of fractional bits of the 16-bit weights.
	Frac int `json:"frac"`
	// Slope is the factor that calibrated the weights.
	Slope           float64     `json:"slope"`
	CrossValidation learn.Score `json:"cross_validation"`
	DevFloat        learn.Score `json:"dev_float"`
	Dev             learn.Score `json:"dev"`
	// Agreement is the share of dev sentences that the rounded model labels as the one in
	// floating point does.
	Agreement float64 `json:"dev_agreement_with_float"`
	// LargestScore is the largest absolute score of a training or dev sentence.
	LargestScore float64 `json:"largest_score"`
	// ScoreBound is what no score can exceed: the bias and the length of the weights, since
	// the terms' vector has length one.
	ScoreBound float64 `json:"score_bound"`
}

// fill rounds the model and measures it.
func (r *report) fill(
	v variant, m *wordmodel.Model, examples, dev []example,
) (*learn.Blob, error) {
	r.Terms, r.Length = len(m.Terms), v.settings.Length
	fixed, blob, err := m.Round(r.Length)
	if err != nil {
		return nil, err
	}
	r.Frac = blob.Tensors[0].Frac
	r.Model, r.Dictionary = abi.SumDigest(blob.Bytes), abi.SumDigest([]byte(m.Dictionary()))
	float, err := score(m, dev)
	if err != nil {
		return nil, err
	}
	quantised, err := score(fixed, dev)
	if err != nil {
		return nil, err
	}
	seen, err := score(fixed, examples)
	if err != nil {
		return nil, err
	}
	same := 0
	for i := range float {
		if (float[i] > 0) == (quantised[i] > 0) {
			same++
		}
	}
	r.DevFloat, r.Dev = learn.Judge(float, labels(dev)), learn.Judge(quantised, labels(dev))
	r.Agreement = learn.Round6(float64(same) / float64(len(dev)))
	for _, s := range append(seen, quantised...) {
		r.LargestScore = max(r.LargestScore, learn.Round6(math.Abs(s)))
	}
	r.ScoreBound = learn.Round6(fixed.Bound())
	return blob, nil
}

// table returns the scores as Markdown.
func (r *report) table() string {
	var b strings.Builder
	line := func(name, format string, values ...any) {
		fmt.Fprintf(&b, "| %s | %s |\n", name, fmt.Sprintf(format, values...))
	}
	line("figure", "value")
	line("---", "---")
	line("terms in the dictionary", "%d", r.Terms)
	line("encrypted vector", "%d numbers, %d ciphertexts", r.Length, r.Length/coefficients)
	line("weights", "16 bit, %d of them fractional", r.Frac)
	line("SST-2 train, five folds of whole sentences", "%.2f %% of %d, log loss %.3f",
		100*r.CrossValidation.Accuracy, r.CrossValidation.Rows, r.CrossValidation.LogLoss)
	line("SST-2 dev", "%.2f %% of %d, log loss %.3f", 100*r.Dev.Accuracy, r.Dev.Rows, r.Dev.LogLoss)
	line("SST-2 dev, weights not rounded", "%.2f %%", 100*r.DevFloat.Accuracy)
	line("same label, rounded or not", "%.2f %%", 100*r.Agreement)
	line("largest score seen, possible", "%.1f, %.1f", r.LargestScore, r.ScoreBound)
	return b.String()
}

// manifest returns the manifest's source, without the model's tensors.
func manifest(v variant, r *report) *abi.Manifest {
	return &abi.Manifest{
		Name: v.name, Version: "1.1.1", Params: "ckks-13",
		Request: []abi.Field{
			{Name: "text", Type: abi.FieldText, MaxBytes: features.TextBytesMax},
		},
		Inputs: []abi.Input{
			{Name: "x", Packing: abi.PackCoeffs, Length: r.Length, Bound: 1, ScaleBits: 20},
		},
		Outputs: []abi.Output{
			{Name: "score", Length: 1, Bound: wordmodel.OutputBound(r.ScoreBound)},
		},
		Answer:        abi.Answer{Labels: []string{"negative", "positive"}},
		ToleranceBits: 10,
		IntendedUse:   v.intended,
		LimitsOfUse:   v.limits,
	}
}
