package inputs

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// headroomBits is by how many powers of two a linear model's numbers may exceed their ranges. Each
// costs a bit of precision, or two if the model also takes the squares of the numbers.
const headroomBits, squaresHeadroomBits = 4, 1

// measure sets the ranges of the columns from the rows that are not held out, unless they are
// declared.
func (t *Table) measure(m *onnx.Model, declared map[string][2]float64) {
	c := t.Client
	rows := t.measureColumns()
	convolves := slices.ContainsFunc(m.Nodes, func(n *onnx.Node) bool { return n.Op == "Conv" })
	c.picture = len(c.Inputs) == 1 && (len(c.Inputs[0].Shape) > 1 || convolves)
	if c.picture || c.saturates(rows) {
		c.shareRanges(c.rangeCount(m, rows))
	}
	c.declare(declared)
	c.widenComputed(rows)
}

// measureColumns gives each column of numbers its own range, and returns the rows that it used.
func (t *Table) measureColumns() (rows [][]Cell) {
	for _, at := range HoldOut(len(t.Rows)).Known {
		rows = append(rows, t.Rows[at])
	}

	for i := range t.Client.Columns {
		col := &t.Client.Columns[i]
		if !col.Numeric() {
			continue
		}
		values := FiniteIn(rows, i)
		if v, ok := col.Sentinel(); ok && col.Use != ColumnSent {
			values = slices.DeleteFunc(values, func(x float64) bool { return float32(x) == float32(v) })
		}
		col.Measure(append(values, col.Codes...))
	}
	return rows
}

// declare sets the ranges of [spec.Options.Ranges].
func (c *Client) declare(ranges map[string][2]float64) {
	for i := range c.Columns {
		col := &c.Columns[i]
		r, ok := ranges[col.Name]
		switch {
		case !ok || col.Formula != nil:
		case num.Finite(r[0]) && num.Finite(r[1]):
			col.Low, col.High = r[0], r[1]
		default:
			col.Unbounded = col.Use == ColumnRead
		}
	}
}

// FiniteIn returns the finite numbers of a column.
func FiniteIn(rows [][]Cell, column int) (values []float64) {
	for _, row := range rows {
		if v := row[column].Number; num.Finite(v) {
			values = append(values, v)
		}
	}
	return values
}

// Measure sets a column's range from its numbers. The ends are round numbers with some room, so
// that they say little of the rows.
func (c *Column) Measure(values []float64) {
	if len(values) == 0 {
		values = []float64{0}
	}

	low := slices.Min(values)
	high := slices.Max(values)
	c.Whole = !slices.ContainsFunc(values, func(v float64) bool { return v != math.Trunc(v) })
	const codes = 10 // So few whole numbers are codes rather than quantities.
	if c.Whole && high-low < codes {
		c.Low = low
		c.High = high
		return
	}

	step := num.RoundStep(high - low)
	c.Low = num.RoundTo((math.Floor(low/step)-1)*step, step)
	c.High = num.RoundTo((math.Ceil(high/step)+1)*step, step)
	if low >= 0 {
		c.Low = max(c.Low, 0)
	}
	if high <= 0 {
		c.High = min(c.High, 0)
	}
}

// saturates reports whether the columns look like the pixels of a flattened picture: there are
// many, and a good part of them reach the smallest and the largest number of all.
func (c *Client) saturates(rows [][]Cell) bool {
	const fewest, part, near = 32, 4, 0.05
	var lows, highs []float64
	for i, col := range c.Columns {
		if values := FiniteIn(rows, i); col.asked() && values != nil {
			lows, highs = append(lows, slices.Min(values)), append(highs, slices.Max(values))
		}
	}

	if len(c.Inputs) != 1 || len(lows) < fewest {
		return false
	}

	low := slices.Min(lows)
	high := slices.Max(highs)
	reach := 0
	for i := range lows {
		reach += num.Bit(highs[i]-lows[i] >= (1-near)*(high-low))
	}

	return part*reach >= len(lows)
}

