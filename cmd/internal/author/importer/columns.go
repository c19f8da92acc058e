package importer

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// numbersField is the field of a request that has all numbers; texts have fields of their own.
const numbersField = "features"

// column is a column of the rows that the model takes.
type column struct {
	name string
	// input is the model's input, and at the place in it.
	input string
	at    int
	// values are the categories of a column that has some: the first is sent as zeros.
	values []string
	// low and high are the ends of what is taken; whole tells that all numbers are.
	low, high float64
	whole     bool
	// empty tells that cells can be empty, text that they are texts of at most so many bytes.
	empty bool
	text  bool
	bytes int
}

// value returns the name by which a recipe refers to the column's value.
func (c *column) value() recipe.Value {
	if c.values != nil || c.text {
		return recipe.Value{Field: c.name}
	}
	return recipe.Value{Field: numbersField, Key: c.name}
}

// slotKind says what an element of the client's vector is.
type slotKind int

const (
	slotNumber slotKind = iota
	// slotEmpty is 1 if there is no number.
	slotEmpty
	// slotValue is 1 if the column has the slot's value.
	slotValue
	// slotTerm is how often the slot's term is in the text.
	slotTerm
	// slotSquare is the square of another slot.
	slotSquare
	// slotStep is 1 if the number is above the slot's edge.
	slotStep
	// slotLeaf is 1 if the trees lead to the slot's leaf.
	slotLeaf
)

// slot is an element of the client's vector.
type slot struct {
	kind   slotKind
	column int
	// A number is sent less the middle, times 2^-shift.
	shift  int
	middle float64
	value  string
	// A step tells whether a value is above an edge. With reached, people see the number after the
	// edge, which a value reaches: most such numbers are round.
	edge    float32
	reached bool
	// of is the slot that a square is of, or the place of a term.
	of int
}

// client turns rows into what is encrypted, and back into what the model takes.
type client struct {
	inputs  []onnx.Value
	columns []column
	slots   []slot
	// words are those of the texts whose words the model counts.
	words []*words
	// walk is nil unless the client walks the trees of a model.
	walk *walk
	// outside is as in [Options].
	outside string
}

// What a client can do with a number outside of its column's range.
const (
	OutsideRefuse = "refuse"
	OutsideClamp  = "clamp"
)

// width returns the numbers of one row of a tensor.
func width(shape []int) int {
	n := 1
	for _, d := range shape {
		n *= d
	}
	return n
}

// layOut gives each column its places in the client's vector.
func (c *client) layOut() {
	c.slots = nil
	for i, col := range c.columns {
		if col.text {
			c.slots = append(c.slots, c.wordsOf(i).slots()...)
			continue
		}
		if col.values != nil {
			for _, v := range col.sent() {
				c.slots = append(c.slots, slot{kind: slotValue, column: i, value: v})
			}
			continue
		}
		largest := max(math.Abs(col.low), math.Abs(col.high))
		s := slot{kind: slotNumber, column: i, shift: shiftFor(largest)}
		if half := shiftFor((col.high - col.low) / 2); half < s.shift-1 {
			s.shift, s.middle = half, (col.low+col.high)/2 // years, say
		}
		c.slots = append(c.slots, s)
		if col.empty {
			c.slots = append(c.slots, slot{kind: slotEmpty, column: i})
		}
	}
}

// wordsOf returns what is counted in a column of texts.
func (c *client) wordsOf(column int) *words {
	at := slices.IndexFunc(c.words, func(w *words) bool { return w.column == column })
	return c.words[at]
}

// shiftFor returns the smallest power of two that is not below v.
func shiftFor(v float64) int {
	part, shift := math.Frexp(max(v, 0x1p-20))
	if part == 0.5 {
		shift--
	}
	return shift
}

// cell is what a row has in a column: a number, which is NaN if there is none, a category, or a
// text and what the client makes of its counted words.
type cell struct {
	number float64
	text   string
	counts []float64
}

// vector returns what the client encrypts of a row.
func (c *client) vector(row []cell) []float64 {
	out := make([]float64, len(c.slots))
	c.putTerms(row, out)
	c.putTrees(row, out)
	for i, s := range c.slots {
		v := row[s.column]
		switch s.kind {
		case slotNumber:
			if !math.IsNaN(v.number) {
				out[i] = math.Ldexp(v.number-s.middle, -s.shift)
			}
		case slotEmpty:
			if math.IsNaN(v.number) {
				out[i] = 1
			}
		case slotValue:
			if v.text == s.value {
				out[i] = 1
			}
		case slotSquare:
			out[i] = out[s.of] * out[s.of]
		default:
		}
	}
	return out
}

