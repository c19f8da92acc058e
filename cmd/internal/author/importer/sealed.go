package importer

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
)

// DefaultAnswerBits is the usual value of [Options.AnswerBits].
const DefaultAnswerBits = 12

// orPublic ends the advice for a model that cannot be sealed.
const orPublic = ", or omit --sealed if the model may be public"

// checkSealed refuses the options that would make a part of a sealed model public.
func (o Options) checkSealed() error {
	switch {
	case o.Grid != 0 && (!o.Sealed || o.Grid < 0 || o.Grid > stepsMax):
		return Problem{
			fmt.Sprintf("--grid needs --sealed and a number from 1 to %d", stepsMax), "omit --grid",
		}
	case !o.Sealed:
	case o.AnswerBits < abi.AnswerBitsMin || o.AnswerBits > abi.AnswerBitsMax:
		return Problem{
			fmt.Sprintf("--answer-bits is %d, outside %d to %d", o.AnswerBits, abi.AnswerBitsMin,
				abi.AnswerBitsMax), "omit --answer-bits",
		}
	case o.Edges == EdgesModel || o.Edges == EdgesWalk:
		return Problem{
			"--edges " + o.Edges + " puts the trees' thresholds into the module, which is public",
			"omit --edges" + orPublic,
		}
	}
	return nil
}

// checkSealable refuses a model whose last steps have trained parameters, unless those may be
// public.
func (v *view) checkSealable(publicLastSteps bool) error {
	if shown := v.ending.parameters(); shown != nil && !publicLastSteps {
		return Problem{
			"clients would compute the model's last steps, such as a calibration of probabilities or " +
				"the weights of a vote, which makes their trained parameters public (" + list(shown) + ")",
			"allow that with --public-last-steps, which keeps the rest of the model secret; " +
				"docs/reference/lending.md lists the calibrations that stay secret",
		}
	}
	return nil
}

// parameters describes the numbers of the last steps that training may have chosen. An affine step
// on a raw score has none, because it is part of the last weights. Neither has a plain mean, nor a
// clip, whose bounds the answers show anyway.
func (e ending) parameters() (shown []string) {
	for _, line := range e.steps {
		step, ok := line.(*recipe.Apply)
		switch {
		case !ok || step.Function == recipe.ApplyClip:
		case step.Function == recipe.ApplyPower && usualExponent(step.Numbers[0]):
		case step.Function == recipe.ApplyInterpolate:
			shown = append(shown, "an isotonic calibration of "+some(len(step.Numbers)/2, "point"))
		default:
			for _, v := range step.Numbers {
				if trained(v) && math.Abs(v*float64(e.members)-1) > tie {
					shown = append(shown, fmt.Sprintf("%.4g", v))
				}
			}
		}
	}
	return shown
}

func usualExponent(v float64) bool { return slices.Contains([]float64{-1, 0.5, 2, 3, 4}, v) }

// trained reports whether a constant may be the result of training, unlike those that are part of
// common functions, such as the 1 of log1p or the tiny number that guards a division.
func trained(v float64) bool {
	const tiny = 1e-11
	return math.Abs(v) < math.MaxFloat32 && math.Abs(v) > tiny && math.Abs(v) != 1
}

// checkAnswer refuses a sealed model with too many scores for one answer.
func (s *search) checkAnswer(scores int, linear bool) error {
	numbers := period(scores)
	if linear && scores < abi.OutputsMax {
		numbers = scores
	}
	bits := s.options.AnswerBits
	if !s.options.Sealed || numbers*bits <= blind.AnswerBitsMax {
		return nil
	}
	p := Problem{
		fmt.Sprintf("the model's %d scores take %d numbers of %d bits, but a sealed answer has at most "+
			"%d bits", scores, numbers, bits, blind.AnswerBitsMax),
		fmt.Sprintf("use a model with at most %d scores",
			blind.AnswerBitsMax/abi.AnswerBitsMin) + orPublic,
	}
	if fit := blind.AnswerBitsMax / numbers; fit >= abi.AnswerBitsMin {
		p.Try = fmt.Sprintf("use --answer-bits %d", fit)
	}
	return p
}

// seal completes a sealed deployment. Its answers have no proof, because a second member checks
// them by running the Plan again.
func (job *Job) seal(out deployment, scores Scores) error {
	d := out.draft
	d.manifest.ToleranceBits, d.manifest.CheckedBy = 0, abi.CheckRerun
	if err := d.addDeployed(out, d.report.Costs); err != nil {
		return err
	}

	r := d.NewSealed(job.table.client, job.options.AnswerBits)
	r.Numbers = r.Bits / r.AnswerBits
	r.Rounding = scores.Gain * slices.Max(slices.Collect(maps.Values(d.rounding.Errors())))
	d.report.Sealed = r
	return nil
}

// NewSealed begins the description of the seal of a draft that has its Plans. It lists the facts
// that the client's first and last steps make public, to which each method adds its own.
func (d *draft) NewSealed(c *client, answerBits int) *Sealed {
	return &Sealed{
		AnswerBits: answerBits, Bits: d.rounding.Bits(),
		Public: append(c.publicParts(), d.job.judge.ending.publicParts()...),
	}
}

// rounder returns a function that adds a new error of rounding to results with each call, the same
// in every import. For exact trees it also adds their usual noise. It returns nil unless the draft
// is sealed.
func (d *draft) rounder() func(map[string][]float64) map[string][]float64 {
	if d.rounding == nil {
		return nil
	}
	random := rand.New(learn.NewRandom(1)) //nolint:gosec // It only simulates.
	return func(results map[string][]float64) map[string][]float64 {
		results = d.rounding.Simulate(results, random)
		for i := 0; i < len(d.manifest.Outputs) && d.noise > 0; i++ {
			results[d.manifest.Outputs[i].Name][0] += d.noise * random.NormFloat64()
		}
		return results
	}
}

// blur adds about the error of rounding to the scores of a sealed network, so that the search
// prefers polynomials with tighter bounds. The finished Brain is judged with the exact error.
func (s *search) blur(f *fitted, scores grid) {
	if !s.options.Sealed {
		return
	}
	random := learn.NewRandom(1)
	step := math.Ldexp(f.gain*float64(bound(f.limit)), 1-s.options.AnswerBits)
	width := step * math.Sqrt(float64(2*period(scores.cols)-1))
	for i := range scores.v {
		scores.v[i] += float64(width * (random.Float64() - 0.5))
	}
}
