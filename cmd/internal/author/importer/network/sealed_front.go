package network

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// The steps before a model's first weights can have trained parameters: imputed values, bin edges,
// quantiles, or a scaler before a power. A sealed recipe must not show them. If such a step reads
// one column, the client sends that column instead, and the step becomes part of the first weights.

// scan is a function of a number, sampled over the column's range.
type scan struct {
	x []float32
	y []float64
}

// scan samples a function on an even grid, and at the numbers of the rows. It skips a sentinel.
func (a *axis) scan(of func(inputs.Cell) float64) *scan {
	const points = 512
	x := slices.Clone(a.distinct)
	for i := range points + 1 {
		x = append(x, float32(a.col.Low+float64((a.col.High-a.col.Low)*float64(i)/points)))
	}

	for _, code := range a.col.Codes {
		x = append(x, float32(code))
	}

	if a.col.Low == a.col.High { // A line needs a second point.
		x = append(x, float32(a.col.Low+max(1, math.Abs(a.col.Low))))
	}

	slices.Sort(x)
	s := &scan{}
	for _, v := range slices.Compact(x) {
		if y := of(inputs.Cell{Number: float64(v)}); num.Finite(y) &&
			v != float32(a.col.MissingNumber()) {
			s.x, s.y = append(s.x, v), append(s.y, y)
		}
	}

	return s
}

// line returns the slope and the offset of the function if it is affine.
func (s *scan) line() (slope, offset float64, ok bool) {
	last := len(s.x) - 1
	if last < 1 {
		return 0, 0, false
	}

	slope = (s.y[last] - s.y[0]) / (float64(s.x[last]) - float64(s.x[0]))
	offset = s.y[0] - float64(slope*float64(s.x[0]))
	tolerance := num.Tolerance * num.MaxAbs(s.y)
	for i, x := range s.x {
		if math.Abs(float64(slope*float64(x))+offset-s.y[i]) > tolerance {
			return 0, 0, false
		}
	}

	return slope, offset, true
}

// hiddenSlot is a slot of the client's vector that the node computes instead.
type hiddenSlot struct {
	index   int
	formula *inputs.Formula
	of      func(inputs.Cell) float64
	// scan is nil for a function of a category.
	scan *scan
}

// bends reports whether a function of a number leaves its line anywhere, except at the number that
// stands for a missing value.
func (h hiddenSlot) bends(sentinel float64) bool {
	_, _, straight := h.scan.line()
	return !straight || h.formula.Bends(sentinel)
}

// hiddenSlots returns the slots with secret formulas by the axes of their sources, which are in the
// order of the slots.
func (s *search) hiddenSlots(
	t *inputs.Table,
) (axes []*axis, hidden map[*axis][]hiddenSlot, err error) {
	c := t.Client
	slots := c.Slots
	hidden = make(map[*axis][]hiddenSlot)
	for i, own := range slots {
		g, err := c.FunctionOf(own.Column)
		if err != nil {
			return nil, nil, err
		}

		f := c.Columns[own.Column].Formula
		if g.IsIdentity() || f.Indicates() {
			continue
		}

		at := slices.IndexFunc(axes, func(a *axis) bool { return a.column == g.Source })
		if at < 0 {
			at, axes = len(axes), append(axes, newAxis(t, s.Known, g.Source))
		}

		h := hiddenSlot{index: i, formula: f}
		h.of = func(v inputs.Cell) float64 { return slotElement(own, g.At(v), slots) }
		if axes[at].col.Numeric() {
			h.scan = axes[at].scan(h.of)
		}

		hidden[axes[at]] = append(hidden[axes[at]], h)
	}

	return axes, hidden, nil
}

// slotElement returns the slot's element for a number. An infinite one counts as the end of the
// slot.
func slotElement(s inputs.Slot, v float64, all []inputs.Slot) float64 {
	switch {
	case s.Kind == inputs.SlotEmpty:
		return float64(num.Bit(math.IsNaN(v)))
	case s.Kind == inputs.SlotSquare:
		root := slotElement(all[s.Of], v, all)
		return root * root
	case math.IsNaN(v):
		return 0
	case math.IsInf(v, 0):
		return math.Copysign(1, v)
	}
	return math.Ldexp(v-s.Middle, -s.Shift)
}

