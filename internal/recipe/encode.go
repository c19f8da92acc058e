package recipe

import "slices"

//nolint:gochecknoglobals // a table
var encodeKinds = slices.Concat(
	columnKinds[:], valueKinds[:], textKinds[:], treeKinds[:], networkKinds[:],
)

// columnKinds are the lines of encode that declare vectors and put numbers and categories in them.
//
//nolint:gochecknoglobals // a table
var columnKinds = [...]kind{
	{"vector VECTOR LENGTH", func() Line { return new(Vector) }},
	{"number VECTOR SLOT SHIFT FIELD KEY [MIDDLE]", func() Line { return new(Number) }},
	{"missing VECTOR SLOT FIELD KEY", func() Line { return new(Missing) }},
	{"clamp FIELD KEY LEAST MOST", func() Line { return new(Clamp) }},
	{"one VECTOR SLOT FIELD VALUE...", func() Line { return new(One) }},
	{"only VECTOR SLOT FIELD VALUE...", func() Line { return new(Only) }},
	{"picture VECTOR SLOT FIELD WIDTH HEIGHT", func() Line { return new(Picture) }},
	{"squares VECTOR SLOT COUNT FROM FIRST", func() Line { return new(Squares) }},
	{"times VECTOR SLOT COUNT NUMBER...", func() Line { return new(TimesElements) }},
}

// Vector declares an input vector.
type Vector struct {
	Name   string
	Length int
}

func (l *Vector) words(c *codec) {
	c.keyword("vector")
	c.name(&l.Name)
	c.whole(&l.Length)
}

// Place is where a line puts what it makes: the first slot of a vector.
type Place struct {
	Vector string
	Slot   int
}

func (p *Place) words(c *codec) {
	c.name(&p.Vector)
	c.whole(&p.Slot)
}

// Value names a value of the request; Key is that of a field of several numbers.
type Value struct{ Field, Key string }

func (v *Value) words(c *codec) {
	c.name(&v.Field)
	c.text(&v.Key)
}

// Number puts (value - Middle) * 2^-Shift.
type Number struct {
	To     Place
	Shift  int
	Of     Value
	Middle float64
}

func (l *Number) words(c *codec) {
	c.keyword("number")
	l.To.words(c)
	c.whole(&l.Shift)
	l.Of.words(c)
	if c.more(l.Middle != 0) {
		c.real(&l.Middle)
	}
}

// Missing puts 1 if the request leaves a value out.
type Missing struct {
	To Place
	Of Value
}

func (l *Missing) words(c *codec) {
	c.keyword("missing")
	l.To.words(c)
	l.Of.words(c)
}

// Clamp takes a value outside of an interval as the nearer end.
type Clamp struct {
	Of          Value
	Least, Most float64
}

func (l *Clamp) words(c *codec) {
	c.keyword("clamp")
	l.Of.words(c)
	c.real(&l.Least)
	c.real(&l.Most)
}

// One puts 1 for the value that an enum or a text has.
type One struct {
	To     Place
	Field  string
	Values []string
}

func (l *One) words(c *codec) {
	c.keyword("one")
	l.rest(c)
}

func (l *One) rest(c *codec) {
	l.To.words(c)
	c.name(&l.Field)
	c.texts(&l.Values)
}

// Only is [One] for a text, which has to have one of the values.
type Only struct{ One }

func (l *Only) words(c *codec) {
	c.keyword("only")
	l.rest(c)
}

// Picture puts the grey values of a picture.
type Picture struct {
	To            Place
	Field         string
	Width, Height int
}

func (l *Picture) words(c *codec) {
	c.keyword("picture")
	l.To.words(c)
	c.name(&l.Field)
	c.whole(&l.Width)
	c.whole(&l.Height)
}

// Squares puts the squares of elements.
type Squares struct {
	To    Place
	Count int
	From  Place
}

func (l *Squares) words(c *codec) {
	c.keyword("squares")
	l.To.words(c)
	c.whole(&l.Count)
	l.From.words(c)
}
