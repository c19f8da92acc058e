package squeeze

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// doubler is the pass [PassDouble], double hoisting. A rotation ends with a division of both
// components by the special primes. Where rotated values are multiplied with constants and added
// up, as in a matrix, they can stay as they are before that division, extended, and the sum is
// divided once. If a sum is rotated again, only the component that is split into digits has to be
// divided.
//
// It decides for every value whether it is computed extended, when levels are known. It begins
// with all rotations and what is made of them, and then goes through the values, last one first,
// and puts each back where that leaves less work, until none is left.
type doubler struct {
	graph   *graph
	lev     *levels
	hoisted rotationCounts
	// extended tells of every value whether it is computed extended.
	extended []bool
	// normal, wide and turned count the users that need the value divided, those that need it
	// extended, and the rotations that divide component 1 themselves if the value is extended.
	normal, wide, turned []int
}

// doublerRounds bounds how often the values are gone through.
const doublerRounds = 8

// extend decides which values of a graph are computed extended. The outputs are not. With precise
// rules, a product of a rotation and a constant always is: dividing the rotation first would round
// at the smaller scale.
func extend(
	g *graph, lev *levels, hoisted rotationCounts, outputs []valueID, precise bool,
) *doubler {
	n := len(g.values)
	d := &doubler{
		graph: g, lev: lev, hoisted: hoisted, extended: make([]bool, n),
		normal: make([]int, n), wide: make([]int, n), turned: make([]int, n),
	}
	for id, v := range g.values {
		d.extended[id] = d.possible(valueID(id), v)
	}
	for _, id := range outputs {
		d.normal[id]++
	}
	for id := range g.values {
		d.use(valueID(id), 1)
	}
	for range doublerRounds {
		changed := false
		for id := n - 1; id >= 0; id-- {
			pinned := precise && g.values[id].op == opMulConst
			changed = d.extended[id] && !pinned && d.putBack(valueID(id)) || changed
		}
		if !changed {
			break
		}
	}
	return d
}

// possible reports whether a value can be computed extended for the sake of its operands.
func (d *doubler) possible(id valueID, v value) bool {
	if d.lev.of[id] == notNeeded || v.packing != abi.PackSlots || v.degree2 {
		return false
	}
	switch v.op {
	case opRotate:
		return true
	case opAdd, opSub:
		return d.keeps(id, v.a) || d.keeps(id, v.b)
	case opNeg:
		return d.keeps(id, v.a)
	case opMulConst:
		// A Program's matrix has so many diagonals for each baby step that transforming their
		// special limbs would cost more than the divisions.
		c := d.graph.constants[v.konst]
		return d.keeps(id, v.a) &&
			(c.arrangement == fhe.ArrangeComplex || !transformedOnUse(d.graph.params, c.period))
	default:
		return false
	}
}

// keeps reports whether a value can take an operand as it is, extended.
func (d *doubler) keeps(id, operand valueID) bool {
	return d.extended[operand] && d.lev.of[id] == d.lev.of[operand]
}

// use counts a value among the users of its operands, or takes it out again.
func (d *doubler) use(id valueID, by int) {
	if d.lev.of[id] == notNeeded {
		return
	}
	v := d.graph.values[id]
	for _, operand := range v.operands() {
		as := d.normal
		switch {
		case !d.extended[id] || d.lev.of[id] != d.lev.of[operand]:
		case v.op != opRotate:
			as = d.wide
		case !d.hoisted.hoisted(place{operand, d.lev.of[id]}):
			as = d.turned
		}
		as[operand] += by
	}
}

// divided reports whether an extended value is divided by itself, and not only its component 1
// by the rotation that takes it.
func (d *doubler) divided(id valueID) bool { return d.normal[id] > 0 || d.turned[id] > 1 }

// work counts what depends on the form of a value: what it takes by itself, and what it takes to
// bring it into the other form.
func (d *doubler) work(id valueID) int64 {
	if d.lev.of[id] == notNeeded {
		return 0
	}
	w, op := workAt(d.graph.params, d.lev.of[id]), d.graph.values[id].op
	if !d.extended[id] {
		total := int64(0)
		if op == opRotate {
			total = w.modDown()
		}
		if d.wide[id] > 0 {
			total += w.plaintextProduct()
		}
		return total
	}
	total := int64(d.turned[id]) * w.modDown() / 2
	if d.divided(id) {
		total = w.modDown()
	}
	if op == opMulConst {
		total += w.extended().plaintextProduct() - w.plaintextProduct()
	}
	return total
}

// putBack computes a value the usual way if that does not make more work.
func (d *doubler) putBack(id valueID) bool {
	operands := d.graph.values[id].operands()
	if len(operands) == 2 && operands[0] == operands[1] {
		operands = operands[:1]
	}
	around := func() int64 {
		total := d.work(id)
		for _, operand := range operands {
			total += d.work(operand)
		}
		return total
	}
	turn := func() {
		d.use(id, -1)
		d.extended[id] = !d.extended[id]
		d.use(id, 1)
	}
	before := around()
	turn()
	if around() <= before {
		return true
	}
	turn()
	return false
}

// isExtended reports whether a value is computed extended.
func (e *emitter) isExtended(id valueID) bool { return e.double != nil && e.double.extended[id] }

// take returns the register of an operand in the form that its user is computed in; bring is what
// brings it to the user's level.
func (e *emitter) take(user, operand valueID, bring func(valueID, int) fhe.Reg) fhe.Reg {
	level := e.lev.of[user]
	if !e.isExtended(user) {
		return bring(operand, level)
	}
	if r, ok := e.wide[operand]; ok && e.lev.of[operand] == level {
		return r
	}
	a := bring(operand, level)
	r, ok := e.widened[a]
	if !ok {
		r = e.unary(fhe.StepExtend, a)
		e.widened[a] = r
	}
	return r
}

// divide makes sure that there is a register of an extended value divided by P.
func (e *emitter) divide(id valueID) {
	at := place{id, e.lev.of[id]}
	if r, ok := e.wide[id]; ok {
		if _, ok := e.at[at]; !ok {
			e.at[at] = e.unary(fhe.StepModDown, r)
			e.note(id, e.at[at])
		}
	}
}

// keep remembers the register of a value.
func (e *emitter) keep(id valueID, r fhe.Reg) {
	if e.isExtended(id) {
		e.wide[id] = r
	} else {
		e.at[place{id, e.lev.of[id]}] = r
	}
	e.note(id, r)
}

// note notes what is known of the value in a register.
func (e *emitter) note(id valueID, r fhe.Reg) {
	if e.low.graph.unit[id] {
		e.unit = append(e.unit, r)
	}
	if shift, ok := e.low.graph.factors[id]; ok {
		e.factors = append(e.factors, fhe.Factor{Reg: r, Shift: shift})
	}
	if rows, ok := e.low.graph.curves[id]; ok {
		curve := fhe.Curve{Reg: r}
		for _, k := range rows {
			c := e.low.graph.constants[k]
			curve.Coeffs, curve.Frac = append(curve.Coeffs, c.values), c.frac
		}
		e.curves = append(e.curves, curve)
	}
}

// turnsWhole reports whether a rotation takes its operand extended.
func (e *emitter) turnsWhole(id, operand valueID) bool {
	return e.isExtended(id) && e.isExtended(operand) && e.lev.of[id] == e.lev.of[operand] &&
		!e.double.divided(operand)
}
