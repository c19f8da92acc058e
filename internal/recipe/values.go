package recipe

// valueKinds are the lines of encode that complete a request and compute values from it.
//
//nolint:gochecknoglobals // a table
var valueKinds = [...]kind{
	{"optional FIELD KEY", func() Line { return new(Optional) }},
	{"default FIELD KEY VALUE", func() Line { return new(Default) }},
	{"known FIELD VALUE...", func() Line { return new(Known) }},
	{"other FIELD OTHER VALUE...", func() Line { return new(Other) }},
	{"read NAME FIELD KEY", func() Line { return new(Read) }},
	{"lookup NAME FIELD OTHERWISE [VALUE NUMBER]...", func() Line { return new(Lookup) }},
	{"table NAME NUMBER...", func() Line { return new(Table) }},
	{"let NAME WORD...", func() Line { return new(Let) }},
}

// Computed returns the [Value] by which lines refer to the result of a [Read], [Lookup] or [Let].
func Computed(name string) Value { return Value{Key: name} }

// Optional allows a value to be missing.
type Optional struct{ Of Value }

func (l *Optional) words(c *codec) {
	c.keyword("optional")
	l.Of.words(c)
}

// Default supplies a number or a text that the request leaves out.
type Default struct {
	Of    Value
	Value string
}

func (l *Default) words(c *codec) {
	c.keyword("default")
	l.Of.words(c)
	c.text(&l.Value)
}

// Known refuses a text that is none of the values.
type Known struct {
	Field  string
	Values []string
}

func (l *Known) words(c *codec) {
	c.keyword("known")
	c.name(&l.Field)
	c.texts(&l.Values)
}

// Other replaces a text that is none of the values.
type Other struct {
	Field, Other string
	Values       []string
}

func (l *Other) words(c *codec) {
	c.keyword("other")
	c.name(&l.Field)
	c.text(&l.Other)
	c.texts(&l.Values)
}

// Read names a number of the request, so that a [Let] can use it.
type Read struct {
	Name string
	Of   Value
}

func (l *Read) words(c *codec) {
	c.keyword("read")
	c.name(&l.Name)
	l.Of.words(c)
}

// Lookup names the number that stands for a field's text. Its numbers are literals as in a [Let].
type Lookup struct {
	Name, Field, Otherwise string
	Cases                  []Case
}

// Case is the number that a [Lookup] has for one text.
type Case struct{ Value, Number string }

func (l *Lookup) words(c *codec) {
	c.keyword("lookup")
	c.name(&l.Name)
	c.name(&l.Field)
	c.name(&l.Otherwise)
	for i := 0; c.more(i < len(l.Cases)); i++ {
		if !c.writing {
			l.Cases = append(l.Cases, Case{})
		}
		c.text(&l.Cases[i].Value)
		c.name(&l.Cases[i].Number)
	}
}

// Table names a list of numbers from which a [Let] can pick by index.
type Table struct {
	Name    string
	Numbers []float32
}

func (l *Table) words(c *codec) {
	c.keyword("table")
	c.name(&l.Name)
	c.floats(&l.Numbers)
}

// Let names the result of a formula in postfix notation. A word is a literal, an earlier name, or
// an [Operator]. The name of a [Table] is an operator that takes an index.
type Let struct {
	Name  string
	Words []string
}

func (l *Let) words(c *codec) {
	c.keyword("let")
	c.name(&l.Name)
	c.names(&l.Words)
}
