package inputs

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

// Column is a column of the table that the model takes, or a number that the client computes from
// such columns.
type Column struct {
	Name string
	// input is the model's input, and at the place in it. A computed column has a formula instead.
	input   string
	at      int
	Formula *Formula
	Use     ColumnUse
	// alias is the name in the recipe of a column with an [engineering].
	alias string
	// operand is set if only such formulas read the column.
	operand bool
	// Values are the categories of a column that has some: the first is sent as zeros. If open is
	// set, an unknown category counts as the first, which may have been invented for that.
	Values         []string
	open, invented bool
	// unlisted is set if Values has only the categories that formulas name.
	unlisted bool
	// unseen has the unknown categories of the table, once for each row.
	unseen []string
	// Codes are the numbers that an encoder knows as categories.
	Codes []float64
	// vocabulary is the author's set of names to publish, or nil. padded is set if Values or Codes
	// has some of them that the model does not know.
	vocabulary map[string]bool
	padded     bool
	survey     nameSurvey
	// Cuts are the sorted thresholds of trees that compare the number's rank instead of the number.
	Cuts []float64
	// Low and High are the ends of the range, and Whole is set if all numbers are integers.
	Low, High float64
	Whole     bool
	// Unbounded is set if requests need not keep to the range.
	Unbounded bool
	// Limits, if not nil, is the range outside which an additive model is undefined.
	Limits *about.Range
	// Banded is set for the columns of an additive model. Their formulas are public, and their
	// thresholds do not lie between values of the rows.
	Banded bool
	// Empty is set if the value may be missing. Absent is the category or the sentinel that the
	// model then takes; a number without a sentinel is NaN.
	Empty  bool
	Absent string
	// Text is set for free text of at most so many bytes.
	Text  bool
	bytes int
}

// ColumnUse is the role of a column in a request.
type ColumnUse int

const (
	// ColumnSent has slots in the client's vector.
	ColumnSent ColumnUse = iota
	// ColumnRead serves only to compute other columns.
	ColumnRead
	// ColumnUnused has no effect on the answer.
	ColumnUnused
)

// Numeric reports whether the column has numbers, and neither categories nor free text.
func (c *Column) Numeric() bool { return c.Values == nil && !c.Text }

// asked reports whether requests have the column.
func (c *Column) asked() bool { return c.Formula == nil && c.alias == "" && c.Use != ColumnUnused }

// Value returns the name by which a recipe refers to the column's value.
func (c *Column) Value() recipe.Value {
	switch {
	case c.Formula != nil:
		return recipe.Computed(c.Name)
	case c.alias != "":
		return recipe.Computed(c.alias)
	case c.Numeric():
		return recipe.Value{Field: numbersField, Key: c.Name}
	}
	return recipe.Value{Field: c.Name}
}

// SlotKind is the meaning of an element of the client's vector.
type SlotKind int

const (
	// SlotNumber is the column's number, or 0 if that is missing.
	SlotNumber SlotKind = iota
	// SlotEmpty is 1 if there is no number.
	SlotEmpty
	// SlotValue is 1 if the column has the slot's value.
	SlotValue
	// SlotTerm is how often the slot's term is in the text.
	SlotTerm
	// SlotSquare is the square of another slot.
	SlotSquare
	// SlotStep is 1 if the number is above the slot's edge.
	SlotStep
)

// Slot is an element of the client's vector.
type Slot struct {
	Kind   SlotKind
	Column int
	// A number is sent less Middle, times 2^-Shift.
	Shift  int
	Middle float64
	Value  string
	// A step is 1 if a number is above the threshold Edge. With Reached, the recipe states that as at
	// least the next float32, which is usually a round number.
	Edge    float32
	Reached bool
	// Of is the slot that a square is of, or the index of a term.
	Of int
}

// Client converts rows to the vectors that are encrypted, and vectors to the model's inputs.
type Client struct {
	Inputs  []onnx.Value
	Columns []Column
	Slots   []Slot
	// Words has an entry for each column of text whose terms the model counts.
	Words []*Words
	// front has the steps that the client computes.
	front      front
	engineered []*engineering
	// Outside is as in [spec.Options]. Extrapolates is set if the model answers numbers outside the
	// ranges, and Headroom is by how many powers of two they may exceed them.
	Outside      string
	Extrapolates bool
	Headroom     int
	// Sealed is as in [spec.Options]. Projected is set if a sealed Brain's client projects its vector.
	Sealed, Projected bool
	// picture is set if the columns form a picture or a series, whose numbers share ranges.
	picture bool
}

// Asked returns how many columns a request has.
func (c *Client) Asked() (n int) {
	for _, col := range c.Columns {
		n += num.Bit(col.asked())
	}
	return n
}

// LayOut assigns the slots of the client's vector to the columns.
func (c *Client) LayOut() {
	c.Slots = nil
	for i, col := range c.Columns {
		switch {
		case col.Use != ColumnSent:
		case col.Text:
			c.Slots = append(c.Slots, c.WordsOf(i).Slots()...)
		case col.Values != nil:
			for _, v := range col.Values[1:] {
				c.Slots = append(c.Slots, Slot{Kind: SlotValue, Column: i, Value: v})
			}

		default:
			c.Slots = append(c.Slots, c.NumberSlot(i))
			if col.Empty && col.Absent == "" {
				c.Slots = append(c.Slots, Slot{Kind: SlotEmpty, Column: i})
			}
		}
	}
}

