package importer

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/internal/recipe"
)

// The steps before a model's first weights can have trained parameters: imputed values, bin edges,
// quantiles, or a scaler before a power. A sealed recipe must not show them. If such a step reads
// one column, the client sends that column instead, and the step becomes part of the first weights.

// secret reports whether a formula has a parameter that training may have chosen.
func (f *formula) secret() bool {
	return slices.ContainsFunc(inOrder([]*formula{f}), func(f *formula) bool {
		for _, v := range f.codes {
			if trained(v) {
				return true
			}
		}
		return f.kind == formulaPick || f.kind == formulaCode && trained(f.number) ||
			slices.ContainsFunc(f.operands, f.secretOperand)
	})
}

// secretOperand reports whether an operand of f is a constant that training may have chosen.
func (f *formula) secretOperand(x *formula) bool {
	if x.kind != formulaConstant || !finite(x.number) {
		return false
	}
	switch f.op { //nolint:exhaustive // The other operators are arithmetic.
	case recipe.OpEqual: // It names a category or a sentinel.
		return false
	case recipe.OpLess, recipe.OpAtMost:
		return x.number != 0
	case recipe.OpPow:
		return !usualExponent(x.number)
	case recipe.OpIf:
		return f.operands[0].op == recipe.OpMissing || trained(x.number)
	}
	return trained(x.number)
}

// selects reports whether a formula would show which names of a published vocabulary the model
// knows. That is no secret if clients must refuse the others.
func (c *client) selects(f *formula) bool {
	return f.kind == formulaCode && c.columns[f.column].padded && !math.IsInf(f.number, 0)
}

// function is a column as a function of one column of the request.
type function struct {
	// source is that column, and calculator is nil if the function is the column itself.
	source     int
	calculator *calculator
	columns    []column
	row        []cell
}

// function returns the function that the node computes for a column. It is the identity unless the
// column has a secret formula.
func (c *client) function(at int) (*function, error) {
	g, f := &function{source: at, columns: c.columns}, c.columns[at].formula
	if f == nil || c.columns[at].banded || !f.secret() && !c.selects(f) {
		return g, nil
	}
	if names := c.readBy(f); len(names) != 1 {
		return nil, Problem{
			fmt.Sprintf("clients would combine the columns %s in the steps before the first weights (%s), "+
				"which makes the trained parameters of those steps public", list(names),
				list(c.front.operators)),
			"combine the raw columns before training, and declare each result with --formula" + orPublic,
		}
	}
	g.calculator, g.row = newCalculator([]*formula{f}), make([]cell, len(c.columns))
	for _, read := range g.calculator.order {
		if read.column >= 0 {
			g.source = read.column
		}
	}
	return g, nil
}

// isIdentity reports whether the function is its source column itself.
func (g *function) isIdentity() bool { return g.calculator == nil }

// constants returns the numbers in the formula of a function that is not the identity.
func (g *function) constants() (numbers []float64) {
	for _, f := range g.calculator.order {
		if f.kind == formulaConstant {
			numbers = append(numbers, f.number)
		}
	}
	return numbers
}

// sentinels returns the numbers that the function replaces with a missing value.
func (g *function) sentinels() (numbers []float64) {
	if g.calculator == nil {
		return nil
	}
	for _, f := range g.calculator.order {
		if f.kind != formulaOperation || f.op != recipe.OpIf || f.operands[0].op != recipe.OpEqual ||
			f.operands[1].kind != formulaConstant || !math.IsNaN(f.operands[1].number) {
			continue
		}
		for _, x := range f.operands[0].operands {
			if x.kind == formulaConstant && math.IsNaN(g.at(cell{number: x.number})) {
				numbers = append(numbers, x.number)
			}
		}
	}
	return numbers
}

// at returns the function's value. The value of a category itself is its index.
func (g *function) at(v cell) float64 {
	if g.calculator != nil {
		g.row[g.source] = v
		g.calculator.run(g.row, false)
		return g.calculator.values[len(g.calculator.values)-1]
	}
	if values := g.columns[g.source].values; values != nil {
		return float64(slices.Index(values, v.text))
	}
	return v.number
}

// scan is a function of a number, sampled over the column's range.
type scan struct {
	x []float32
	y []float64
}