// rangeCount returns the number of features if the input is a sequence whose features differ widely
// in scale, and otherwise 1. A feature that is nearly always the same is no evidence: it may be the
// border of a picture whose rows are the time steps.
func (c *Client) rangeCount(m *onnx.Model, rows [][]Cell) int {
	const widely, tail = 16, 20
	shape := c.Inputs[0].Shape
	if len(shape) != 2 || shape[1] < 2 || !slices.ContainsFunc(m.Nodes, graph.IsRecurrent) {
		return 1
	}

	features := make([][]float64, shape[1])
	for i, col := range c.Columns {
		if f := col.at % len(features); col.Formula == nil {
			features[f] = append(features[f], FiniteIn(rows, i)...)
		}
	}

	low := math.Inf(1)
	high := math.Inf(-1)
	narrowest := math.Inf(1)
	for _, v := range features {
		if len(v) == 0 {
			continue
		}
		slices.Sort(v)
		last := len(v) - 1
		low, high = min(low, v[0]), max(high, v[last])
		if v[last/tail] < v[last-last/tail] {
			narrowest = min(narrowest, v[last]-v[0])
		}
	}

	if widely*narrowest < high-low {
		return len(features)
	}
	return 1
}

// shareRanges gives the same range to every nth number of the input. The rows alone would refuse a
// picture with something in a corner where they have nothing.
func (c *Client) shareRanges(n int) {
	low := slices.Repeat([]float64{math.Inf(1)}, n)
	high := slices.Repeat([]float64{math.Inf(-1)}, n)
	for _, col := range c.Columns {
		if !col.Numeric() {
			return
		}
		if f := col.at % n; col.Formula == nil {
			low[f], high[f] = min(low[f], col.Low), max(high[f], col.High)
		}
	}

	for i := range c.Columns {
		if col := &c.Columns[i]; col.Formula == nil {
			col.Low, col.High = low[col.at%n], high[col.at%n]
		}
	}
}

// widenComputed extends the ranges of the computed columns to requests that the rows lack: those
// with a rare category, a missing value, or numbers at the ends of their ranges. A computed column
// stays optional only if it is missing for one of these or for an unknown code; clients refuse any
// other request for which it is. They do not compute a secret column, which so stays optional.
func (c *Client) widenComputed(rows [][]Cell) {
	if len(c.front.calculator.order) == 0 {
		return
	}

	rare, extreme := c.unusualRows(rows)
	unknown := [][]Cell{c.withUnknownCodes(rows[0])}
	for i := range c.Columns {
		col := &c.Columns[i]
		if col.Formula == nil {
			continue
		}

		gap := func(row []Cell) bool { return math.IsNaN(row[i].Number) }
		col.Empty = col.Empty && (c.Sealed && col.Formula.secret() ||
			slices.ContainsFunc(slices.Concat(rows, rare, unknown), gap))
		// A step such as a logarithm can be far steeper at the end of a range than among the rows.
		// Following it there would cost all rows their precision.
		const spans = 2
		room := spans * (col.High - col.Low)
		values := slices.Concat(FiniteIn(rows, i), FiniteIn(rare, i))
		for _, v := range FiniteIn(extreme, i) {
			if room > 0 {
				v = min(max(v, col.Low-room), col.High+room)
			}
			values = append(values, v)
		}

		col.Measure(values)
		if col.Low == col.High {
			col.Low, col.High = min(col.Low, 0), max(col.High, 1)
		}
	}
}

// withUnknownCodes returns a copy of a row in which no code is one that the model knows.
func (c *Client) withUnknownCodes(row []Cell) []Cell {
	row = slices.Clone(row)
	for i, col := range c.Columns {
		if col.Values == nil && len(col.Codes) > 0 {
			row[i].Number = 2*num.MaxAbs(col.Codes) + 1
		}
	}
	c.compute(row, false)
	return row
}

