package fit

import (
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// confidence is the name of the number that the line confidence answers.
const confidence = "confidence"

// decoding follows how many scores there are, and what the answer has.
type decoding struct {
	*checker
	scores int
	// probabilities tells that the scores are some.
	probabilities bool
	used          map[string]bool
	// lost tells that an output is unknown, and with it how many scores there are.
	lost    bool
	labels  []string
	numbers []string
}

func (c *checker) decode(lines []recipe.Line) {
	d := &decoding{checker: c, used: make(map[string]bool)}
	for _, line := range lines {
		d.line(line)
	}
	if d.lost {
		return
	}
	reasons := 0
	for _, o := range c.manifest.Outputs {
		if o.Name == about.ReasonOutput(reasons) { // The client reads it.
			reasons++
		} else if !d.used[o.Name] {
			c.wrongf(nil, "outputs of the manifest: decode does not read %s", o.Name)
		}
	}
	a := c.manifest.Answer
	if a.MaxBytes > 0 {
		c.wrongf(nil, "a Brain with a recipe cannot answer with text")
	}
	for _, label := range a.Labels {
		if !slices.Contains(d.labels, label) {
			c.wrongf(nil, "answer of the manifest: decode never answers the label %q", label)
		}
	}
	for _, name := range a.Numbers {
		if !slices.Contains(d.numbers, name) {
			c.wrongf(nil, "answer of the manifest: decode does not answer the number %q", name)
		}
	}
}

func (d *decoding) line(line recipe.Line) {
	if d.lost {
		return
	}
	if _, first := line.(*recipe.Scores); !first && d.scores == 0 {
		d.wrongf(line, "there are no scores yet: a scores line must come first")
		return
	}
	switch l := line.(type) {
	case *recipe.Scores:
		d.scores += d.output(l, l.Output)
	case *recipe.Over:
		if n := d.output(l, l.Output); n > 1 {
			d.wrongf(l, "the output has %d elements, expected one", n)
		}
	case *recipe.PlusNumbers:
		d.count(l, len(l.Numbers))
	case *recipe.TimesNumbers:
		d.count(l, len(l.Numbers))
	case *recipe.Form:
		d.form(l)
	case *recipe.Apply:
		d.apply(l)
	case *recipe.Average:
		d.average(l)
	case *recipe.Votes:
		if l.Classes < 2 || l.Classes > d.scores+1 || l.Classes*(l.Classes-1)/2 != d.scores {
			d.wrongf(l, "%d scores are not one for each pair of %d classes", d.scores, l.Classes)
			return
		}
		d.scores, d.probabilities = l.Classes, false
	case *recipe.Ties:
		if l.Within < 0 {
			d.wrongf(l, "the tolerance is negative")
		}
	case *recipe.Numbers:
		d.count(l, len(l.Names))
		for _, name := range l.Names {
			d.number(l, name)
		}
	case *recipe.Labels:
		d.answer(l)
	case *recipe.Confidence:
		if len(d.labels) == 0 || !d.probabilities {
			d.wrongf(l, "it needs labels, and scores that are probabilities")
		}
		d.number(l, confidence)
	}
}

// output notes that an output is read, and returns its length.
func (d *decoding) output(l recipe.Line, name string) int {
	for _, o := range d.manifest.Outputs {
		if o.Name == name {
			d.used[name] = true
			return o.Length
		}
	}
	if in, ok := d.manifest.DecodedInput(); ok && in.Name == name {
		return in.Length
	}
	d.wrongf(l, "the manifest has no output %.80q", name)
	d.lost = true
	return 0
}

func (d *decoding) count(l recipe.Line, have int) {
	if have != d.scores {
		d.wrongf(l, "there are %d scores, but the line has %d", d.scores, have)
	}
}

func (d *decoding) form(l *recipe.Form) {
	switch l.Form {
	case recipe.Sigmoid, recipe.Margin:
		if d.scores != 1 {
			d.wrongf(l, "it needs one score, but there are %d", d.scores)
		}
		d.scores = 2
	case recipe.Sum:
		d.scores = 1
	}
	d.probabilities = slices.Contains([]string{
		recipe.Sigmoid, recipe.Sigmoids, recipe.Softmax, recipe.Shares,
	}, l.Form)
}

func (d *decoding) apply(l *recipe.Apply) {
	d.probabilities = false
	if l.Score < 0 || l.Score >= d.scores {
		d.wrongf(l, "the scores are numbered from 0 to %d", d.scores-1)
	}
	if l.Function != recipe.ApplyInterpolate {
		want := map[string]int{recipe.ApplyAffine: 2, recipe.ApplyClip: 2, recipe.ApplyPower: 1}
		if len(l.Numbers) != want[l.Function] {
			d.wrongf(l, "%s takes %d numbers, but the line has %d", l.Function, want[l.Function],
				len(l.Numbers))
		}
		return
	}
	valid := len(l.Numbers) > 0 && len(l.Numbers)%2 == 0
	for i := 2; i < len(l.Numbers); i += 2 {
		valid = valid && l.Numbers[i-2] <= l.Numbers[i]
	}
	if !valid {
		d.wrongf(l, "it needs pairs of x and y, in ascending order of x")
	}
}

func (d *decoding) average(l *recipe.Average) {
	if l.Classes < 1 || d.scores%l.Classes != 0 {
		d.wrongf(l, "%d scores cannot be divided into groups of %d", d.scores, l.Classes)
		return
	}
	d.scores, d.probabilities = max(2, l.Classes), true
}

func (d *decoding) answer(l *recipe.Labels) {
	d.count(l, len(l.Labels))
	if len(d.labels) > 0 {
		d.wrongf(l, "duplicate labels line")
	}
	d.labels = l.Labels
	for _, label := range l.Labels {
		if !slices.Contains(d.manifest.Answer.Labels, label) {
			d.wrongf(l, "the manifest has no label %q", label)
		}
	}
}

// number notes a number of the answer.
func (d *decoding) number(l recipe.Line, name string) {
	declared := d.manifest.Answer.Numbers
	switch {
	case slices.Contains(d.numbers, name):
		d.wrongf(l, "the number %q is answered twice", name)
	case declared != nil && !slices.Contains(declared, name):
		d.wrongf(l, "the answer of the manifest has no number %q", name)
	case declared == nil && !plainNumber(name):
		d.wrongf(l, "list the numbers in answer.numbers of the manifest: otherwise %q is not a valid "+
			"name", name)
	case len(d.numbers) == numbersMax:
		d.wrongf(l, "an answer has at most %d numbers", numbersMax)
		return
	}
	d.numbers = append(d.numbers, name)
}

// plainNumber reports whether an answer can have a number of that name that the manifest does not
// list.
func plainNumber(name string) bool {
	return name != "" && name != "label" && name != "text" &&
		strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == ""
}

// numbersMax bounds the numbers of an answer.
const numbersMax = 64