// WordsOf returns the vocabulary of a column of text.
func (c *Client) WordsOf(column int) *Words {
	at := slices.IndexFunc(c.Words, func(w *Words) bool { return w.Column == column })
	return c.Words[at]
}

// Cell is a row's value in one column: a number, which is NaN if it is missing, a category, or a
// text with the transformed counts of its terms.
type Cell struct {
	Number float64
	Text   string
	Counts []float64
}

// vector returns the vector that the client encrypts for a row.
func (c *Client) vector(row []Cell) []float64 {
	out := make([]float64, len(c.Slots))
	for _, w := range c.Words {
		if w.Hidden {
			row = slices.Clone(row)
			row[w.Column].Counts = w.plain(row[w.Column].Counts)
		}
	}

	for i, s := range c.Slots {
		v := row[s.Column]
		switch s.Kind {
		case SlotNumber:
			if !math.IsNaN(v.Number) {
				out[i] = math.Ldexp(v.Number-s.Middle, -s.Shift)
			}

		case SlotEmpty:
			out[i] = float64(num.Bit(math.IsNaN(v.Number)))
		case SlotValue:
			out[i] = float64(num.Bit(v.Text == s.Value))
		case SlotTerm:
			out[i] = math.Ldexp(v.Counts[s.Of], -s.Shift)
		case SlotSquare:
			out[i] = out[s.Of] * out[s.Of]
		case SlotStep:
			out[i] = float64(num.Bit(c.Columns[s.Column].compared(v.Number) > s.Edge))
		}
	}

	return out
}

// Vectors returns the vectors of rows.
func (c *Client) Vectors(rows [][]Cell) num.Grid {
	g := num.NewGrid(len(rows), len(c.Slots))
	for i, row := range rows {
		copy(g.Row(i), c.vector(row))
	}
	return g
}

// Cells returns the row that a vector stands for.
func (c *Client) Cells(vector []float64) []Cell {
	row := make([]Cell, len(c.Columns))
	for i, col := range c.Columns {
		switch {
		case col.Values != nil:
			row[i].Text = col.Values[0]
		case col.Text:
			row[i].Counts = make([]float64, len(c.WordsOf(i).Terms))
		}
	}

	for i, s := range c.Slots {
		switch to := &row[s.Column]; {
		case s.Kind == SlotNumber:
			to.Number = math.Ldexp(vector[i], s.Shift) + s.Middle
		case s.Kind == SlotEmpty && vector[i] != 0:
			to.Number = math.NaN()
		case s.Kind == SlotValue && vector[i] != 0:
			to.Text = s.Value
		case s.Kind == SlotTerm:
			to.Counts[s.Of] = math.Ldexp(vector[i], s.Shift)
		}
	}

	return row
}

// Given returns rows as the model's inputs. A row that is nil stands for zeros.
func (c *Client) Given(rows [][]Cell) map[string]*onnx.Tensor { return c.givenTo(c.Inputs, rows) }

// givenTo is [Client.Given] for the inputs of the whole model, or of the part behind some steps.
func (c *Client) givenTo(inputs []onnx.Value, rows [][]Cell) map[string]*onnx.Tensor {
	out := make(map[string]*onnx.Tensor)
	for _, in := range inputs {
		n := len(rows) * num.Width(in.Shape)
		t := &onnx.Tensor{Shape: append([]int{len(rows)}, in.Shape...)}
		if in.Type == onnx.Text {
			t.Texts = make([]string, n)
		} else {
			t.Values = make([]float64, n)
		}

		out[in.Name] = t
		if c.front.feeds[in.Name] != nil {
			c.front.feeds[in.Name].read(rows, t.Values)
		}
	}

	for at, col := range c.Columns {
		t := out[col.input]
		if t == nil {
			continue
		}

		step := num.Width(t.Shape[1:])
		for i, row := range rows {
			switch {
			case row == nil:
			case t.Texts != nil:
				t.Texts[i*step+col.at] = row[at].Text
			case col.Text:
				copy(t.Values[i*step:], row[at].Counts)
			default:
				t.Values[i*step+col.at] = row[at].Number
			}
		}
	}

	return out
}

// Request returns the schema of the requests of the Brain.
func (c *Client) Request() []abi.Field {
	var numbers []string
	var fields []abi.Field
	for _, col := range c.Columns {
		switch {
		case !col.asked():
		case col.Text:
			fields = append(fields, abi.Field{Name: col.Name, Type: abi.FieldText, MaxBytes: col.bytes})
		case col.Values != nil:
			fields = append(fields, col.categoryField())
		default:
			numbers = append(numbers, col.Name)
		}
	}

	if numbers == nil {
		return fields
	}

	return append([]abi.Field{{
		Name: numbersField, Type: abi.FieldNumbers, Keys: map[string][]string{"": numbers},
	}}, fields...)
}

// Numbers returns a row with each category replaced by its index.
func (c *Client) Numbers(row []Cell) []float64 {
	out := make([]float64, len(row))
	for i, v := range row {
		out[i] = v.Number
		if values := c.Columns[i].Values; values != nil {
			out[i] = float64(slices.Index(values, v.Text))
		}
	}
	return out
}
