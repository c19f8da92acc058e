package importer

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// numbersField is the field of a request that has all numbers; texts have fields of their own.
const numbersField = "features"

// column is a column of the table that the model takes, or a number that the client computes from
// such columns.
type column struct {
	name string
	// input is the model's input, and at the place in it. A computed column has a formula instead.
	input   string
	at      int
	formula *formula
	use     columnUse
	// alias is the name in the recipe of a column with an [engineering].
	alias string
	// operand is set if only such formulas read the column.
	operand bool
	// values are the categories of a column that has some: the first is sent as zeros. If open is
	// set, an unknown category counts as the first, which may have been invented for that.
	values         []string
	open, invented bool
	// unlisted is set if values has only the categories that formulas name.
	unlisted bool
	// unseen has the unknown categories of the table, once for each row.
	unseen []string
	// codes are the numbers that an encoder knows as categories.
	codes []float64
	// vocabulary is the author's set of names to publish, or nil. padded is set if values or codes
	// has some of them that the model does not know.
	vocabulary map[string]bool
	padded     bool
	survey     nameSurvey
	// cuts are the sorted thresholds of trees that compare the number's rank; see [ensemble.rank].
	cuts []float64
	// low and high are the ends of the range, and whole is set if all numbers are integers.
	low, high float64
	whole     bool
	// unbounded is set if requests need not keep to the range.
	unbounded bool
	// limits, if not nil, is the range outside which an additive model is undefined.
	limits *about.Range
	// banded is set for the columns of an additive model. Their formulas are public, and their
	// thresholds do not lie between values of the rows.
	banded bool
	// empty is set if the value may be missing. absent is the category or the sentinel that the
	// model then takes; a number without a sentinel is NaN.
	empty  bool
	absent string
	// text is set for free text of at most so many bytes.
	text  bool
	bytes int
}

// columnUse is the role of a column in a request.
type columnUse int

const (
	// columnSent has slots in the client's vector.
	columnSent columnUse = iota
	// columnRead serves only to compute other columns.
	columnRead
	// columnUnused has no effect on the answer.
	columnUnused
)

func (c *column) numeric() bool { return c.values == nil && !c.text }

// asked reports whether requests have the column.
func (c *column) asked() bool { return c.formula == nil && c.alias == "" && c.use != columnUnused }

// value returns the name by which a recipe refers to the column's value.
func (c *column) value() recipe.Value {
	switch {
	case c.formula != nil:
		return recipe.Computed(c.name)
	case c.alias != "":
		return recipe.Computed(c.alias)
	case c.numeric():
		return recipe.Value{Field: numbersField, Key: c.name}
	}
	return recipe.Value{Field: c.name}
}

// slotKind is the meaning of an element of the client's vector.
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
)

// slot is an element of the client's vector.
type slot struct {
	kind   slotKind
	column int
	// A number is sent less the middle, times 2^-shift.
	shift  int
	middle float64
	value  string
	// A step is 1 if a number is above the threshold edge. With reached, the recipe states that as at
	// least the next float32, which is usually a round number.
	edge    float32
	reached bool
	// of is the slot that a square is of, or the index of a term.
	of int
}

// client converts rows to the vectors that are encrypted, and vectors to the model's inputs.
type client struct {
	inputs  []onnx.Value
	columns []column
	slots   []slot
	// words has an entry for each column of text whose terms the model counts.
	words []*words
	// front has the steps that the client computes.
	front      front
	engineered []*engineering
	// outside is as in [spec.Options]. extrapolates is set if the model answers numbers outside the
	// ranges, and headroom is by how many powers of two they may exceed them.
	outside      string
	extrapolates bool
	headroom     int
	// sealed is as in [spec.Options]. projected is set if a sealed Brain's client projects its vector.
	sealed, projected bool
	// picture is set if the columns form a picture or a series, whose numbers share ranges.
	picture bool
}

// asked returns how many columns a request has.
func (c *client) asked() (n int) {
	for _, col := range c.columns {
		n += num.Bit(col.asked())
	}
	return n
}