// scan samples a function on an even grid, and at the numbers of the rows. It skips a sentinel.
func (a *axis) scan(of func(cell) float64) *scan {
	const points = 512
	x := slices.Clone(a.distinct)
	for i := range points + 1 {
		x = append(x, float32(a.col.low+float64((a.col.high-a.col.low)*float64(i)/points)))
	}
	for _, code := range a.col.codes {
		x = append(x, float32(code))
	}
	if a.col.low == a.col.high { // A line needs a second point.
		x = append(x, float32(a.col.low+max(1, math.Abs(a.col.low))))
	}
	slices.Sort(x)
	s := &scan{}
	for _, v := range slices.Compact(x) {
		if y := of(cell{number: float64(v)}); finite(y) && v != float32(a.col.missingNumber()) {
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
	tolerance := exact * most(s.y)
	for i, x := range s.x {
		if math.Abs(float64(slope*float64(x))+offset-s.y[i]) > tolerance {
			return 0, 0, false
		}
	}
	return slope, offset, true
}

// send makes slots the client's vector, and drops the formulas that they do not need.
func (c *client) send(slots []slot) {
	sent := make(map[int]bool)
	for _, s := range slots {
		sent[s.column] = true
	}
	var formulas []*formula
	for i := range c.columns {
		if col := &c.columns[i]; col.formula != nil && sent[i] {
			formulas = append(formulas, col.formula)
		} else if col.formula != nil {
			col.use = columnUnused
		}
	}
	c.slots, c.front.calculator = slots, newCalculator(formulas)
}

// hiddenSlot is a slot of the client's vector that the node computes instead.
type hiddenSlot struct {
	index   int
	formula *formula
	of      func(cell) float64
	// scan is nil for a function of a category.
	scan *scan
}

// bends reports whether a function of a number leaves its line anywhere, except at the number that
// stands for a missing value.
func (h hiddenSlot) bends(sentinel float64) bool {
	_, _, straight := h.scan.line()
	return !straight || h.formula.bends(sentinel)
}

// bends reports whether a formula has a step that is not linear, other than the test for the number
// that stands for a missing value.
func (f *formula) bends(sentinel float64) bool {
	return slices.ContainsFunc(inOrder([]*formula{f}), func(f *formula) bool {
		constant := func(x *formula) bool { return x.kind == formulaConstant }
		switch f.op { //nolint:exhaustive // The other operators are not linear.
		case "", recipe.OpAdd, recipe.OpSub, recipe.OpSingle, recipe.OpMissing, recipe.OpIf:
			return f.kind == formulaPick
		case recipe.OpMul:
			return !slices.ContainsFunc(f.operands, constant)
		case recipe.OpDiv:
			return !constant(f.operands[1])
		case recipe.OpEqual:
			return !slices.ContainsFunc(f.operands, func(x *formula) bool {
				return constant(x) && float32(x.number) == float32(sentinel)
			}) && f.operands[0].op != recipe.OpMissing
		}
		return true
	})
}

// indicates reports whether a formula only tells whether a column has one of some codes. Those are
// public, so a client can compute it, and no grid makes a known code of 1.4.
func (f *formula) indicates() bool {
	flag := func(x *formula) bool {
		return x.op == recipe.OpIf || x.op == recipe.OpEqual ||
			x.kind == formulaConstant && !trained(x.number)
	}
	return flag(f) && !slices.ContainsFunc(inOrder([]*formula{f}), func(g *formula) bool {
		if g.op == recipe.OpIf {
			return !flag(g.operands[1]) || !flag(g.operands[2])
		}
		return g.kind != formulaConstant && g.kind != formulaColumn && !slices.Contains([]recipe.Operator{
			recipe.OpTrunc, recipe.OpSingle, recipe.OpEqual, recipe.OpMissing, recipe.OpMax,
		}, g.op)
	})
}

// hiddenSlots returns the slots with secret formulas by the axes of their sources, which are in the
// order of the slots.
func (s *search) hiddenSlots(t *table) (axes []*axis, hidden map[*axis][]hiddenSlot, err error) {
	c := t.client
	slots, hidden := c.slots, make(map[*axis][]hiddenSlot)
	for i, own := range slots {
		g, err := c.function(own.column)
		if err != nil {
			return nil, nil, err
		}
		f := c.columns[own.column].formula
		if g.isIdentity() || f.indicates() {
			continue
		}
		at := slices.IndexFunc(axes, func(a *axis) bool { return a.column == g.source })
		if at < 0 {
			at, axes = len(axes), append(axes, newAxis(t, s.known, g.source))
		}
		h := hiddenSlot{index: i, formula: f}
		h.of = func(v cell) float64 { return own.valueOf(g.at(v), slots) }
		if axes[at].col.numeric() {
			h.scan = axes[at].scan(h.of)
		}
		hidden[axes[at]] = append(hidden[axes[at]], h)
	}
	return axes, hidden, nil
}

// valueOf returns the slot's element for a number. An infinite one counts as the end of the slot.
func (s slot) valueOf(v float64, all []slot) float64 {
	switch {
	case s.kind == slotEmpty:
		return float64(btoi(math.IsNaN(v)))
	case s.kind == slotSquare:
		root := all[s.of].valueOf(v, all)
		return root * root
	case math.IsNaN(v):
		return 0
	case math.IsInf(v, 0):
		return math.Copysign(1, v)
	}
	return math.Ldexp(v-s.middle, -s.shift)
}

// conceal rewrites the network for a client's vector without secret formulas. A column whose
// formulas are affine apart from a missing value is sent as a number, and any other on a grid.
func (s *search) conceal(t *table) error {
	c := t.client
	axes, hidden, err := s.hiddenSlots(t)
	if err != nil || len(axes) == 0 {
		return err
	}
	r := &rewriting{slots: len(c.slots)}
	r.keep(c.slots, hidden)
	var stepped []*axis
	for _, a := range axes {
		if !r.addAffine(c, a, hidden[a]) {
			stepped = append(stepped, a)
		}
		bends := func(h hiddenSlot) bool { return h.bends(a.col.missingNumber()) }
		if a.col.ranged() && (slices.Contains(stepped, a) || slices.ContainsFunc(hidden[a], bends)) {
			s.ranged = a.col.name
		}
	}
	const stepsPerColumn = 128
	r.to = newGrids(stepped).choose(r.to, min(stepsPerColumn*len(stepped), stepsMax/2))
	for _, a := range stepped {
		cells := a.cells()
		for _, h := range hidden[a] {
			values, row := make([]float64, len(cells)), make([]float64, len(r.to))
			for k, v := range cells {
				values[k] = h.of(v)
			}
			r.constants[h.index] = a.addFunction(row, values, 1)
			for i, w := range row {
				r.add(h.index, i, w)
			}
		}
	}
	if slices.ContainsFunc(r.to, func(s slot) bool { return s.kind == slotStep }) {
		s.ranged = cmp.Or(s.ranged, stepped[0].col.name)
		s.judge.notes = append(s.judge.notes, fmt.Sprintf("the first steps (%s) have trained "+
			"parameters, so the node computes them on the grid, with one value for each cell",
			list(c.steps())))
		if len(s.network.layers) == 1 {
			s.judge.warnings = append(s.judge.warnings, "the answers are approximate, because a number "+
				"near the edge of a bin can get the neighbouring bin's weight; for exact bins, pass "+
				"additive=True to Python's export, or import the model as PMML or as a table of bins")
		}
	}
	r.apply(s.network)
	c.send(r.to)
	return nil
}

// rewriting expresses each slot of the client's vector as an affine function of a new vector.
type rewriting struct {
	slots     int
	to        []slot
	weights   [][]slotWeight
	constants []float64
}

func (r *rewriting) add(old, to int, w float64) {
	if w != 0 {
		r.weights[old] = append(r.weights[old], slotWeight{to, w})
	}
}

// keep copies the slots that are not hidden.
func (r *rewriting) keep(slots []slot, hidden map[*axis][]hiddenSlot) {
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
		if s.kind == slotSquare {
			s.of = r.weights[s.of][0].slot
		}
		r.add(i, len(r.to), 1)
		r.to = append(r.to, s)
	}
}

// addAffine sends the column of an axis as a number if all its functions are affine, and reports
// whether they are.
func (r *rewriting) addAffine(c *client, a *axis, hidden []hiddenSlot) bool {
	curved := func(h hiddenSlot) bool {
		_, _, ok := h.scan.line()
		return !ok
	}
	if _, ok := a.col.sentinel(); ok || !a.col.ranged() || slices.ContainsFunc(hidden, curved) {
		return false
	}
	number, first := c.numberSlot(a.column), len(r.to)
	if r.to = append(r.to, number); a.optional() {
		r.to = append(r.to, slot{kind: slotEmpty, column: a.column})
	}
	for _, h := range hidden {
		slope, offset, _ := h.scan.line()
		r.constants[h.index] = float64(slope*number.middle) + offset
		r.add(h.index, first, math.Ldexp(slope, number.shift))
		if a.optional() {
			r.add(h.index, first+1, h.of(cell{number: math.NaN()})-r.constants[h.index])
		}
	}
	return true
}

// apply rewrites the matrices of the client's vector.
func (r *rewriting) apply(n *network) {
	for _, l := range n.layers {
		for _, a := range l.arguments {
			for i, p := range a.parts {
				if p.atom != clientVector {
					continue
				}
				out := matrix{atom: clientVector, rows: p.rows}.widened(len(r.to))
				p.each(func(row, col int, w *float64) {
					a.offset[row] += float64(*w * r.constants[col])
					for _, to := range r.weights[col] {
						out.weights[row*out.cols+to.slot] += float64(*w * to.weight)
					}
				})
				a.parts[i] = out
			}
		}
	}
}
