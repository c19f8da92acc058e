package recipe

// textKinds are the lines of encode that count the terms of a text.
//
//nolint:gochecknoglobals // a table
var textKinds = [...]kind{
	{"tokens FIELD CASE CHARACTERS LEAST MOST", func() Line { return new(Tokens) }},
	{"terms VECTOR SLOT SHIFT FIELD TERM...", func() Line { return new(Terms) }},
	{"each VECTOR SLOT COUNT FUNCTION", func() Line { return new(Each) }},
	{"norm VECTOR SLOT COUNT NORM", func() Line { return new(Norm) }},
}

// The cases of [Tokens].
const (
	Lower = "lower"
	Exact = "exact"
)

// Tokens says how the text of a field is cut.
type Tokens struct {
	Field, Case, Characters string
	Least, Most             int
}

func (l *Tokens) words(c *codec) {
	c.keyword("tokens")
	c.name(&l.Field)
	c.choice(&l.Case, Lower, Exact)
	c.text(&l.Characters)
	c.whole(&l.Least)
	c.whole(&l.Most)
}

// Terms puts how often each term is in a text, times 2^-Shift.
type Terms struct {
	To    Place
	Shift int
	Field string
	Terms []string
}

func (l *Terms) words(c *codec) {
	c.keyword("terms")
	l.To.words(c)
	c.whole(&l.Shift)
	c.name(&l.Field)
	c.texts(&l.Terms)
}

// The functions of [Each].
const (
	Once = "once"
	Log  = "log"
)

// Each replaces elements that are not 0 by a function of them.
type Each struct {
	At       Place
	Count    int
	Function string
}

func (l *Each) words(c *codec) {
	c.keyword("each")
	l.At.words(c)
	c.whole(&l.Count)
	c.choice(&l.Function, Once, Log)
}

// The norms of [Norm].
const (
	NormL1  = "l1"
	NormL2  = "l2"
	NormMax = "max"
)

// Norm divides elements by their norm.
type Norm struct {
	At    Place
	Count int
	Norm  string
}

func (l *Norm) words(c *codec) {
	c.keyword("norm")
	l.At.words(c)
	c.whole(&l.Count)
	c.choice(&l.Norm, NormL1, NormL2, NormMax)
}
