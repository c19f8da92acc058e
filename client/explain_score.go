package client

import (
	"context"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/reasons"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// chooseScore finds the answer to the request, and the score that stands for it.
func (x *explainer) chooseScore(ctx context.Context, request *hostcall.Request) error {
	b := x.brain
	answer, outputs, err := b.answerUnpadded(ctx, &x.encoded, request)
	if err != nil {
		return err
	}
	x.Target, x.Scale = answer.Label, reasons.Score
	declared, labels := b.manifest.OutputsFor(x.args), b.manifest.LabelsFor(x.args)
	first, at := outputs[declared[0].Name], slices.Index(labels, answer.Label)
	named := stated.NamedScores(declared, outputs, labels)
	switch {
	case b.numeric():
		x.Target, x.Scale = b.singleNumbers()[0], "number"
		x.score = func(s scores) float64 {
			a, err := b.sandbox.WithRequest(x.parsed).RunDecode(ctx, x.args, s)
			if v, ok := a.Get(x.Target); ok && err == nil {
				return v
			}
			return math.NaN()
		}
	case b.recipe() != nil:
		x.score = func(s scores) (v float64) {
			if v, x.Scale = reasons.LabelScore(b.recipe().Decode, s, x.Target); math.IsInf(v, 0) {
				return math.NaN()
			}
			return v
		}
	case len(declared) == 1 && len(first) == 1 && len(labels) == 2:
		gain := x.gain(ctx, declared[0].Name, float64(declared[0].Bound))
		x.score = func(s scores) float64 { return gain * s[declared[0].Name][0] }
	case len(declared) == 1 && len(first) == len(labels) && first[at] == slices.Max(first):
		x.score = func(s scores) float64 { return reasons.Centred(s[declared[0].Name])[at] }
	case named != nil && at >= 0 && named[at] == slices.Max(named):
		x.score = func(s scores) float64 {
			return reasons.Centred(stated.NamedScores(declared, s, labels))[at]
		}
	default:
		x.score = func(scores) float64 { return math.NaN() }
	}
	if x.Score = x.score(outputs); math.IsNaN(x.Score) {
		return b.unexplained("its label does not follow from a single score, or from one for each label")
	}
	return nil
}

// gain probes decode for the factor that turns the only output into the target's log-odds. If the
// confidence is not a sigmoid of the output, it returns just a sign, or NaN if there is none.
func (x *explainer) gain(ctx context.Context, output string, bound float64) float64 {
	probe := func(v float64) (sign, logOdds float64) {
		a, err := x.brain.sandbox.WithRequest(x.parsed).RunDecode(ctx, x.args, scores{output: {v}})
		if err != nil {
			return math.NaN(), math.NaN()
		}
		sign = float64(2*count(a.Label == x.Target) - 1)
		p, _ := a.Confidence()
		return sign, sign * math.Log(p/(1-p))
	}
	step := bound / 256
	_, near := probe(step)
	if _, far := probe(-2 * step); math.Abs(far/near+2) < 1e-6 {
		x.Scale = reasons.LogOdds
		return near / step
	}
	high, _ := probe(bound)
	if low, _ := probe(-bound); low != -high {
		return math.NaN()
	}
	return high
}
