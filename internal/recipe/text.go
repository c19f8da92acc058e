package recipe

// textKinds are the lines of encode that count the terms of a text.
//
//nolint:gochecknoglobals // a table
var textKinds = [...]kind{
	{"tokens FIELD CASE CHARACTERS LEAST MOST", func() Line { return new(Tokens) }},
	{"words FIELD CASE LEAST [CHARACTERS]", func() Line { return new(Words) }},
	{"characters FIELD CASE", func() Line { return new(Characters) }},
	{"skip FIELD WORD...", func() Line { return new(Skip) }},
	{"terms VECTOR SLOT SHIFT FIELD TERM...", func() Line { return new(Terms) }},
	{"each VECTOR SLOT COUNT FUNCTION", func() Line { return new(Each) }},
	{"norm VECTOR SLOT COUNT NORM", func() Line { return new(Norm) }},
}

// The cases of [Tokens], [Words] and [Characters].
const (
	// Lower maps each character by itself. LowerFull is Unicode's full mapping, as Python has it.
	Lower     = "lower"
	LowerFull = "lower-full"
	Exact     = "exact"
)

// Tokens says how the text of a field is cut.
type Tokens struct {
	Field, Case, Characters string
	Least, Most             int
}

func (l *Tokens) words(c *codec) {
	c.keyword("tokens")
	c.name(&l.Field)
	c.choice(&l.Case, Lower, LowerFull, Exact)
	c.text(&l.Characters)
	c.whole(&l.Least)
	c.whole(&l.Most)
}

// Words splits the text of a field as scikit-learn does: into runs of at least Least letters,
// numbers and underscores of any script. If Characters is not empty, words with other characters
// are left out.
type Words struct {
	Field, Case string
	Least       int
	Characters  string
}

func (l *Words) words(c *codec) {
	c.keyword("words")
	c.name(&l.Field)
	c.choice(&l.Case, Lower, LowerFull, Exact)
	c.whole(&l.Least)
	if c.more(l.Characters != "") {
		c.text(&l.Characters)
	}
}

// Characters splits the text of a field into characters as scikit-learn does: a run of two or more
// white-space characters becomes one space.
type Characters struct{ Field, Case string }

func (l *Characters) words(c *codec) {
	c.keyword("characters")
	c.name(&l.Field)
	c.choice(&l.Case, Lower, LowerFull, Exact)
}

// Skip removes stop words from the tokens of a field, before terms are formed.
type Skip struct {
	Field string
	Words []string
}

func (l *Skip) words(c *codec) {
	c.keyword("skip")
	c.name(&l.Field)
	c.texts(&l.Words)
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
