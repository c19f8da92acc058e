package reasons

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

// The scales of a label's score.
const (
	LogOdds = "log-odds"
	Score   = "score"
)

// LabelScore returns the score of a label by the decode section of a recipe, and its scale. It
// leaves out a final conversion to probabilities, so that a linear model's score stays linear. The
// recipe's guest must have decoded outputs of the same lengths.
func LabelScore(lines []recipe.Line, outputs map[string][]float64, label string) (float64, string) {
	var s, logits []float64
	scale := Score
	for _, line := range lines {
		switch l := line.(type) {
		case *recipe.Scores:
			for _, v := range outputs[l.Output] {
				s = append(s, v*l.Gain)
			}
		case *recipe.Over:
			for i, v := 0, outputs[l.Output]; i < len(s) && len(v) == 1; i++ {
				if s[i] /= math.Sqrt(v[0] * l.Gain); v[0]*l.Gain < l.Least {
					s[i] = 0
				}
			}
		case *recipe.Labels:
			if logits == nil {
				logits, scale = s, Score
			}
			if i := slices.Index(l.Labels, label); i >= 0 && i < len(logits) {
				return logits[i], scale
			}
		case *recipe.Numbers, *recipe.Confidence, *recipe.Ties:
		case *recipe.Form:
			if l.Form != recipe.Shares {
				logits, scale = logitsOf(l.Form, s)
			}
			s = follow.Transform(line, s)
		default:
			s, logits = follow.Transform(line, s), nil
		}
	}
	return math.NaN(), scale
}

// logitsOf returns the score of each class, or nil if the form does not compute probabilities.
func logitsOf(form string, s []float64) (logits []float64, scale string) {
	switch form {
	case recipe.Sigmoid:
		return []float64{-s[0], s[0]}, LogOdds
	case recipe.Sigmoids:
		return slices.Clone(s), LogOdds
	case recipe.Softmax, recipe.LogSoftmax:
		if len(s) == 2 {
			return Centred(s), LogOdds
		}
		return Centred(s), Score
	}
	return nil, Score
}

// Centred removes the part that the scores of all classes share. Of two classes, each gets its lead
// over the other.
func Centred(s []float64) []float64 {
	if len(s) == 2 {
		return []float64{s[0] - s[1], s[1] - s[0]}
	}
	centred, mean := slices.Clone(s), 0.0
	for _, v := range s {
		mean += v / float64(len(s))
	}
	for i := range centred {
		centred[i] -= mean
	}
	return centred
}
