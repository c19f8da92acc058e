package draft

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/integral"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// roundingShift is a number around which a float64 has no bits for a fraction. Adding and then
// subtracting it rounds a score to the nearest integer. Unlike a new kind of line, this needs no
// new guest, so clients of 0.8 still recognise the module, bound its error and send it controls.
const roundingShift = 3 << 51

// RoundScores makes the client round each score that is always an integer, if its error is below
// one half. The model's last steps and its label then start from the exact score. gains has the
// factor from the outputs to each score, or is nil if the recipe's first line has it for all.
func (job *Job) RoundScores(d *Draft, sums []integral.Sum, gains []float64) error {
	up := make([]float64, len(sums))
	down := make([]float64, len(sums))
	if first, ok := d.Recipe.Decode[0].(*recipe.Scores); ok && gains == nil {
		gains = slices.Repeat([]float64{first.Gain}, len(sums))
	}

	var rounded int
	var tooLarge float64
	for k, sum := range sums {
		if !sum.Integers() {
			continue
		}

		worst, err := d.worstError(math.Abs(gains[k]), sum.Magnitude(), job.Table.Client.Slots)
		if err != nil {
			return err
		}
		if worst < integral.ErrorMax {
			up[k] = roundingShift
			down[k] = -roundingShift
			rounded++
		} else {
			tooLarge = max(tooLarge, worst)
		}
	}

	if rounded > 0 {
		at := len(d.Recipe.Decode) - len(job.Judge.AnswerLines())
		d.Recipe.Decode = slices.Insert[[]recipe.Line, recipe.Line](d.Recipe.Decode, at,
			&recipe.PlusNumbers{Numbers: up}, &recipe.PlusNumbers{Numbers: down})
	}
	job.reportRounding(d, rounded, len(sums), tooLarge)
	return nil
}

// reportRounding says how many scores are rounded, or why an author who may expect integers gets
// none. tooLarge is the largest error of an integer score that is not rounded, or 0.
func (job *Job) reportRounding(d *Draft, rounded, scores int, tooLarge float64) {
	sealed := d.Report.Sealed
	if rounded > 0 {
		subject := "the model's scores"
		if rounded < scores {
			subject = fmt.Sprintf("%d of the model's %d scores", rounded, scores)
		}
		d.Notes = append(d.Notes, subject+" can only be integers, so clients round away the error of "+
			"encryption")
		if sealed != nil {
			sealed.Public = append(sealed.Public, "that scores are integers")
		}
	}

	switch {
	case tooLarge > 0:
		fix := "narrow the range of the scores"
		if sealed != nil && sealed.AnswerBits < abi.AnswerBitsMax {
			fix = fmt.Sprintf("use --answer-bits %d, or %s", abi.AnswerBitsMax, fix)
		}
		d.Warnings = append(d.Warnings, fmt.Sprintf("the model's integers are not rounded, because "+
			"their error can reach %s, and rounding needs less than 0.5; %s", show.Brief(tooLarge), fix))
	case rounded == 0 && job.Judge.SuggestsIntegers():
		d.Notes = append(d.Notes, "the answers are not rounded, because the model's leaves or weights "+
			"do not guarantee an integer for every request; a score that equals a cut-off can fall on "+
			"either side of it")
	}
}

// worstError bounds the error of a score, which is gain times an output and at most magnitude, for
// all requests and Plans.
func (d *Draft) worstError(gain, magnitude float64, slots []inputs.Slot) (float64, error) {
	bounds, err := stated.Largest(d.Manifest, about.Analysis{}, d.Faces...)
	if err != nil {
		return 0, err
	}

	worst := 0.0
	for _, o := range d.Manifest.Outputs {
		if o.Name != FactorVector {
			worst = max(worst, gain*(bounds[o.Name]+d.errorBeyondFaces(o)))
		}
	}

	for _, line := range d.Recipe.Encode {
		if sphere, ok := line.(*recipe.Sphere); ok {
			// The client divides the score by the projection's factor, which has an error too.
			off := bounds[FactorVector]
			return (worst + float64(magnitude*off)) / max(0, leastFactor(sphere, slots)-off), nil
		}
	}
	return worst, nil
}

// errorBeyondFaces returns the error of an output that neither a face nor the manifest states: the
// quantisation of the weights, and the proven bound after rounding or else the noise.
func (d *Draft) errorBeyondFaces(o abi.Output) float64 {
	m := d.Manifest
	costs := d.Report.Costs
	if m.Params == abi.ParamsForest || m.StatesErrors() {
		return 0
	}

	noise := math.Ldexp(stated.RoundingGrowth, -costs.ProvenBits)
	if m.NeedsRerun() {
		noise = math.Ldexp(sealing.Deviations, -costs.HonestBits)
	}
	return float64(float64(o.Bound) * (noise + math.Ldexp(1, -QuantisedBits)))
}

// leastFactor returns the smallest factor by which a unit sphere projects a vector of zeros and
// ones. At most one category of each column is 1.
func leastFactor(sphere *recipe.Sphere, slots []inputs.Slot) float64 {
	squares := 1.0
	largest := make(map[int]float64) // by column, the most that a category adds to the squares
	for i, s := range slots {
		centre := sphere.Axes[2*i]
		weight := sphere.Axes[2*i+1]
		unset := float64(centre * centre * weight * weight)
		set := float64((1 - centre) * (1 - centre) * weight * weight)

		increase := max(0, set-unset)
		if s.Kind == inputs.SlotValue {
			increase = max(0, increase-largest[s.Column])
			largest[s.Column] += increase
		}
		squares += unset + increase
	}

	return 1 / math.Sqrt(squares)
}

// QuantisedBits is the precision of a score with quantised leaves, relative to its bound.
const QuantisedBits = 18
