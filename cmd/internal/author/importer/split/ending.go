package split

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

// Ending is the part of a model that the client computes after it has decrypted the scores.
type Ending struct {
	// Scores is the last tensor that is computed on encrypted numbers.
	Scores string
	// Mix, if not nil, has the weights of a sum that replaces the scores, and Plus is its constant.
	Mix  []float64
	Plus float64
	// Steps lead from the scores to the numbers that the model answers.
	Steps []recipe.Line
	// members is the number of scores that the steps transform one by one.
	members int
	// The label is that of the largest number, or of the smallest if Least is set. Bias, if not nil,
	// is added to the numbers for that decision alone.
	Least bool
	Bias  []float64
	// lastWins gives the second class a probability that equals the [Ending.Threshold].
	lastWins bool
	// Classes has the file's label for each number, or is nil if the file outputs no label.
	Classes []string
	// Alone reports that the Brain answers the label without the numbers.
	Alone bool
	// coupled reports that the model only approximates the numbers, by iteration.
	coupled bool
}

// Forms returns the lines that apply the named forms.
func Forms(names ...string) []recipe.Line {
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

// EndsIn reports whether the last step applies one of the named forms.
func (e Ending) EndsIn(names ...string) bool {
	return len(e.Steps) > 0 && isForm(e.Steps[len(e.Steps)-1], names...)
}

// Numbers returns the numbers that the client computes from the scores of one row, or nil if the
// steps do not apply to so many scores.
func (e Ending) Numbers(scores []float64) []float64 {
	s := slices.Clone(scores)
	if e.Mix != nil {
		sum := e.Plus
		for i, by := range e.Mix {
			sum += float64(by * scores[i]) //nolint:gosec // mix has a factor for each score.
		}
		s = []float64{sum}
	}

	for _, line := range e.Steps {
		if len(s) != 1 && isForm(line, recipe.Sigmoid, recipe.Margin) {
			return nil
		}
		s = follow.Transform(line, s)
	}

	return s
}

// Merit returns the value by which class i competes for the label.
func (e Ending) Merit(numbers []float64, i int) float64 {
	v := numbers[i]
	if e.Bias != nil {
		v += e.Bias[i]
	}
	if e.Least {
		return -v
	}
	return v
}

// Tie is the relative difference up to which two classes are tied. It covers the rounding of a
// file's 32-bit weights.
const Tie = 1e-6

// Best returns the index of the label. Of tied classes it is the first, as in scikit-learn, unless
// a threshold decides.
func (e Ending) Best(numbers []float64) int {
	if t, ok := e.Threshold(); ok {
		return e.thresholdLabel(t, numbers)
	}

	at := 0
	for i := range numbers {
		if top := e.Merit(numbers, at); e.Merit(numbers, i)-top > Tie*math.Abs(top) {
			at = i
		}
	}
	return at
}

// Shares reports whether the numbers are probabilities of which the largest is that of the label.
func (e Ending) Shares() bool {
	if len(e.Steps) == 0 || e.Least || e.Bias != nil {
		return false
	}
	_, average := e.Steps[len(e.Steps)-1].(*recipe.Average)
	return average || e.EndsIn(recipe.Softmax, recipe.Sigmoid, recipe.Shares)
}

// Mixed returns the one score that the ending makes of several, or a itself if it mixes none.
func (e Ending) Mixed(a num.Affine) num.Affine {
	if e.Mix == nil {
		return a
	}

	out := num.Affine{Offset: []float64{e.Plus}}
	for r, by := range e.Mix {
		out.Offset[0] += by * a.Offset[r]
	}

	for _, p := range a.Parts {
		one := num.Matrix{Atom: p.Atom, Rows: 1, Cols: p.Cols, Weights: make([]float64, p.Cols)}
		p.Each(func(row, col int, w *float64) { one.Weights[col] += float64(e.Mix[row] * *w) })
		out.Parts = append(out.Parts, one)
	}

	return out
}

// Slope returns the ratio of a number's change to that of score k, if each row gets that score from
// the next row.
func (e Ending) Slope(scores num.Grid, k, number int) float64 {
	rise := 0.0
	run := 0x1p-500
	for i := range scores.Rows - 1 {
		row := scores.Row(i)
		moved := slices.Clone(scores.Row(i))
		moved[k] = scores.Row(i + 1)[k]
		rise += math.Copysign(1, moved[k]-row[k]) * (e.Numbers(moved)[number] - e.Numbers(row)[number])
		run += math.Abs(moved[k] - row[k])
	}

	return rise / run
}

// Parameters describes the numbers of the last steps that training may have chosen. An affine step
// on a raw score has none, because it is part of the last weights. Neither has a plain mean, nor a
// clip, whose bounds the answers show anyway.
func (e Ending) Parameters() (shown []string) {
	for _, line := range e.Steps {
		step, ok := line.(*recipe.Apply)
		switch {
		case !ok || step.Function == recipe.ApplyClip:
		case step.Function == recipe.ApplyPower && inputs.UsualExponent(step.Numbers[0]):
		case step.Function == recipe.ApplyInterpolate:
			shown = append(shown, "an isotonic calibration of "+show.Count(len(step.Numbers)/2, "point"))
		default:
			for _, v := range step.Numbers {
				if inputs.Trained(v) && math.Abs(v*float64(e.members)-1) > Tie {
					shown = append(shown, fmt.Sprintf("%.4g", v))
				}
			}
		}
	}
	return shown
}

// PublicParts describes the parameters of the client's last steps.
func (e Ending) PublicParts() (parts []string) {
	var bounds []string
	for _, line := range e.Steps {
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
	if shown := e.Parameters(); shown != nil {
		parts = append(parts, "the parameters of its last steps ("+show.List(shown)+")")
	}
	if len(e.Bias) == 2 {
		parts = append(parts, fmt.Sprintf("the decision threshold (%.4g)", (1+e.Bias[0]-e.Bias[1])/2))
	}

	return parts
}