// conceal rewrites the network for a client's vector without secret formulas. A column whose
// formulas are affine apart from a missing value is sent as a number, and any other on a grid.
func (s *search) conceal(t *inputs.Table) error {
	c := t.Client
	axes, hidden, err := s.hiddenSlots(t)
	if err != nil || len(axes) == 0 {
		return err
	}

	r := &rewriting{slots: len(c.Slots)}
	r.keep(c.Slots, hidden)
	var stepped []*axis
	for _, a := range axes {
		if !r.addAffine(c, a, hidden[a]) {
			stepped = append(stepped, a)
		}
		bends := func(h hiddenSlot) bool { return h.bends(a.col.MissingNumber()) }
		if a.col.Ranged() && (slices.Contains(stepped, a) || slices.ContainsFunc(hidden[a], bends)) {
			s.ranged = a.col.Name
		}
	}

	const stepsPerColumn = 128
	r.to = newGrids(stepped).choose(r.to, min(stepsPerColumn*len(stepped), spec.GridMax/2))
	for _, a := range stepped {
		cells := a.cells()
		for _, h := range hidden[a] {
			values := make([]float64, len(cells))
			row := make([]float64, len(r.to))
			for k, v := range cells {
				values[k] = h.of(v)
			}
			r.constants[h.index] = a.addFunction(row, values, 1)
			for i, w := range row {
				r.add(h.index, i, w)
			}
		}
	}

	if slices.ContainsFunc(r.to, func(s inputs.Slot) bool { return s.Kind == inputs.SlotStep }) {
		s.ranged = cmp.Or(s.ranged, stepped[0].col.Name)
		s.Judge.Notes = append(s.Judge.Notes, fmt.Sprintf("the first steps (%s) have trained "+
			"parameters, so the node computes them on the grid, with one value for each cell",
			show.List(c.Steps())))
		if len(s.network.layers) == 1 {
			s.Judge.Warnings = append(s.Judge.Warnings, "the answers are approximate, because a number "+
				"near the edge of a bin can get the neighbouring bin's weight; for exact bins, pass "+
				"additive=True to Python's export, or import the model as PMML or as a table of bins")
		}
	}

	r.apply(s.network)
	c.Send(r.to)
	return nil
}

// rewriting expresses each slot of the client's vector as an affine function of a new vector.
type rewriting struct {
	slots     int
	to        []inputs.Slot
	weights   [][]slotWeight
	constants []float64
}

func (r *rewriting) add(old, to int, w float64) {
	if w != 0 {
		r.weights[old] = append(r.weights[old], slotWeight{to, w})
	}
}

// keep copies the slots that are not hidden.
func (r *rewriting) keep(slots []inputs.Slot, hidden map[*axis][]hiddenSlot) {
	r.weights, r.constants = make([][]slotWeight, r.slots), make([]float64, r.slots)
	gone := make(map[int]bool)
	for _, list := range hidden {
		for _, h := range list {
			gone[h.index] = true
		}
	}

	for i, s := range slots {
		if gone[i] {
			continue
		}
		if s.Kind == inputs.SlotSquare {
			s.Of = r.weights[s.Of][0].slot
		}
		r.add(i, len(r.to), 1)
		r.to = append(r.to, s)
	}
}

// addAffine sends the column of an axis as a number if all its functions are affine, and reports
// whether they are.
func (r *rewriting) addAffine(c *inputs.Client, a *axis, hidden []hiddenSlot) bool {
	curved := func(h hiddenSlot) bool {
		_, _, ok := h.scan.line()
		return !ok
	}

	if _, ok := a.col.Sentinel(); ok || !a.col.Ranged() || slices.ContainsFunc(hidden, curved) {
		return false
	}

	number := c.NumberSlot(a.column)
	first := len(r.to)
	r.to = append(r.to, number)
	if a.optional() {
		r.to = append(r.to, inputs.Slot{Kind: inputs.SlotEmpty, Column: a.column})
	}

	for _, h := range hidden {
		slope, offset, _ := h.scan.line()
		r.constants[h.index] = float64(slope*number.Middle) + offset
		r.add(h.index, first, math.Ldexp(slope, number.Shift))
		if a.optional() {
			r.add(h.index, first+1, h.of(inputs.Cell{Number: math.NaN()})-r.constants[h.index])
		}
	}

	return true
}

// apply rewrites the matrices of the client's vector.
func (r *rewriting) apply(n *network) {
	for _, l := range n.layers {
		for _, a := range l.arguments {
			for i, p := range a.Parts {
				if p.Atom != split.ClientVector {
					continue
				}

				out := num.Matrix{Atom: split.ClientVector, Rows: p.Rows}.Widened(len(r.to))
				p.Each(func(row, col int, w *float64) {
					a.Offset[row] += float64(*w * r.constants[col])
					for _, to := range r.weights[col] {
						out.Weights[row*out.Cols+to.slot] += float64(*w * to.weight)
					}
				})

				a.Parts[i] = out
			}
		}
	}
}
