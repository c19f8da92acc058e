package squeeze

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// delayer is the work of [PassRescale] and [PassRelinearise]. Both operations are linear up
// to rounding, so that
//
//	op(a) + op(b) = op(a + b)
//
// and a sum of n products needs one operation in place of n. A relinearisation that saved is
// a key switch, a rescale two transforms for every limb. The sum is rounded once in place of n
// times, which makes it more precise.
//
// Partial sums may exceed the modulus: all steps are linear modulo q, the operations included,
// so a sum that fits at the end is right whatever its parts were.
//
// Relinearisations stay below rescales, as op(a) with op = rescale of degree 2 would multiply
// a rounding with the square of the secret, which costs half a bit of precision for every
// doubling of the degree.
type delayer struct {
	from, to *graph
	op       opKind
	// precise moves every rotation of a product before its rescale, whatever that costs. The
	// rounding of a key switch is then divided by the prime, and a fold adds up no roundings.
	precise bool
	// extended tells which values [PassDouble] could compute extended before their rescale: sums of
	// rotated products. It is nil without that pass.
	extended []bool
	// level is that of every value, uses how often it is taken, user who took it last.
	level, uses []int
	user        []valueID
	sums        []delayed
	// multiplied are the levels at which ciphertexts are multiplied: those change the scale.
	multiplied []bool
}

// delayed is a value taken apart: op(late) + rest + constants. A part may be missing.
type delayed struct {
	late, rest partial
	constants  []int
}

// delay rewrites a graph so that op comes after sums. The values to keep have their users
// outside; see [passes.rewrite].
func delay(g *graph, op opKind, keep []valueID, base int, passes passes) (*graph, []valueID) {
	d := &delayer{
		from: g, to: g.emptyCopy(), op: op, precise: passes.precise, level: needLevels(g, keep),
		uses: make([]int, len(g.values)), user: make([]valueID, len(g.values)),
		sums: make([]delayed, len(g.values)), multiplied: make([]bool, g.params.QCount()),
	}
	for id, v := range g.values {
		if d.level[id] == notNeeded {
			continue
		}
		d.level[id] += base
		if v.op == opTensor && d.level[id] < len(d.multiplied) {
			d.multiplied[d.level[id]] = true
		}
		for i, operand := range v.operands() {
			if i == 0 || v.op == opTensor || v.b != v.a { // x + x takes x once
				d.uses[operand]++
			}
			d.user[operand] = valueID(id)
		}
	}
	for _, v := range keep {
		d.uses[v] += 2 // never taken apart
	}
	if passes.has(PassDouble) {
		d.findExtended()
	}
	for id, v := range g.values {
		if d.level[id] == notNeeded || d.to.err != nil {
			continue
		}
		sum := d.value(valueID(id), v)
		d.sums[id] = sum
		if d.uses[id] != 1 && !d.foldsLate(valueID(id), sum) {
			d.sums[id] = delayed{rest: partial{d.whole(valueID(id)), true}}
		}
	}
	kept := slices.Clone(keep)
	for i, v := range keep {
		kept[i] = d.sums[v].rest.v
	}
	return d.to, kept
}

// value takes one value apart.
func (d *delayer) value(id valueID, v value) delayed {
	switch v.op {
	case d.op:
		return delayed{late: partial{d.whole(v.a), true}}
	case opAdd:
		a, b := d.sums[v.a], d.sums[v.b]
		return d.sum(d.lifted(id, v.a, b), d.lifted(id, v.b, a))
	case opSub:
		a, b := d.sums[v.a], d.sums[v.b]
		return d.difference(d.lifted(id, v.a, b), d.lifted(id, v.b, a))
	case opAddConst:
		a := d.sums[v.a]
		a.constants = append(slices.Clone(a.constants), v.konst)
		return a
	case opRotate:
		if a := d.sums[v.a]; d.turnsLate(id, a) {
			a.late.v = d.to.rotated(a.late.v, v.by)
			return a
		}
	default: // takes whole values
	}
	if operands := v.operands(); len(operands) > 0 {
		v.a = d.whole(v.a)
		if len(operands) > 1 {
			v.b = d.whole(v.b)
		}
	}
	return delayed{rest: partial{d.to.add(v), true}}
}

