package importer

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// namedMax is how many labels have their number in an answer.
const namedMax = 16

// named reports whether an answer has the number of each label.
func (j *judge) named() bool { return len(j.labels) <= namedMax && !j.ending.alone }

// lines say how the client reads the scores.
func (j *judge) lines(f *fitted, outputs []abi.Output) []recipe.Line {
	var out []recipe.Line
	for _, o := range outputs {
		if o.Name != sumVector {
			out = append(out, &recipe.Scores{Output: o.Name, Gain: f.gain})
		}
	}
	if f.over != nil {
		out = append(out, &recipe.Over{Output: sumVector, Gain: f.over.gain, Least: f.over.least},
			&recipe.PlusNumbers{Numbers: f.over.offset})
	}
	for _, form := range j.ending.forms {
		out = append(out, &recipe.Form{Form: form})
	}
	if j.labels == nil {
		return append(out, &recipe.Numbers{Names: j.numbers})
	}
	if j.named() {
		out = append(out, &recipe.Numbers{Names: j.labels})
	}
	if j.ending.least {
		out = append(out, &recipe.Form{Form: recipe.Minus})
	}
	out = append(out, &recipe.Labels{Labels: j.labels})
	if j.ending.shares() {
		out = append(out, &recipe.Confidence{})
	}
	return out
}

// shares reports whether the numbers are probabilities of the labels.
func (e ending) shares() bool {
	return len(e.forms) > 0 && !e.least && slices.Contains(
		[]string{recipe.Softmax, recipe.Sigmoid, recipe.Shares}, e.forms[len(e.forms)-1])
}