// layOut assigns the slots of the client's vector to the columns.
func (c *client) layOut() {
	c.slots = nil
	for i, col := range c.columns {
		switch {
		case col.use != columnSent:
		case col.text:
			c.slots = append(c.slots, c.wordsOf(i).slots()...)
		case col.values != nil:
			for _, v := range col.values[1:] {
				c.slots = append(c.slots, slot{kind: slotValue, column: i, value: v})
			}
		default:
			c.slots = append(c.slots, c.numberSlot(i))
			if col.empty && col.absent == "" {
				c.slots = append(c.slots, slot{kind: slotEmpty, column: i})
			}
		}
	}
}

// wordsOf returns the vocabulary of a column of text.
func (c *client) wordsOf(column int) *words {
	at := slices.IndexFunc(c.words, func(w *words) bool { return w.column == column })
	return c.words[at]
}

// cell is a row's value in one column: a number, which is NaN if it is missing, a category, or a
// text with the transformed counts of its terms.
type cell struct {
	number float64
	text   string
	counts []float64
}

// vector returns the vector that the client encrypts for a row.
func (c *client) vector(row []cell) []float64 {
	out := make([]float64, len(c.slots))
	for _, w := range c.words {
		if w.hidden {
			row = slices.Clone(row)
			row[w.column].counts = w.plain(row[w.column].counts)
		}
	}
	for i, s := range c.slots {
		v := row[s.column]
		switch s.kind {
		case slotNumber:
			if !math.IsNaN(v.number) {
				out[i] = math.Ldexp(v.number-s.middle, -s.shift)
			}
		case slotEmpty:
			out[i] = float64(num.Bit(math.IsNaN(v.number)))
		case slotValue:
			out[i] = float64(num.Bit(v.text == s.value))
		case slotTerm:
			out[i] = math.Ldexp(v.counts[s.of], -s.shift)
		case slotSquare:
			out[i] = out[s.of] * out[s.of]
		case slotStep:
			out[i] = float64(num.Bit(c.columns[s.column].compared(v.number) > s.edge))
		}
	}
	return out
}

// vectors returns the vectors of rows.
func (c *client) vectors(rows [][]cell) num.Grid {
	g := num.NewGrid(len(rows), len(c.slots))
	for i, row := range rows {
		copy(g.Row(i), c.vector(row))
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

// given returns rows as the model's inputs. A row that is nil stands for zeros.
func (c *client) given(rows [][]cell) map[string]*onnx.Tensor { return c.givenTo(c.inputs, rows) }

// givenTo is [client.given] for the inputs of the whole model, or of the part behind some steps.
func (c *client) givenTo(inputs []onnx.Value, rows [][]cell) map[string]*onnx.Tensor {
	out := make(map[string]*onnx.Tensor)
	for _, in := range inputs {
		n := len(rows) * num.Width(in.Shape)
		t := &onnx.Tensor{Shape: append([]int{len(rows)}, in.Shape...)}
		if in.Type == onnx.Text {
			t.Texts = make([]string, n)
		} else {
			t.Values = make([]float64, n)
		}
		if out[in.Name] = t; c.front.feeds[in.Name] != nil {
			c.front.feeds[in.Name].read(rows, t.Values)
		}
	}
	for at, col := range c.columns {
		t := out[col.input]
		if t == nil {
			continue
		}
		step := num.Width(t.Shape[1:])
		for i, row := range rows {
			switch {
			case row == nil:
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
		switch {
		case !col.asked():
		case col.text:
			fields = append(fields, abi.Field{Name: col.name, Type: abi.FieldText, MaxBytes: col.bytes})
		case col.values != nil:
			fields = append(fields, col.categoryField())
		default:
			numbers = append(numbers, col.name)
		}
	}
	if numbers == nil {
		return fields
	}
	return append([]abi.Field{{
		Name: numbersField, Type: abi.FieldNumbers, Keys: map[string][]string{"": numbers},
	}}, fields...)
}

// numbers returns a row with each category replaced by its index.
func (c *client) numbers(row []cell) []float64 {
	out := make([]float64, len(row))
	for i, v := range row {
		out[i] = v.number
		if values := c.columns[i].values; values != nil {
			out[i] = float64(slices.Index(values, v.text))
		}
	}
	return out
}
