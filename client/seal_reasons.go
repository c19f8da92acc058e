package client

import (
	"cmp"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi/about"
)

// MainReasonsMax is the most names in [Explanation.Main].
const MainReasonsMax = 4

// ReasonGroups returns the groups of inputs among which a sealed Brain divides each score, or nil.
// If there are any, each answer has [Result.Reasons].
func (b *Brain) ReasonGroups() []string {
	if !b.Sealed() || b.texts == nil || !b.texts.Reasons.Valid(b.manifest) {
		return nil
	}
	return slices.Clone(b.texts.Reasons.Groups)
}

// ReasonGroups is [Brain.ReasonGroups].
func (d *Description) ReasonGroups() []string { return d.brain.ReasonGroups() }

// reasonsOf returns the explanation in a row's decrypted outputs, which have the given errors.
func reasonsOf(r *about.Reasons, values scores, bounds map[string]float64) *Explanation {
	e, sign := &Explanation{Target: r.Target, Scale: r.Scale, Grouped: true}, float64(1-2*count(r.Low))
	for i, name := range r.Groups {
		output := about.ReasonOutput(i)
		effect := sign * r.Gain * values[output][0]
		stated := r.Gain*bounds[output] + r.FitError
		e.Reasons = append(e.Reasons, Reason{Input: name, Effect: effect, Error: stated})
		e.Score += effect
	}
	slices.SortStableFunc(e.Reasons, func(a, b Reason) int {
		return cmp.Compare(math.Abs(b.Effect), math.Abs(a.Effect))
	})
	if r.Ordered {
		breakTies(e.Reasons, r.Groups)
	}
	for _, reason := range e.Reasons {
		if sign*reason.Effect > reason.Error && len(e.Main) < MainReasonsMax {
			e.Main = append(e.Main, reason.Input)
		}
	}
	return e
}

// breakTies puts sorted reasons whose effects differ by no more than their error into the order of
// the groups. Equal points are common in a scorecard, and noise must not rank them.
func breakTies(reasons []Reason, groups []string) {
	for len(reasons) > 0 {
		first := reasons[0]
		tied := 1
		for tied < len(reasons) && math.Abs(first.Effect)-math.Abs(reasons[tied].Effect) <= first.Error {
			tied++
		}

		slices.SortFunc(reasons[:tied], func(a, b Reason) int {
			return slices.Index(groups, a.Input) - slices.Index(groups, b.Input)
		})
		reasons = reasons[tied:]
	}
}
