package importer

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
func (t *table) measure(m *onnx.Model, declared map[string][2]float64) {
	c := t.client
	rows := t.measureColumns()
	convolves := slices.ContainsFunc(m.Nodes, func(n *onnx.Node) bool { return n.Op == "Conv" })
	c.picture = len(c.inputs) == 1 && (len(c.inputs[0].Shape) > 1 || convolves)
	if c.picture || c.saturates(rows) {
		c.shareRanges(c.rangeCount(m, rows))
	}
	c.declare(declared)
	c.widenComputed(rows)
}

// measureColumns gives each column of numbers its own range, and returns the rows that it used.
func (t *table) measureColumns() (rows [][]cell) {
	for _, at := range cut(len(t.rows)).known {
		rows = append(rows, t.rows[at])
	}

	for i := range t.client.columns {
		col := &t.client.columns[i]
		if !col.numeric() {
			continue
		}
		values := finiteIn(rows, i)
		if v, ok := col.sentinel(); ok && col.use != columnSent {
			values = slices.DeleteFunc(values, func(x float64) bool { return float32(x) == float32(v) })
		}
		col.measure(append(values, col.codes...))
	}
	return rows
}

// declare sets the ranges of [spec.Options.Ranges].
func (c *client) declare(ranges map[string][2]float64) {
	for i := range c.columns {
		col := &c.columns[i]
		r, ok := ranges[col.name]
		switch {
		case !ok || col.formula != nil:
		case num.Finite(r[0]) && num.Finite(r[1]):
			col.low, col.high = r[0], r[1]
		default:
			col.unbounded = col.use == columnRead
		}
	}
}

// finiteIn returns the finite numbers of a column.
func finiteIn(rows [][]cell, column int) (values []float64) {
	for _, row := range rows {
		if v := row[column].number; num.Finite(v) {
			values = append(values, v)
		}
	}
	return values
}

// measure sets a column's range from its numbers. The ends are round numbers with some room, so
// that they say little of the rows.
func (c *column) measure(values []float64) {
	if len(values) == 0 {
		values = []float64{0}
	}
	low, high := slices.Min(values), slices.Max(values)
	c.whole = !slices.ContainsFunc(values, func(v float64) bool { return v != math.Trunc(v) })
	const codes = 10 // So few whole numbers are codes rather than quantities.
	if c.whole && high-low < codes {
		c.low, c.high = low, high
		return
	}
	step := num.RoundStep(high - low)
	c.low = num.RoundTo((math.Floor(low/step)-1)*step, step)
	c.high = num.RoundTo((math.Ceil(high/step)+1)*step, step)
	if low >= 0 {
		c.low = max(c.low, 0)
	}
	if high <= 0 {
		c.high = min(c.high, 0)
	}
}

// saturates reports whether the columns look like the pixels of a flattened picture: there are
// many, and a good part of them reach the smallest and the largest number of all.
func (c *client) saturates(rows [][]cell) bool {
	const fewest, part, near = 32, 4, 0.05
	var lows, highs []float64
	for i, col := range c.columns {
		if values := finiteIn(rows, i); col.asked() && values != nil {
			lows, highs = append(lows, slices.Min(values)), append(highs, slices.Max(values))
		}
	}
	if len(c.inputs) != 1 || len(lows) < fewest {
		return false
	}
	low, high, reach := slices.Min(lows), slices.Max(highs), 0
	for i := range lows {
		reach += num.Bit(highs[i]-lows[i] >= (1-near)*(high-low))
	}
	return part*reach >= len(lows)
}

