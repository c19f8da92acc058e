package lower

import (
	"slices"
)

const (
	// factorMax is the largest register that is multiplied without being scaled down first.
	factorMax = 64
	// cancelledPart is the least part of its terms to which an element of a factor is scaled.
	cancelledPart = 0x1p-10
)

func (l *lowering) square(forms []form) []form {
	factor := l.factor(forms)
	return l.product(factor, factor)
}

func (l *lowering) multiply(left, right []form) []form {
	switch {
	case isConstant(right):
		return zip(left, right, func(a, b form) form { return a.times(b.constant).withBulk(a, b) })
	case isConstant(left):
		return l.multiply(right, left)
	case slices.EqualFunc(left, right, form.equal):
		return l.square(left)
	default:
		return l.product(l.factor(left), l.factor(right))
	}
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
	if r := aligned(forms); r != nil && r.magnitude() <= factorMax {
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
	return l.store(forms, scales)
}

// product multiplies aligned forms. It multiplies out (a + b*u)(c + d*v), so that u*v is the only
// encrypted product. The squared distances from one vector to many thus share a single one.
func (l *lowering) product(left, right []form) []form {
	u, v := aligned(left), aligned(right)
	uv := l.registerProduct(u, v)

	unit := Scale{0, 1}
	forms := make([]form, len(left))
	for i := range forms {
		a, b := left[i].constant, left[i].terms[0].weight
		c, d := right[i].constant, right[i].terms[0].weight

		f := constantForm(a.mul(c))
		f = f.add(slotForm(u, i, unit).times(b.mul(c)))
		f = f.add(slotForm(v, i, unit).times(a.mul(d)))
		f = f.add(slotForm(uv, i, unit).times(b.mul(d)))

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
