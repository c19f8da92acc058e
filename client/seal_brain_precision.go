package client

import (
	"context"
	"math"

	"github.com/cerberus-host/cerberus/abi"
)

// rounded finds how far the rounding of a sealed Brain's scores can have moved the answer. It
// decodes the scores again with each moved to an end of its bound. Like [share.bound], that covers
// all other errors if decode is monotone in each score.
func (s *share) rounded(
	ctx context.Context, enc *encoded, bounds map[string]float64, values scores, answer Answer,
) *Precision {
	p := &Precision{Numbers: make(map[string]float64, len(answer.Numbers))}
	for _, bound := range bounds {
		p.Scores = max(p.Scores, bound)
	}
	outputs, open := s.brain.manifest.Outputs, false
	for _, up := range roundingCorners(outputs) {
		other, err := s.decode(ctx, enc, moved(outputs, values, bounds, up), nil)
		if err != nil {
			p.Numbers, open = nil, true
			break
		}
		open = open || other.Label != answer.Label
		for _, n := range answer.Numbers {
			if v, ok := other.Get(n.Name); ok && !math.IsInf(v-n.Value, 0) {
				p.Numbers[n.Name] = max(p.Numbers[n.Name], math.Abs(v-n.Value))
			}
		}
	}
	switch {
	case answer.Label == "":
	case open:
		p.Label = LabelOpen
	default:
		p.Label = LabelSettled
	}
	return p
}

// roundingCorners returns all corners if there are few scores. Otherwise it returns those at which
// one score moves against all others, where the share of its label has its extremes.
func roundingCorners(outputs []abi.Output) (list []corner) {
	n := countScores(outputs)
	if n <= cornersScoresMax {
		list, _ = corners(outputs, nil, nil, "")
		return list
	}
	for k := range n {
		list = append(list, func(i int) bool { return i == k }, func(i int) bool { return i != k })
	}
	return list
}
