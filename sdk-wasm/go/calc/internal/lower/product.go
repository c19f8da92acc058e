package lower

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/series"
)

const (
	// factorMax is the largest register that is multiplied without being scaled down first.
	factorMax = 64
	// cancelledPart is the least part of its terms to which an element of a factor is scaled.
	cancelledPart = 0x1p-10
	// narrowness is how much wider than a factor its terms must be for [lowering.pinned] to pay.
	narrowness = 4
)

// multiply returns the products of two nodes that are repeated to a length.
func (l *lowering) multiply(a, b *formula.Node, length int) []form {
	left, right := l.repeated(a, length), l.repeated(b, length)

	switch {
	case isConstant(right):
		return zip(left, right, func(f, g form) form { return f.times(g.constant).withBulk(f, g) })
	case isConstant(left):
		return l.multiply(b, a, length)
	case shareSlots(left, right):
		return l.product(left, right)
	case slices.EqualFunc(left, right, form.equal):
		factor := l.factorOf(a, length)
		squares := l.product(factor, factor)

		// The two may still round differently in the formula.
		for i := range squares {
			squares[i] = squares[i].withBulk(left[i], right[i])
		}
		return squares
	default:
		return l.product(l.factorOf(a, length), l.factorOf(b, length))
	}
}

// shareSlots reports whether two factors take the same slots of two registers, which can then be
// multiplied as they are. A loop that squares each element of a series thus needs one product.
func shareSlots(left, right []form) bool {
	if len(left[0].terms) != 1 || len(right[0].terms) != 1 {
		return false
	}

	u, v := left[0].terms[0].register, right[0].terms[0].register
	if len(u.slots) != len(v.slots) || len(u.slots) == len(left) {
		return false
	}

	for i := range left {
		a, b := left[i].terms, right[i].terms
		if len(a) != 1 || len(b) != 1 || a[0].register != u || b[0].register != v ||
			a[0].index != b[0].index {
			return false
		}
	}
	return u.isFactor() && v.isFactor()
}

// isFactor reports whether a register is small enough to be multiplied.
func (r *register) isFactor() bool {
	if r.largest == 0 { // A loop asks once for each slot.
		r.largest = r.magnitude()
	}
	return r.largest <= factorMax
}

// factorOf returns a node as a factor of that length, and stores it only once.
func (l *lowering) factorOf(n *formula.Node, length int) []form {
	key := repetition{n, length}
	if l.factors[key] == nil {
		l.factors[key] = l.factor(l.repeated(n, length))
	}
	return l.factors[key]
}

func isConstant(forms []form) bool {
	return !slices.ContainsFunc(forms, func(f form) bool { return len(f.terms) > 0 })
}

// withBulk makes the product of a and b cover the rounding in each, which the other one multiplies.
func (f form) withBulk(a, b form) form {
	sizeA, sizeB := a.reach().Magnitude(), b.reach().Magnitude()

	f.bulk = max(f.bulk, a.bulk*sizeB, b.bulk*sizeA)
	f.rounding = f.rounding.Widen(a.rounding.Size()*sizeB + b.rounding.Size()*sizeA)
	return f
}

// factor returns the same numbers as aligned forms.
func (l *lowering) factor(forms []form) []form {
	if l.choices.Boost && len(forms) == 1 && forms[0].isNarrow() {
		return l.pinned(forms[0])
	}
	if r := aligned(forms); r != nil && r.isFactor() {
		return forms
	}

	scales := make([]Scale, len(forms))
	for i, f := range forms {
		// An element that cancels, like the first of x - x[0], must not need huge constants.
		reach := f.reach()
		if least := cancelledPart * f.spread(); len(forms) > 1 && reach.Radius() < least {
			reach = reach.Widen(least)
		}
		scales[i] = scaleFor(reach, l.gain(), false).withRoomFor(l.gain(), f)
	}
	return l.store(forms, unified(scales))
}

// isNarrow reports whether a form's range is a small part of what its terms suggest.
func (f form) isNarrow() bool {
	return narrowness*f.reach().Sub(f.constant.limits).Magnitude() < f.spread()
}

// pinned passes a number through a series of degree 1. The compiler multiplies the other factor's
// error by the largest value that it thinks possible, and only a series tells it of a range.
func (l *lowering) pinned(f form) []form {
	argument, scale, drift := l.argument([]form{f})

	errors := deviation{floatError * f.bulk}.plus(math.Abs(scale.Factor), drift)
	return l.emitSeries(argument, series.Series{scale.Offset, scale.Factor}, f.exact, errors)
}

// product multiplies forms that each have the same slot of two registers. It multiplies out
// (a + b*u)(c + d*v), so that u*v is the only encrypted product. The squared distances from one
// vector to many thus share a single one.
func (l *lowering) product(left, right []form) []form {
	u, v := left[0].terms[0].register, right[0].terms[0].register
	uv := l.registerProduct(u, v)

	unit := Scale{0, 1}
	forms := make([]form, len(left))
	for i := range forms {
		a, b := left[i].constant, left[i].terms[0].weight
		c, d := right[i].constant, right[i].terms[0].weight
		index := left[i].terms[0].index

		f := constantForm(a.mul(c))
		f = f.add(slotForm(u, index, unit).times(b.mul(c)))
		f = f.add(slotForm(v, index, unit).times(a.mul(d)))
		f = f.add(slotForm(uv, index, unit).times(b.mul(d)))

		f.exact = f.exact.Clamp(left[i].exact.Mul(right[i].exact))
		forms[i] = f.withBulk(left[i], right[i])
	}
	return forms
}

func (l *lowering) registerProduct(u, v *register) *register {
	if u.step > v.step {
		u, v = v, u
	}
	if known := l.products[[2]*register{u, v}]; known != nil {
		return known
	}

	uv := &register{step: l.emit(Step{Op: Mul, A: u.step, B: v.step}, nil)}
	for i, a := range u.slots {
		b := v.slots[i]

		exact := a.exact.Mul(b.exact)
		if u == v {
			exact = a.exact.Square()
		}

		carried := deviation{}.plus(b.magnitude(), a.deviation).plus(a.exact.Magnitude(), b.deviation)
		uv.slots = append(uv.slots, slot{exact, carried})
	}

	l.products[[2]*register{u, v}] = uv
	return uv
}
