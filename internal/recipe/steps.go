package recipe

// treeKinds are the lines of encode that serve decision trees.
//
//nolint:gochecknoglobals // a table
var treeKinds = [...]kind{
	{"steps VECTOR SLOT FIELD KEY COMPARISON EDGE...", func() Line { return new(Steps) }},
	{"question QUESTION FIELD KEY COMPARISON EDGE [missing]", func() Line { return new(Question) }},
	{"is QUESTION FIELD VALUE...", func() Line { return new(Is) }},
	{"tree VECTOR SLOT STEP...", func() Line { return new(Tree) }},
	{"feature KIND SOURCE...", func() Line { return new(Feature) }},
	{"walk VECTOR SLOT NODES", func() Line { return new(Walk) }},
	{"key VECTOR SLOT FIELD KEY FLOAT BITS [PER WINDOW [signed]]", func() Line { return new(Key) }},
	{"cuts VECTOR SLOT FIELD KEY FLOAT CUT...", func() Line {
		return &Key{Lattice: Lattice{List: []float64{}}}
	}},
}

// The comparisons of [Steps] and [Question]. Only a Question can use Equal.
const (
	Above   = ">"
	AtLeast = ">="
	Equal   = "="
)

// Steps puts 1 for each edge that the value is above.
type Steps struct {
	To         Place
	Of         Value
	Comparison string
	Edges      []float32
}

func (l *Steps) words(c *codec) {
	c.keyword("steps")
	l.To.words(c)
	l.Of.words(c)
	c.choice(&l.Comparison, Above, AtLeast)
	c.floats(&l.Edges)
}
