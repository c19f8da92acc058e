package recipe

//nolint:gochecknoglobals // a table
var inferKinds = [...]kind{
	{"RESULT input VECTOR", func() Line { return new(Input) }},
	{"RESULT matrix WEIGHTS ROWS COLUMNS A [BATCH]", func() Line { return new(Matrix) }},
	{"RESULT dot WEIGHTS COUNT A", func() Line { return &Weighted{Do: Dot} }},
	{"RESULT plus WEIGHTS COUNT A", func() Line { return &Weighted{Do: Plus} }},
	{"RESULT scale WEIGHTS COUNT A", func() Line { return &Weighted{Do: Scale} }},
	{"RESULT curve WEIGHTS COUNT A", func() Line { return &Weighted{Do: Curve} }},
	{"RESULT curves WEIGHTS COUNT DEGREE A", func() Line { return new(Curves) }},
	{"RESULT add A B", func() Line { return &Pair{Do: Add} }},
	{"RESULT times A B", func() Line { return &Pair{Do: Times} }},
	{"RESULT rotate BY A", func() Line { return new(Rotate) }},
	{"RESULT bound LIMIT A", func() Line { return new(Bound) }},
	{
		"RESULT diagonals WEIGHTS BLOCKS REPEAT LENGTH A OFFSET...",
		func() Line { return new(Diagonals) },
	},
	{"RESULT forest WEIGHTS COUNT SCORE A SHAPE...", func() Line { return new(Forest) }},
	{"OUTPUT output A", func() Line { return new(Output) }},
}

// Weights are numbers of the model: a tensor's, from one of them on.
type Weights struct {
	Tensor string
	Offset int
}

// Input names an input vector.
type Input struct{ Result, Vector string }

func (l *Input) words(c *codec) {
	c.name(&l.Result)
	c.keyword("input")
	c.name(&l.Vector)
}

// Matrix is the product of a matrix and a vector, or with a Batch of so many interleaved vectors.
type Matrix struct {
	Result        string
	Weights       Weights
	Rows, Columns int
	A             string
	// Batch is 0 for one vector.
	Batch int
}

func (l *Matrix) words(c *codec) {
	c.name(&l.Result)
	c.keyword("matrix")
	c.weights(&l.Weights)
	c.whole(&l.Rows)
	c.whole(&l.Columns)
	c.name(&l.A)
	if c.more(l.Batch != 0) {
		c.whole(&l.Batch)
	}
}

// What [Weighted] can do with a vector and weights.
const (
	Dot   = "dot"
	Plus  = "plus"
	Scale = "scale"
	Curve = "curve"
)

// Weighted does something with a vector and Count weights.
type Weighted struct {
	Result, Do string
	Weights    Weights
	Count      int
	A          string
}

func (l *Weighted) words(c *codec) {
	c.name(&l.Result)
	c.keyword(l.Do)
	c.weights(&l.Weights)
	c.whole(&l.Count)
	c.name(&l.A)
}

// Curves evaluates a separate polynomial at each element of a vector. The Count weights are a table
// with Degree - 1 rows and a column for each element.
type Curves struct {
	Result        string
	Weights       Weights
	Count, Degree int
	A             string
}

func (l *Curves) words(c *codec) {
	c.name(&l.Result)
	c.keyword("curves")
	c.weights(&l.Weights)
	c.whole(&l.Count)
	c.whole(&l.Degree)
	c.name(&l.A)
}

// What [Pair] can do with two vectors.
const (
	Add   = "add"
	Times = "times"
)

// Pair does something with two vectors.
type Pair struct{ Result, Do, A, B string }

func (l *Pair) words(c *codec) {
	c.name(&l.Result)
	c.keyword(l.Do)
	c.name(&l.A)
	c.name(&l.B)
}

// Rotate turns a vector left.
type Rotate struct {
	Result string
	By     int
	A      string
}

func (l *Rotate) words(c *codec) {
	c.name(&l.Result)
	c.keyword("rotate")
	c.whole(&l.By)
	c.name(&l.A)
}

// Bound declares that no element of a vector exceeds Limit in absolute value.
type Bound struct {
	Result string
	Limit  int
	A      string
}

func (l *Bound) words(c *codec) {
	c.name(&l.Result)
	c.keyword("bound")
	c.whole(&l.Limit)
	c.name(&l.A)
}

// Diagonals multiplies a vector by a matrix that is given by its diagonals.
type Diagonals struct {
	Result                 string
	Weights                Weights
	Blocks, Repeat, Length int
	A                      string
	Offsets                []int
}

// Count returns the number of weights.
func (l *Diagonals) Count() int { return len(l.Offsets) * (l.Blocks + l.Repeat) }

func (l *Diagonals) words(c *codec) {
	c.name(&l.Result)
	c.keyword("diagonals")
	c.weights(&l.Weights)
	c.whole(&l.Blocks)
	c.whole(&l.Repeat)
	c.whole(&l.Length)
	c.name(&l.A)
	if !c.writing {
		l.Offsets = make([]int, max(1, len(c.list)-c.at))
	}
	for i := range l.Offsets {
		c.whole(&l.Offsets[i])
	}
}

// Output makes an output vector.
type Output struct{ Output, A string }

func (l *Output) words(c *codec) {
	c.name(&l.Output)
	c.keyword("output")
	c.name(&l.A)
}
