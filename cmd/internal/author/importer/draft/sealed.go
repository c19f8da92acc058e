package draft

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// seal completes a sealed deployment. Its answers have no proof, because a second member checks
// them by running the Plan again.
func (job *Job) seal(out Deployment, scores Scores) error {
	d := out.Draft
	d.Manifest.ToleranceBits = 0
	d.Manifest.CheckedBy = abi.CheckRerun
	if err := d.addDeployed(out, d.Report.Costs); err != nil {
		return err
	}

	r := d.NewSealed(job.Table.Client, job.Options.AnswerBits)
	r.Numbers = r.Bits / r.AnswerBits
	r.Rounding = scores.Gain * slices.Max(slices.Collect(maps.Values(d.rounding.Errors())))
	d.Report.Sealed = r
	return nil
}

// NewSealed begins the description of the seal of a draft that has its Plans. It lists the facts
// that the client's first and last steps make public, to which each method adds its own.
func (d *Draft) NewSealed(c *inputs.Client, answerBits int) *report.Sealed {
	return &report.Sealed{
		AnswerBits: answerBits, Bits: d.rounding.Bits(),
		Public: append(c.PublicParts(), d.Job.Judge.Ending.PublicParts()...),
	}
}

// Rounder returns a function that adds a new error of rounding to results with each call, the same
// in every import. For exact trees it also adds their usual noise. It returns nil unless the draft
// is sealed.
func (d *Draft) Rounder() func(map[string][]float64) map[string][]float64 {
	if d.rounding == nil {
		return nil
	}
	random := rand.New(learn.NewRandom(1)) //nolint:gosec // It only simulates.
	return func(exact map[string][]float64) map[string][]float64 {
		results := d.rounding.Simulate(exact, random)
		d.Manifest.AddDecodedInput(results, exact)
		for i := 0; i < len(d.Manifest.Outputs) && d.Noise > 0; i++ {
			results[d.Manifest.Outputs[i].Name][0] += d.Noise * random.NormFloat64()
		}
		return results
	}
}
