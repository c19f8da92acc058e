package oneround

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/bert"
)

// Comparison describes the answers of the Brain's clear twin beside the model's.
type Comparison struct {
	Texts int `json:"texts"`
	// Refused counts the texts that left a range, and Changed the others that got another label.
	Refused int `json:"refused"`
	Changed int `json:"changed"`
	// Labelled counts the texts with an expected label. A refusal counts as a wrong answer.
	Labelled   int `json:"labelled"`
	ModelRight int `json:"model_right"`
	BrainRight int `json:"brain_right"`
	// Error95 bounds the error of the probabilities in 95 % of the answered texts.
	Error95       float64 `json:"probability_error_95"`
	ErrorMax      float64 `json:"probability_error_max"`
	LogitErrorMax float64 `json:"logit_error_max"`
}

func compare(
	ctx context.Context, m *Model, d *draft, texts []example, progress func(string),
) (Comparison, error) {
	c := Comparison{Texts: len(texts)}
	var distances []float64
	for i, e := range texts {
		if err := ctx.Err(); err != nil {
			return c, err
		}
		progress(fmt.Sprintf("compare with the model: text %d of %d", i+1, len(texts)))
		want := m.logits(e.ids)
		c.Labelled += count(e.label >= 0)
		c.ModelRight += count(argMax(want) == e.label)
		got, err := d.logits(e.text)
		if errors.Is(err, fhe.ErrRange) {
			c.Refused++
			continue
		}
		if err != nil {
			return c, refusef("the text %.40q: %w", e.text, err)
		}
		c.BrainRight += count(argMax(got) == e.label)
		c.Changed += count(argMax(got) != argMax(want))
		c.LogitErrorMax = max(c.LogitErrorMax, distance(got, want))
		distances = append(distances, distance(bert.Softmax(got, 1), bert.Softmax(want, 1)))
	}
	if slices.Sort(distances); len(distances) > 0 {
		c.Error95, c.ErrorMax = distances[len(distances)*95/100], slices.Max(distances)
	}
	return c, nil
}

// check refuses a Brain that is too far from its model.
func (c Comparison) check(o Options) error {
	answered, limit := c.Texts-c.Refused, cmp.Or(o.MaxError, 0.05)
	switch {
	case c.Refused*10 > c.Texts:
		return refusef("the Brain refuses %d of %d held-out texts, which leave the ranges of the others; "+
			"add more texts to --data", c.Refused, c.Texts)
	case float64(answered-c.Changed)/float64(answered) < o.Agree:
		return refusef("the Brain changes the label of %d of %d held-out texts, more than --agree %g "+
			"allows; lower it, or %s", c.Changed, answered, o.Agree, Alternative)
	case !(c.Error95 <= limit):
		return refusef("the Brain's probabilities are off by %.2g or more in 5 %% of the held-out texts, "+
			"above --max-error %g; raise it, or %s", c.Error95, limit, Alternative)
	}
	return nil
}

func argMax(v []float64) int { return slices.Index(v, slices.Max(v)) }

// distance returns the largest difference of two elements.
func distance(a, b []float64) float64 {
	largest := 0.0
	for i := range a {
		largest = max(largest, math.Abs(a[i]-b[i]))
	}
	return largest
}

func count(b bool) int {
	if b {
		return 1
	}
	return 0
}
