package split

import (
	"math"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Threshold returns the probability of the second of two classes at which the label changes, if the
// model has chosen one. The bias is then that probability and its complement.
func (e Ending) Threshold() (t float64, ok bool) {
	if len(e.Bias) != 2 || e.Least || e.coupled {
		return 0, false
	}

	t = e.Bias[0]
	return t, t >= 0 && t <= 1 && math.Abs(t+e.Bias[1]-1) <= 0x1p-52
}

// ThresholdTies returns the difference of the two merits, which is twice a probability's distance
// from the threshold t, up to which that probability counts as equal to t.
//
// Models with few distinct probabilities often hit their threshold, and noise should not decide
// those rows. The width covers a small relative error, the rounding of a probability to 32 bits,
// and the given absolute error. Each shrinks with the distance of t from 0 and 1. Clients report a
// label that depends on this width as open.
func ThresholdTies(t, absolute float64) float64 {
	const relative, singleMax = 2e-5, 1e-3
	room := min(t, 1-t)
	single := math.Ldexp(t, -23)
	if room == 0 {
		return single + absolute
	}
	return float64(relative*room) + min(single, singleMax*room) + min(absolute, room)
}

// ThresholdLines returns the lines that choose one of two labels by the threshold t.
func (e Ending) ThresholdLines(t float64, labels []string) []recipe.Line {
	ties := &recipe.Ties{Within: ThresholdTies(t, 0)}
	if !e.lastWins {
		return []recipe.Line{&recipe.PlusNumbers{Numbers: e.Bias}, ties, &recipe.Labels{Labels: labels}}
	}

	// A recipe gives a tie to its first label, so the classes change places: p becomes 1 - p.
	return []recipe.Line{
		&recipe.Form{Form: recipe.Minus},
		&recipe.PlusNumbers{Numbers: []float64{1 + e.Bias[1], 1 + e.Bias[0]}},
		ties,
		&recipe.Labels{Labels: []string{labels[1], labels[0]}},
	}
}

// thresholdLabel returns the index of the label that [Ending.ThresholdLines] choose.
func (e Ending) thresholdLabel(t float64, numbers []float64) int {
	lead := e.Merit(numbers, 1) - e.Merit(numbers, 0)
	if math.Abs(lead) <= ThresholdTies(t, 0) {
		return num.Bit(e.lastWins)
	}
	return num.Bit(lead > 0)
}