// vectors returns the vectors of rows.
func (c *client) vectors(rows [][]cell) grid {
	g := newGrid(len(rows), len(c.slots))
	for i, row := range rows {
		copy(g.row(i), c.vector(row))
	}
	return g
}

// cells returns the row that a vector stands for.
func (c *client) cells(vector []float64) []cell {
	row := make([]cell, len(c.columns))
	for i, col := range c.columns {
		switch {
		case col.values != nil:
			row[i].text = col.values[0]
		case col.text:
			row[i].counts = make([]float64, len(c.wordsOf(i).terms))
		}
	}
	for i, s := range c.slots {
		switch to := &row[s.column]; {
		case s.kind == slotNumber:
			to.number = math.Ldexp(vector[i], s.shift) + s.middle
		case s.kind == slotEmpty && vector[i] != 0:
			to.number = math.NaN()
		case s.kind == slotValue && vector[i] != 0:
			to.text = s.value
		case s.kind == slotTerm:
			to.counts[s.of] = math.Ldexp(vector[i], s.shift)
		}
	}
	return row
}

// given returns rows as the model's inputs.
func (c *client) given(rows [][]cell) map[string]*onnx.Tensor {
	out := make(map[string]*onnx.Tensor)
	for _, in := range c.inputs {
		n := len(rows) * width(in.Shape)
		t := &onnx.Tensor{Shape: append([]int{len(rows)}, in.Shape...)}
		if in.Type == onnx.Text {
			t.Texts = make([]string, n)
		} else {
			t.Values = make([]float64, n)
		}
		out[in.Name] = t
	}
	for at, col := range c.columns {
		t := out[col.input]
		step := width(t.Shape[1:])
		for i, row := range rows {
			if row == nil { // a row of zeros
				continue
			}
			switch {
			case t.Texts != nil:
				t.Texts[i*step+col.at] = row[at].text
			case col.text:
				copy(t.Values[i*step:], row[at].counts)
			default:
				t.Values[i*step+col.at] = row[at].number
			}
		}
	}
	return out
}

// request returns the schema of the requests of the Brain.
func (c *client) request() []abi.Field {
	var numbers []string
	var fields []abi.Field
	for _, col := range c.columns {
		if col.text {
			fields = append(fields, abi.Field{Name: col.name, Type: abi.FieldText, MaxBytes: col.bytes})
			continue
		}
		if col.values == nil {
			numbers = append(numbers, col.name)
			continue
		}
		if col.long() {
			longest := 0
			for _, v := range col.values {
				longest = max(longest, len(v))
			}
			fields = append(fields, abi.Field{Name: col.name, Type: abi.FieldText, MaxBytes: longest})
			continue
		}
		values := slices.Sorted(slices.Values(col.values))
		fields = append(fields, abi.Field{Name: col.name, Type: abi.FieldEnum, Values: values})
	}
	if numbers == nil {
		return fields
	}
	return append([]abi.Field{{
		Name: numbersField, Type: abi.FieldNumbers, Keys: map[string][]string{"": numbers},
	}}, fields...)
}

// measure finds out what a column's numbers are like. The ends are round numbers with some room, so
// that they say little of the rows.
func (c *column) measure(values []float64) {
	low, high := math.Inf(1), math.Inf(-1)
	c.whole = true
	for _, v := range values {
		if math.IsNaN(v) {
			continue
		}
		low, high = min(low, v), max(high, v)
		c.whole = c.whole && v == math.Trunc(v)
	}
	if low > high {
		low, high = 0, 0
	}
	const codes = 10 // whole numbers from so few are rather codes than quantities
	if c.whole && high-low < codes {
		c.low, c.high = low, high
		return
	}
	step := roundStep(high - low)
	c.low = roundTo((math.Floor(low/step)-1)*step, step)
	c.high = roundTo((math.Ceil(high/step)+1)*step, step)
	if low >= 0 {
		c.low = max(c.low, 0)
	}
	if high <= 0 {
		c.high = min(c.high, 0)
	}
}

// roundStep returns 1, 2 or 5 times a power of ten, 5 to 12 of which make the span.
func roundStep(span float64) float64 {
	if span == 0 {
		return 1
	}
	step := math.Pow(10, math.Floor(math.Log10(span))-1)
	for _, more := range []float64{2, 2.5, 2} {
		if span/step <= 12 {
			break
		}
		step *= more
	}
	return step
}
