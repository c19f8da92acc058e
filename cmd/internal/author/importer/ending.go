package importer

import (
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
)

// ending is the part of a model that the client computes after it has decrypted the scores.
type ending struct {
	// scores is the last tensor that is computed on encrypted numbers.
	scores string
	// mix, if not nil, has the weights of a sum that replaces the scores, and plus is its constant.
	mix  []float64
	plus float64
	// steps lead from the scores to the numbers that the model answers.
	steps []recipe.Line
	// members is the number of scores that the steps transform one by one.
	members int
	// The label is that of the largest number, or of the smallest if least is set. bias, if not nil,
	// is added to the numbers for that decision alone.
	least bool
	bias  []float64
	// lastWins gives the second class a probability that equals the [ending.threshold].
	lastWins bool
	// classes has the file's label for each number, or is nil if the file outputs no label.
	classes []string
	// alone reports that the Brain answers the label without the numbers.
	alone bool
	// coupled reports that the model only approximates the numbers, by iteration.
	coupled bool
}

// forms returns the lines that apply the named forms.
func forms(names ...string) []recipe.Line {
	var out []recipe.Line
	for _, name := range names {
		out = append(out, &recipe.Form{Form: name})
	}
	return out
}

// isForm reports whether a line applies one of the named forms.
func isForm(line recipe.Line, names ...string) bool {
	form, ok := line.(*recipe.Form)
	return ok && slices.Contains(names, form.Form)
}

// endsIn reports whether the last step applies one of the named forms.
func (e ending) endsIn(names ...string) bool {
	return len(e.steps) > 0 && isForm(e.steps[len(e.steps)-1], names...)
}

// numbers returns the numbers that the client computes from the scores of one row, or nil if the
// steps do not apply to so many scores.
func (e ending) numbers(scores []float64) []float64 {
	s := slices.Clone(scores)
	if e.mix != nil {
		sum := e.plus
		for i, by := range e.mix {
			sum += float64(by * scores[i]) //nolint:gosec // mix has a factor for each score.
		}
		s = []float64{sum}
	}
	for _, line := range e.steps {
		if len(s) != 1 && isForm(line, recipe.Sigmoid, recipe.Margin) {
			return nil
		}
		s = follow.Transform(line, s)
	}
	return s
}

// merit returns the value by which class i competes for the label.
func (e ending) merit(numbers []float64, i int) float64 {
	v := numbers[i]
	if e.bias != nil {
		v += e.bias[i]
	}
	if e.least {
		return -v
	}
	return v
}

// tie is the relative difference up to which two classes are tied. It covers the rounding of a
// file's 32-bit weights.
const tie = 1e-6

// best returns the index of the label. Of tied classes it is the first, as in scikit-learn, unless
// a threshold decides.
func (e ending) best(numbers []float64) int {
	if t, ok := e.threshold(); ok {
		return e.thresholdLabel(t, numbers)
	}

	at := 0
	for i := range numbers {
		if top := e.merit(numbers, at); e.merit(numbers, i)-top > tie*math.Abs(top) {
			at = i
		}
	}
	return at
}

// shares reports whether the numbers are probabilities of which the largest is that of the label.
func (e ending) shares() bool {
	if len(e.steps) == 0 || e.least || e.bias != nil {
		return false
	}
	_, average := e.steps[len(e.steps)-1].(*recipe.Average)
	return average || e.endsIn(recipe.Softmax, recipe.Sigmoid, recipe.Shares)
}

// mixed returns the one score that the ending makes of several, or a itself if it mixes none.
func (e ending) mixed(a num.Affine) num.Affine {
	if e.mix == nil {
		return a
	}
	out := num.Affine{Offset: []float64{e.plus}}
	for r, by := range e.mix {
		out.Offset[0] += by * a.Offset[r]
	}
	for _, p := range a.Parts {
		one := num.Matrix{Atom: p.Atom, Rows: 1, Cols: p.Cols, Weights: make([]float64, p.Cols)}
		p.Each(func(row, col int, w *float64) { one.Weights[col] += float64(e.mix[row] * *w) })
		out.Parts = append(out.Parts, one)
	}
	return out
}

// slope returns the ratio of a number's change to that of score k, if each row gets that score from
// the next row.
func (e ending) slope(scores num.Grid, k, number int) float64 {
	rise, run := 0.0, 0x1p-500
	for i := range scores.Rows - 1 {
		row, moved := scores.Row(i), slices.Clone(scores.Row(i))
		moved[k] = scores.Row(i + 1)[k]
		rise += math.Copysign(1, moved[k]-row[k]) * (e.numbers(moved)[number] - e.numbers(row)[number])
		run += math.Abs(moved[k] - row[k])
	}
	return rise / run
}

// parameters describes the numbers of the last steps that training may have chosen. An affine step
// on a raw score has none, because it is part of the last weights. Neither has a plain mean, nor a
// clip, whose bounds the answers show anyway.
func (e ending) parameters() (shown []string) {
	for _, line := range e.steps {
		step, ok := line.(*recipe.Apply)
		switch {
		case !ok || step.Function == recipe.ApplyClip:
		case step.Function == recipe.ApplyPower && inputs.UsualExponent(step.Numbers[0]):
		case step.Function == recipe.ApplyInterpolate:
			shown = append(shown, "an isotonic calibration of "+show.Count(len(step.Numbers)/2, "point"))
		default:
			for _, v := range step.Numbers {
				if inputs.Trained(v) && math.Abs(v*float64(e.members)-1) > tie {
					shown = append(shown, fmt.Sprintf("%.4g", v))
				}
			}
		}
	}
	return shown
}

// PublicParts describes the parameters of the client's last steps.
func (e ending) publicParts() (parts []string) {
	var bounds []string
	for _, line := range e.steps {
		if step, ok := line.(*recipe.Apply); ok && step.Function == recipe.ApplyClip {
			for _, v := range step.Numbers {
				if math.Abs(v) < math.MaxFloat32 {
					bounds = append(bounds, show.Number(num.Shortest(float32(v))))
				}
			}
		}
	}
	if bounds != nil {
		parts = append(parts, "the limits of its last steps ("+show.List(num.Distinct(bounds))+")")
	}
	if shown := e.parameters(); shown != nil {
		parts = append(parts, "the parameters of its last steps ("+show.List(shown)+")")
	}
	if len(e.bias) == 2 {
		parts = append(parts, fmt.Sprintf("the decision threshold (%.4g)", (1+e.bias[0]-e.bias[1])/2))
	}
	return parts
}
