package network

import (
	"math"
	"slices"
	"sort"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

// The client of a sealed Brain must not know the model's thresholds. It compares a number with all
// points of a grid of round numbers instead, and so tells the node in which cell the number lies.
// Any function of the cell is linear in those comparisons, so the thresholds become weights.
//
// The choice of a grid ignores where the thresholds lie within a column's range: a grid that suits
// them would point to them. It follows from the rows, and from how much the column matters.

// axis divides the values of one column into cells: its categories, or the intervals between the
// edges of a grid and, last, a missing number.
type axis struct {
	column int
	col    *inputs.Column
	// edges ascend. With reached, a number that equals a round one counts as above it, and the edge is
	// the float32 before.
	edges   []float32
	reached bool
	// values are the sorted numbers of the known rows, and distinct the same without repetitions. All
	// are multiples of resolution, unless that is 0.
	values, distinct []float32
	resolution       float64
	// weight is the column's effect on the scores. below and above report that the model has a
	// threshold beyond that end of the range.
	weight       float64
	below, above bool
	// sentinels are the numbers that the model takes for missing values. Each has a cell of its own.
	sentinels []float32
	// first is the index of the first slot.
	first int
}

func newAxis(t *inputs.Table, known []int, at int) *axis {
	a := &axis{column: at, col: &t.Client.Columns[at], weight: 0x1p-20}
	if !a.col.Numeric() {
		return a
	}
	if v, ok := a.col.Sentinel(); ok {
		a.sentinels = []float32{float32(v)}
	}

	for _, row := range known {
		if v := t.Rows[row][at].Number; num.Finite(v) {
			a.values = append(a.values, float32(v))
		}
	}

	slices.Sort(a.values)
	a.distinct = slices.Compact(slices.Clone(a.values))
	for digits := 0; digits <= 6 && a.resolution == 0 && len(a.values) > 0; digits++ {
		unit := math.Pow10(digits)
		between := func(v float32) bool { return float32(math.Round(float64(v)*unit)/unit) != v }
		if !slices.ContainsFunc(a.distinct, between) {
			a.resolution = 1 / unit
		}
	}

	return a
}

// isolate gives numbers a cell of their own, unless they are categories.
func (a *axis) isolate(numbers ...float64) {
	for _, v := range numbers {
		if num.Finite(v) && !slices.Contains(a.col.Codes, v) &&
			!slices.Contains(a.sentinels, float32(v)) {
			a.sentinels = append(a.sentinels, float32(v))
		}
	}
}

// optional reports whether the axis has a cell for a missing number.
func (a *axis) optional() bool { return a.col.Numeric() && a.col.Empty && a.col.Absent == "" }

// slots returns the slots that tell the cell. They are all 0 for the first.
func (a *axis) slots() (out []inputs.Slot) {
	for _, v := range a.col.Values[min(1, len(a.col.Values)):] {
		out = append(out, inputs.Slot{Kind: inputs.SlotValue, Column: a.column, Value: v})
	}

	for _, edge := range a.edges {
		out = append(out,
			inputs.Slot{Kind: inputs.SlotStep, Column: a.column, Edge: edge, Reached: a.reached})
	}

	if a.optional() {
		out = append(out, inputs.Slot{Kind: inputs.SlotEmpty, Column: a.column})
	}
	return out
}

// cells returns a typical value of each cell.
func (a *axis) cells() (out []inputs.Cell) {
	for _, v := range a.col.Values {
		out = append(out, inputs.Cell{Text: v})
	}

	for k := 0; a.col.Numeric() && k <= len(a.edges); k++ {
		typical, _ := a.typical(a.edges, k)
		out = append(out, inputs.Cell{Number: float64(typical)})
	}

	if a.optional() {
		out = append(out, inputs.Cell{Number: math.NaN()})
	}
	return out
}

// addFunction adds by times a function with a value for each cell to a row of weights, and returns
// the constant that remains.
func (a *axis) addFunction(row, values []float64, by float64) float64 {
	for k, v := range values[1:] {
		base := values[0]
		if k < len(a.edges) {
			base = values[k]
		}
		row[a.first+k] += float64(by * (v - base))
	}
	return float64(by * values[0])
}

// ends returns the ends of cell k of a grid. The cell excludes the lower one. An outer cell ends
// with the column's range, or else a little beyond its edge.
func (a *axis) ends(edges []float32, k int) (low, high float32) {
	room := float32(num.RoundStep(a.col.High - a.col.Low))
	low = min(num.Before(float32(a.col.Low)), edges[0]-room)
	if k > 0 {
		low = edges[k-1]
	}

	high = max(float32(a.col.High), edges[len(edges)-1]+room)
	if k < len(edges) {
		high = edges[k]
	}
	return low, high
}

// typical returns the number that stands for cell k of a grid, and whether the rows' resolution
// allows no other.
func (a *axis) typical(edges []float32, k int) (v float32, only bool) {
	const several = 3
	low, high := a.ends(edges, k)
	only = float64(high)-float64(low) <= 1.01*a.resolution
	if only && a.reached {
		return num.After(low), true
	}

	from := atMost(a.values, low)
	to := atMost(a.values, high)
	switch {
	case only:
		return high, true
	case to-from >= several:
		return a.values[(from+to)/2], false
	case k == 0:
		return high, false
	case k == len(edges):
		return num.After(low), false
	}

	return max(low/2+high/2, num.After(low)), false
}

// atMost returns how many of the sorted values are at most v.
func atMost(values []float32, v float32) int {
	return sort.Search(len(values), func(i int) bool { return values[i] > v })
}

// rank estimates how many different numbers are at most v, up to a constant. It interpolates
// between those of the rows, and adds a uniform distribution over the range.
func (a *axis) rank(v float32) float64 {
	n := atMost(a.distinct, v)
	rank := float64(n)
	if n > 0 && n < len(a.distinct) {
		rank += (float64(v) - float64(a.distinct[n-1])) / float64(a.distinct[n]-a.distinct[n-1])
	}
	position := (float64(v) - a.col.Low) / max(a.col.High-a.col.Low, 0x1p-60)
	return rank + float64(uniformWeight*float64(len(a.distinct)+1)*min(max(position, 0), 1))
}

// wrong estimates how many rows a grid puts on the wrong side of a threshold that is distributed as
// the column's different numbers are, times the weight as a power of two.
func (a *axis) wrong(edges []float32) (sum float64) {
	for k := range len(edges) + 1 {
		typical, only := a.typical(edges, k)
		if only {
			continue
		}
		low, high := a.ends(edges, k)
		different := a.rank(high) - a.rank(low)
		// Rows that repeat the typical number are on the right side of every threshold.
		repeated := a.repeats(low, high) - a.repeats(num.Before(typical), typical)
		sum += float64(different * (different + float64(repeated)))
	}
	return math.Ldexp(sum, num.ShiftFor(a.weight)) / float64(len(a.distinct)+1)
}

// repeats returns how many rows above low and at most high repeat an earlier number.
func (a *axis) repeats(low, high float32) int {
	return atMost(a.values, high) - atMost(a.values, low) -
		(atMost(a.distinct, high) - atMost(a.distinct, low))
}

// ladder returns the grids of the column, the coarsest first.
func (a *axis) ladder() *ladder {
	k := &ladder{column: a.column}
	const decades = 7
	width := max(a.col.High-a.col.Low, 0x1p-60)
	for _, growth := range []float64{1.0 / 2, 1.0 / 8, 1.0 / 32, 1.0 / 128, 1.0 / 512, 0} {
		for step := roundBelow(width); step > width/math.Pow10(decades); step = roundBelow(step * 0.9) {
			edges := a.grid(max(step, a.resolution), growth)
			if edges == nil {
				break
			}
			k.edges, k.wrong = append(k.edges, edges), append(k.wrong, a.wrong(edges))
			if step <= a.resolution {
				break
			}
		}
	}

	return k
}

// roundBelow returns the largest number up to v that is 1, 2 or 5 times a power of ten.
func roundBelow(v float64) float64 {
	const exact = 1 + 1e-9
	unit := math.Pow10(int(math.Floor(math.Log10(v * exact))))
	for _, digit := range []float64{5, 2} {
		if digit*unit <= v*exact {
			return digit * unit
		}
	}
	return unit
}

// grid returns round numbers over the column's range that are step apart, or about growth times
// their size if that is more. It returns nil if they are too many.
func (a *axis) grid(step, growth float64) []float32 {
	var points []float64
	for x, by := a.col.Low, step; len(points) == 0 || points[len(points)-1] < a.col.High; {
		if size := math.Abs(x) * growth; growth > 0 && (size < by || size >= 2*by) {
			by = max(step, roundBelow(max(size, step)))
		}
		x = math.Floor(x/by+1e-6) + float64(num.Bit(points != nil))
		if len(points) == spec.GridMax {
			return nil
		}
		x *= by
		points = append(points, x)
	}

	var edges []float32
	for _, x := range slices.Concat(points, a.outer(), a.col.Codes) {
		edge := float32(math.Round(x/step*1e3) / 1e3 * step)
		if a.reached {
			edge = num.Before(edge)
		}
		edges = append(edges, num.Writable(edge))
	}

	for _, v := range a.sentinels {
		edges = append(edges, num.Writable(num.Before(v)), num.Writable(v))
	}

	slices.Sort(edges)
	return slices.Compact(edges)
}

// outer returns a few points beyond each end of the column's range that a threshold lies beyond.
func (a *axis) outer() (points []float64) {
	for _, steps := range []float64{1, 2, 4, 8, 16, 32} {
		by := float64(steps * num.RoundStep(a.col.High-a.col.Low))
		if a.below {
			points = append(points, a.col.Low-by)
		}
		if a.above {
			points = append(points, a.col.High+by)
		}
	}
	return points
}

// grids chooses the grids of several axes.
type grids struct {
	axes []*axis
	// ladders has an entry for each axis of numbers.
	ladders []*ladder
}

func newGrids(axes []*axis) *grids {
	g := &grids{axes: axes}
	for _, a := range axes {
		if a.col.Numeric() {
			g.ladders = append(g.ladders, a.ladder())
		}
	}
	return g
}

// choose gives the axes the best grids with about total slots in all, and appends those to slots.
func (g *grids) choose(slots []inputs.Slot, total int) []inputs.Slot {
	for _, a := range g.axes {
		total -= max(len(a.col.Values)-1, num.Bit(a.optional()))
	}

	refine(g.ladders, 0, total)
	ladders := g.ladders
	for _, a := range g.axes {
		if a.col.Numeric() {
			a.edges = ladders[0].edges[ladders[0].level]
			ladders = ladders[1:]
		}
		a.first, slots = len(slots), append(slots, a.slots()...)
	}

	return slots
}