// rangeCount returns the number of features if the input is a sequence whose features differ widely
// in scale, and otherwise 1. A feature that is nearly always the same is no evidence: it may be the
// border of a picture whose rows are the time steps.
func (c *client) rangeCount(m *onnx.Model, rows [][]cell) int {
	const widely, tail = 16, 20
	shape := c.inputs[0].Shape
	if len(shape) != 2 || shape[1] < 2 || !slices.ContainsFunc(m.Nodes, graph.IsRecurrent) {
		return 1
	}
	features := make([][]float64, shape[1])
	for i, col := range c.columns {
		if f := col.at % len(features); col.formula == nil {
			features[f] = append(features[f], finiteIn(rows, i)...)
		}
	}
	low, high, narrowest := math.Inf(1), math.Inf(-1), math.Inf(1)
	for _, v := range features {
		if len(v) == 0 {
			continue
		}
		slices.Sort(v)
		last := len(v) - 1
		if low, high = min(low, v[0]), max(high, v[last]); v[last/tail] < v[last-last/tail] {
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
func (c *client) shareRanges(n int) {
	low, high := slices.Repeat([]float64{math.Inf(1)}, n), slices.Repeat([]float64{math.Inf(-1)}, n)
	for _, col := range c.columns {
		if !col.numeric() {
			return
		}
		if f := col.at % n; col.formula == nil {
			low[f], high[f] = min(low[f], col.low), max(high[f], col.high)
		}
	}
	for i := range c.columns {
		if col := &c.columns[i]; col.formula == nil {
			col.low, col.high = low[col.at%n], high[col.at%n]
		}
	}
}

// widenComputed extends the ranges of the computed columns to requests that the rows lack: those
// with a rare category, a missing value, or numbers at the ends of their ranges. A computed column
// stays optional only if it is missing for one of these or for an unknown code; clients refuse any
// other request for which it is. They do not compute a secret column, which so stays optional.
func (c *client) widenComputed(rows [][]cell) {
	if len(c.front.calculator.order) == 0 {
		return
	}
	rare, extreme := c.unusualRows(rows)
	unknown := [][]cell{c.withUnknownCodes(rows[0])}
	for i := range c.columns {
		col := &c.columns[i]
		if col.formula == nil {
			continue
		}
		gap := func(row []cell) bool { return math.IsNaN(row[i].number) }
		col.empty = col.empty && (c.sealed && col.formula.secret() ||
			slices.ContainsFunc(slices.Concat(rows, rare, unknown), gap))
		// A step such as a logarithm can be far steeper at the end of a range than among the rows.
		// Following it there would cost all rows their precision.
		const spans = 2
		room := spans * (col.high - col.low)
		values := slices.Concat(finiteIn(rows, i), finiteIn(rare, i))
		for _, v := range finiteIn(extreme, i) {
			if room > 0 {
				v = min(max(v, col.low-room), col.high+room)
			}
			values = append(values, v)
		}
		if col.measure(values); col.low == col.high {
			col.low, col.high = min(col.low, 0), max(col.high, 1)
		}
	}
}

// withUnknownCodes returns a copy of a row in which no code is one that the model knows.
func (c *client) withUnknownCodes(row []cell) []cell {
	row = slices.Clone(row)
	for i, col := range c.columns {
		if col.values == nil && len(col.codes) > 0 {
			row[i].number = 2*num.MaxAbs(col.codes) + 1
		}
	}
	c.compute(row, false)
	return row
}

// unusualRows varies the rows. The rare ones have all categories and missing values between them,
// and the extreme ones have numbers at the ends of their ranges.
func (c *client) unusualRows(rows [][]cell) (rare, extreme [][]cell) {
	const phases, fewest, most = 4, 32, 1024
	count := fewest
	for _, col := range c.columns {
		if col.use == columnRead {
			count = max(count, min(len(col.values)+len(col.codes), most))
		}
	}
	for n := range count {
		odd, far := slices.Clone(rows[n%len(rows)]), slices.Clone(rows[n%len(rows)])
		for i, col := range c.columns {
			phase := (n + i*(n/phases)) % phases
			switch {
			case col.values != nil:
				odd[i].text = col.values[n%len(col.values)]
			case col.codes != nil:
				odd[i].number = col.codes[n%len(col.codes)]
			case phase == 0:
				far[i].number = col.low
			case phase == 1:
				far[i].number = col.high
			case phase == 2 && col.empty:
				odd[i].number = col.missingNumber()
			}
		}
		c.compute(odd, false)
		if rare = append(rare, odd); n < fewest {
			c.compute(far, false)
			extreme = append(extreme, far)
		}
	}
	return rare, extreme
}

// allowOutside decides whether the model answers numbers outside the ranges. Trees and linear
// models answer them exactly; a linear model needs headroom in the vector for that.
func (c *client) allowOutside(trees, linear bool) {
	c.extrapolates = trees || linear
	if c.sealed && !trees && c.outside == "" {
		c.outside = spec.OutsideRefuse
	}
	number := func(s slot) bool { return s.kind == slotNumber }
	if linear && !trees && c.warns() && !c.picture && slices.ContainsFunc(c.slots, number) {
		c.headroom = headroomBits
		c.layOut()
	}
}

// allowOutsideSquares is [client.allowOutside] for a model that has turned out to be linear in the
// columns and their squares. It reports whether it has changed the slots.
func (c *client) allowOutsideSquares() bool {
	if c.extrapolates {
		return false
	}
	if c.extrapolates = true; !c.warns() || c.picture {
		return false
	}
	c.headroom = squaresHeadroomBits
	c.layOut()
	return true
}

// warns reports whether clients answer a number outside its range, with a warning.
func (c *client) warns() bool {
	return c.outside == spec.OutsideWarn || c.outside == "" && c.extrapolates
}

// numberSlot returns the slot that holds a column's range, and the headroom, within [-1, 1].
func (c *client) numberSlot(at int) slot {
	col := &c.columns[at]
	largest := max(math.Abs(col.low), math.Abs(col.high))
	s := slot{kind: slotNumber, column: at, shift: num.ShiftFor(largest)}
	switch half := num.ShiftFor((col.high - col.low) / 2); {
	case c.headroom > 0 && col.low == col.high:
		s.shift = max(s.shift, 0)
	case half < s.shift-1: // The numbers are far from 0, as years are.
		s.shift, s.middle = half, (col.low+col.high)/2
	case half < s.shift && c.sealed: // The slot may be the only limit on the numbers.
		s.shift, s.middle = half, (col.low+col.high)/2
	}
	if indicator := col.formula != nil && col.whole && col.low == 0 && col.high == 1; !indicator {
		s.shift += c.headroom
	}
	return s
}

// ranged reports whether the column's range applies to requests. Numbers that only select a
// category have none.
func (c *column) ranged() bool {
	return c.numeric() && c.use != columnUnused && !c.unbounded &&
		(c.codes == nil || c.use == columnSent)
}

// clamped reports whether the recipe clamps a column's numbers to its range. A column with a
// sentinel is clamped only after the imputer, as a computed column. A sealed recipe also clamps the
// numbers that clients refuse, so that its bounds hold even if someone edits the module's texts.
func (c *client) clamped(col *column) bool {
	if _, sentinel := col.sentinel(); sentinel || !col.ranged() {
		return false
	}
	return c.outside == spec.OutsideClamp ||
		c.sealed && c.outside == spec.OutsideRefuse && col.asked() && c.statesRanges()
}

// clamps returns the lines that clamp numbers to their ranges.
func (c *client) clamps() (out []recipe.Line) {
	for _, col := range c.columns {
		if c.clamped(&col) {
			out = append(out, &recipe.Clamp{Of: col.value(), Least: col.low, Most: col.high})
		}
	}
	return out
}
