package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// namedMax is the largest number of labels for which an answer has the number of each.
const namedMax = 16

// confidence is the name of the number that [recipe.Confidence] answers.
const confidence = "confidence"

// named reports whether an answer has the number of each label.
func (j *judge) named() bool { return len(j.labels) <= namedMax && !j.ending.Alone }

// answered returns the names of the numbers that are compared with the reference. A confidence is
// among them unless it repeats another number.
func (j *judge) answered() []string {
	switch {
	case j.labels == nil:
		return j.numbers
	case j.named():
		return j.labels
	case j.ending.Shares() && !j.ending.Alone:
		return []string{confidence}
	}
	return nil
}

// shown returns those of the model's numbers for a row that [judge.answered] names.
func (j *judge) shown(numbers []float64) []float64 {
	if j.labels == nil || j.named() {
		return numbers
	}
	return []float64{slices.Max(numbers)}[:len(j.answered())]
}

// answerLines returns the lines that lead from the model's scores to the answer.
func (j *judge) answerLines() []recipe.Line {
	e := j.ending
	out := slices.Clone(e.Steps)
	if j.labels == nil {
		return append(out, &recipe.Numbers{Names: j.numbers})
	}
	if j.named() {
		out = append(out, &recipe.Numbers{Names: j.labels})
	}
	if t, ok := e.Threshold(); ok {
		return append(out, e.ThresholdLines(t, j.labels)...)
	}
	if e.Bias != nil {
		out = append(out, &recipe.PlusNumbers{Numbers: e.Bias})
	}
	if e.Least {
		out = append(out, &recipe.Form{Form: recipe.Minus})
	}
	out = append(out, &recipe.Labels{Labels: j.labels})
	if e.Shares() && !e.Alone {
		out = append(out, &recipe.Confidence{})
	}
	return out
}
