package judge

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// namedMax is the largest number of labels for which an answer has the number of each.
const namedMax = 16

// Confidence is the name of the number that [recipe.Confidence] answers.
const Confidence = "confidence"

// Named reports whether an answer has the number of each label.
func (j *Judge) Named() bool { return len(j.Labels) <= namedMax && !j.Ending.Alone }

// Answered returns the names of the numbers that are compared with the reference. A confidence is
// among them unless it repeats another number.
func (j *Judge) Answered() []string {
	switch {
	case j.Labels == nil:
		return j.Numbers
	case j.Named():
		return j.Labels
	case j.Ending.Shares() && !j.Ending.Alone:
		return []string{Confidence}
	}
	return nil
}

// Shown returns those of the model's numbers for a row that [Judge.Answered] names.
func (j *Judge) Shown(numbers []float64) []float64 {
	if j.Labels == nil || j.Named() {
		return numbers
	}
	return []float64{slices.Max(numbers)}[:len(j.Answered())]
}

// AnswerLines returns the lines that lead from the model's scores to the answer.
func (j *Judge) AnswerLines() []recipe.Line {
	e := j.Ending
	out := slices.Clone(e.Steps)
	if j.Labels == nil {
		return append(out, &recipe.Numbers{Names: j.Numbers})
	}
	if j.Named() {
		out = append(out, &recipe.Numbers{Names: j.Labels})
	}

	if t, ok := e.Threshold(); ok {
		return append(out, e.ThresholdLines(t, j.Labels)...)
	}
	if e.Bias != nil {
		out = append(out, &recipe.PlusNumbers{Numbers: e.Bias})
	}
	if e.Least {
		out = append(out, &recipe.Form{Form: recipe.Minus})
	}

	out = append(out, &recipe.Labels{Labels: j.Labels})
	if e.Shares() && !e.Alone {
		out = append(out, &recipe.Confidence{})
	}
	return out
}