// lifted returns an operand of a sum. If the other one waits for a rescale and this one comes
// from a higher level with another scale, it had to be rescaled for the sum, and can just as
// well wait too.
func (d *delayer) lifted(sum, operand valueID, other delayed) delayed {
	s := d.sums[operand]
	if d.op != opRescale || !other.late.some || s.late.some || len(s.constants) > 0 ||
		d.from.values[operand].packing != abi.PackSlots {
		return s
	}
	for level := d.level[sum] + 1; level <= min(d.level[operand], len(d.multiplied)-1); level++ {
		if d.multiplied[level] {
			return delayed{late: partial{d.to.lifted(s.rest.v), true}}
		}
	}
	return s
}

// onlyRescale reports whether a rescale is the only pending operation of a value.
func (d *delayer) onlyRescale(a delayed) bool {
	return d.op == opRescale && a.late.some && !a.rest.some && len(a.constants) == 0
}

// foldsLate reports whether the rescale of a value x can wait although x is used twice: both uses
// are in x + rot(x), a step of a fold.
func (d *delayer) foldsLate(id valueID, a delayed) bool {
	sum := d.from.values[d.user[id]]
	if !d.precise || !d.onlyRescale(a) || d.uses[id] != 2 || sum.op != opAdd ||
		sum.a != id && sum.b != id {
		return false
	}
	other := sum.a + sum.b - id
	return d.from.values[other].op == opRotate && d.from.values[other].a == id && d.uses[other] == 1
}

// turnsLate reports whether a rotation should come before the rescale. With precise rules it always
// should. Otherwise it must be added to something, and switching keys for one more limb must cost
// less than the rescale that this saves.
func (d *delayer) turnsLate(id valueID, a delayed) bool {
	if !d.onlyRescale(a) {
		return false
	}
	if d.precise {
		return true
	}
	if user := d.from.values[d.user[id]].op; d.uses[id] != 1 || user != opAdd && user != opSub {
		return false
	}
	low, high := workAt(d.from.params, d.level[id]), workAt(d.from.params, d.level[id]+1)
	if d.extended != nil && d.extended[id] {
		// Early, the sum has to be divided by P before the rescale.
		return high.keySwitch()-high.modDown()/2 <=
			low.keySwitch()-low.modDown()/2+high.modDown()+high.rescale()
	}
	return high.keySwitch() <= low.keySwitch()+high.rescale()
}

func (d *delayer) findExtended() {
	d.extended = make([]bool, len(d.from.values))
	for id, v := range d.from.values {
		switch v.op {
		case opRotate:
			d.extended[id] = d.extended[v.a]
		case opMulConst:
			d.extended[id] = d.from.values[v.a].op == opRotate
		case opAdd, opSub:
			d.extended[id] = d.extended[v.a] || d.extended[v.b]
		case opNeg, opAddConst, opRescale:
			d.extended[id] = d.extended[v.a]
		default: // has other operands
		}
	}
}

func (d *delayer) sum(a, b delayed) delayed {
	plus := func(x, y partial) partial {
		if y.some {
			x.add(d.to, y.v)
		}
		return x
	}
	return delayed{
		late: plus(a.late, b.late), rest: plus(a.rest, b.rest),
		constants: slices.Concat(a.constants, b.constants),
	}
}

func (d *delayer) difference(a, b delayed) delayed {
	if len(b.constants) > 0 || !a.late.some || (b.rest.some && !a.rest.some) {
		b = delayed{rest: partial{d.join(b), true}}
	}
	if b.late.some {
		a.late.v = d.to.difference(a.late.v, b.late.v)
	}
	switch {
	case !b.rest.some:
	case a.rest.some:
		a.rest.v = d.to.difference(a.rest.v, b.rest.v)
	default:
		a.rest = partial{d.to.difference(d.join(a), b.rest.v), true}
		a.late, a.constants = partial{}, nil
	}
	return a
}

// whole puts a value of the old graph together in the new one.
func (d *delayer) whole(old valueID) valueID {
	v := d.join(d.sums[old])
	d.to.sameAs(v, d.from, old)
	return v
}

// join puts a value together again.
func (d *delayer) join(s delayed) valueID {
	total := s.rest
	if s.late.some {
		var v valueID
		if d.op == opRelin {
			v = d.to.relinearised(s.late.v)
		} else {
			v = d.to.rescaled(s.late.v)
		}
		if total.some {
			v = d.to.sum(v, total.v)
		}
		total.v = v
	}
	for _, k := range s.constants {
		total.v = d.to.plusConstant(total.v, k)
	}
	return total.v
}