// unusualRows varies the rows. The rare ones have all categories and missing values between them,
// and the extreme ones have numbers at the ends of their ranges.
func (c *Client) unusualRows(rows [][]Cell) (rare, extreme [][]Cell) {
	const phases, fewest, most = 4, 32, 1024
	count := fewest
	for _, col := range c.Columns {
		if col.Use == ColumnRead {
			count = max(count, min(len(col.Values)+len(col.Codes), most))
		}
	}

	for n := range count {
		odd := slices.Clone(rows[n%len(rows)])
		far := slices.Clone(rows[n%len(rows)])
		for i, col := range c.Columns {
			phase := (n + i*(n/phases)) % phases
			switch {
			case col.Values != nil:
				odd[i].Text = col.Values[n%len(col.Values)]
			case col.Codes != nil:
				odd[i].Number = col.Codes[n%len(col.Codes)]
			case phase == 0:
				far[i].Number = col.Low
			case phase == 1:
				far[i].Number = col.High
			case phase == 2 && col.Empty:
				odd[i].Number = col.MissingNumber()
			}
		}

		c.compute(odd, false)
		rare = append(rare, odd)
		if n < fewest {
			c.compute(far, false)
			extreme = append(extreme, far)
		}
	}

	return rare, extreme
}

// AllowOutside decides whether the model answers numbers outside the ranges. Trees and linear
// models answer them exactly; a linear model needs headroom in the vector for that.
func (c *Client) AllowOutside(trees, linear bool) {
	c.Extrapolates = trees || linear
	if c.Sealed && !trees && c.Outside == "" {
		c.Outside = spec.OutsideRefuse
	}
	number := func(s Slot) bool { return s.Kind == SlotNumber }
	if linear && !trees && c.warns() && !c.picture && slices.ContainsFunc(c.Slots, number) {
		c.Headroom = headroomBits
		c.LayOut()
	}
}

// AllowOutsideSquares is [Client.AllowOutside] for a model that has turned out to be linear in the
// columns and their squares. It reports whether it has changed the slots.
func (c *Client) AllowOutsideSquares() bool {
	if c.Extrapolates {
		return false
	}

	c.Extrapolates = true
	if !c.warns() || c.picture {
		return false
	}

	c.Headroom = squaresHeadroomBits
	c.LayOut()
	return true
}

// warns reports whether clients answer a number outside its range, with a warning.
func (c *Client) warns() bool {
	return c.Outside == spec.OutsideWarn || c.Outside == "" && c.Extrapolates
}

// NumberSlot returns the slot that holds a column's range, and the headroom, within [-1, 1].
func (c *Client) NumberSlot(at int) Slot {
	col := &c.Columns[at]
	largest := max(math.Abs(col.Low), math.Abs(col.High))
	s := Slot{Kind: SlotNumber, Column: at, Shift: num.ShiftFor(largest)}
	switch half := num.ShiftFor((col.High - col.Low) / 2); {
	case c.Headroom > 0 && col.Low == col.High:
		s.Shift = max(s.Shift, 0)
	case half < s.Shift-1: // The numbers are far from 0, as years are.
		s.Shift = half
		s.Middle = (col.Low + col.High) / 2
	case half < s.Shift && c.Sealed: // The slot may be the only limit on the numbers.
		s.Shift = half
		s.Middle = (col.Low + col.High) / 2
	}

	if indicator := col.Formula != nil && col.Whole && col.Low == 0 && col.High == 1; !indicator {
		s.Shift += c.Headroom
	}
	return s
}

// Ranged reports whether the column's range applies to requests. Numbers that only select a
// category have none.
func (c *Column) Ranged() bool {
	return c.Numeric() && c.Use != ColumnUnused && !c.Unbounded &&
		(c.Codes == nil || c.Use == ColumnSent)
}

// Clamped reports whether the recipe clamps a column's numbers to its range. A column with a
// sentinel is clamped only after the imputer, as a computed column. A sealed recipe also clamps the
// numbers that clients refuse, so that its bounds hold even if someone edits the module's texts.
func (c *Client) Clamped(col *Column) bool {
	if _, sentinel := col.Sentinel(); sentinel || !col.Ranged() {
		return false
	}
	return c.Outside == spec.OutsideClamp ||
		c.Sealed && c.Outside == spec.OutsideRefuse && col.asked() && c.StatesRanges()
}

// Clamps returns the lines that clamp numbers to their ranges.
func (c *Client) Clamps() (out []recipe.Line) {
	for _, col := range c.Columns {
		if c.Clamped(&col) {
			out = append(out, &recipe.Clamp{Of: col.Value(), Least: col.Low, Most: col.High})
		}
	}
	return out
}
