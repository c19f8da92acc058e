package recipe

//nolint:gochecknoglobals // a table
var decodeKinds = [...]kind{
	{"scores OUTPUT GAIN", func() Line { return new(Scores) }},
	{"over OUTPUT GAIN LEAST", func() Line { return new(Over) }},
	{"plus NUMBER...", func() Line { return new(PlusNumbers) }},
	{"times NUMBER...", func() Line { return new(TimesNumbers) }},
	{"form FORM", func() Line { return new(Form) }},
	{"apply SCORE FUNCTION [NUMBER...]", func() Line { return new(Apply) }},
	{"average CLASSES", func() Line { return new(Average) }},
	{"votes CLASSES", func() Line { return new(Votes) }},
	{"ties TOLERANCE", func() Line { return new(Ties) }},
	{"numbers NAME...", func() Line { return new(Numbers) }},
	{"labels LABEL...", func() Line { return new(Labels) }},
	{"confidence", func() Line { return new(Confidence) }},
}

// Scores appends the numbers of an output, times Gain.
type Scores struct {
	Output string
	Gain   float64
}

func (l *Scores) words(c *codec) {
	c.keyword("scores")
	c.name(&l.Output)
	c.real(&l.Gain)
}

// Over divides the scores by the root of an output, times Gain.
type Over struct {
	Output      string
	Gain, Least float64
}

func (l *Over) words(c *codec) {
	c.keyword("over")
	c.name(&l.Output)
	c.real(&l.Gain)
	c.real(&l.Least)
}

// PlusNumbers adds a number to each score.
type PlusNumbers struct{ Numbers []float64 }

func (l *PlusNumbers) words(c *codec) {
	c.keyword("plus")
	c.reals(&l.Numbers)
}

// TimesNumbers multiplies each score with a number.
type TimesNumbers struct{ Numbers []float64 }

func (l *TimesNumbers) words(c *codec) {
	c.keyword("times")
	c.reals(&l.Numbers)
}

// The forms of [Form].
const (
	Softmax   = "softmax"
	Sigmoid   = "sigmoid"
	Sigmoids  = "sigmoids"
	Shares    = "shares"
	Margin    = "margin"
	Roots     = "roots"
	Minus     = "minus"
	Exp       = "exp"
	Logarithm = "log"
	Positive  = "positive"

	LogSoftmax = "logsoftmax"
	Sum        = "sum"
)

// Form turns the scores into others.
type Form struct{ Form string }

func (l *Form) words(c *codec) {
	c.keyword("form")
	c.choice(&l.Form, Softmax, Sigmoid, Sigmoids, Shares, Margin, Roots, Minus, Exp, Logarithm,
		Positive, LogSoftmax, Sum)
}

// The functions of [Apply]. [Exp], [Logarithm] and [Sigmoid] are functions too.
const (
	ApplyAbs         = "abs"
	ApplyAffine      = "affine"
	ApplyClip        = "clip"
	ApplyInterpolate = "interpolate"
	ApplyPower       = "power"
	ApplySoftplus    = "softplus"
	ApplyTanh        = "tanh"
)

// Apply replaces one score with a function of it. Numbers are the function's parameters.
type Apply struct {
	Score    int
	Function string
	Numbers  []float64
}

func (l *Apply) words(c *codec) {
	c.keyword("apply")
	c.whole(&l.Score)
	c.choice(&l.Function, ApplyAbs, ApplyAffine, ApplyClip, Exp, ApplyInterpolate, Logarithm,
		ApplyPower, Sigmoid, ApplySoftplus, ApplyTanh)
	if c.more(len(l.Numbers) > 0) {
		c.reals(&l.Numbers)
	}
}

// Average turns consecutive groups of Classes scores into probabilities, and averages the groups. A
// group of one score is the probability of the second of two classes.
type Average struct{ Classes int }

func (l *Average) words(c *codec) {
	c.keyword("average")
	c.whole(&l.Classes)
}

// Votes turns one score for each pair of classes into the number of pairs that each class wins.
type Votes struct{ Classes int }

func (l *Votes) words(c *codec) {
	c.keyword("votes")
	c.whole(&l.Classes)
}

// Ties raises every score that is at most Within below the largest to the largest.
type Ties struct{ Within float64 }

func (l *Ties) words(c *codec) {
	c.keyword("ties")
	c.real(&l.Within)
}

// Numbers answers the scores.
type Numbers struct{ Names []string }

func (l *Numbers) words(c *codec) {
	c.keyword("numbers")
	c.texts(&l.Names)
}

// Labels answers the label of the largest score.
type Labels struct{ Labels []string }

func (l *Labels) words(c *codec) {
	c.keyword("labels")
	c.texts(&l.Labels)
}

// Confidence answers the largest score.
type Confidence struct{}

func (*Confidence) words(c *codec) { c.keyword("confidence") }
