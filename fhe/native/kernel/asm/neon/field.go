package main

// Residues modulo a prime q below 2^50 are multiplied as integers of either sign in float64.

// A field returns a constant of its prime in every lane, by its name in kernel.neonField.
type field func(name string) vector

// parameterField is the field that the parameter f points to.
var parameterField field = func(name string) vector {
	return hoist("D2", "MOVD "+frame("f", "", 0), "MOVD neonField_"+name+"("+string(scratch)+")")
}

// quotient returns an integer within 1/2 + |x/q|/2^52 of x/q.
func (f field) quotient(x vector) vector { return frintn.of(fmul.of(x, f("reciprocal"))) }

// reduce brings x, in place, to an absolute value of at most q/2 + |x|/2^52.
func (f field) reduce(x vector) vector { return fmls.into(x, f.quotient(x), f("prime")) }

// lift adds q to the negative ones of 64-bit integers.
func (f field) lift(x vector) vector { return add.of(x, and.of(negative.of(x), f("q"))) }

// residue rounds floats in (-q, q) and converts them to reduced residues.
func (f field) residue(x vector) vector { return f.lift(fcvtns.of(x)) }

// multiply returns x*y modulo q, with an absolute value of at most q/2 + 3|xy|/2^53. The rounded
// product is reduced exactly, and a fused multiply-subtract recovers its rounding error.
func (f field) multiply(x, y vector) vector {
	rounded := fmul.of(x, y)
	excess := fmls.into(clone(rounded, len(rounded)), x, y)
	return fsub.of(f.reduce(rounded), excess)
}

// A ratio is a constant factor w divided by q, as the sum of two floats. If low is nil, they are
// the two lanes of high.
type ratio struct{ high, low vector }

// fraction returns k - y*w/q, where k is the rounded product of y and the high part. If round is
// set, k is rounded to an integer; otherwise it must be so large that it is one.
func (w ratio) fraction(y vector, round bool) vector {
	mul, subHigh, subLow, low := fmul, fmls, fmls, w.low
	if low == nil {
		mul, subHigh, subLow, low = fmul0, fmls0, fmls1, w.high
	}
	k := mul.of(y, w.high)
	if round {
		k = frintn.of(k)
	}
	return subLow.into(subHigh.into(k, y, w.high), y, low)
}

// scale returns a float within 1/4 of an integer in (-q, q) that is y*w modulo q, for |y| up to
// 7*2^50 and a ratio in [-1/2, 1/2].
//
// k misses y*high by at most 1/2 + min(1/4, |y|/2^54), and |y*low| is at most |y|/2^55. So the
// fraction is below 1, and at most 1/2 + 3c/32 for |y| = c*2^50. Each fused operation adds an error
// of 2^-54 and the rounding of low 2^-56, which q magnifies to 9/64; the last product adds 1/16.
func (f field) scale(y vector, w ratio) vector { return fmul.of(w.fraction(y, true), f("negated")) }

// An accumulator sums products exactly. high stays between two powers of two, so the amount that a
// product adds to it is exact, and a second fused operation yields the rest, which goes to low.
type accumulator struct{ high, low vector }

// addProduct adds x*y; fused is a variant of [fmla].
func (a accumulator) addProduct(fused opcode, x, y vector) {
	before := clone(a.high, len(a.high))
	rest := fsub.of(before, fused.into(a.high, x, y))
	fadd.into(a.low, a.low, fused.into(rest, x, y))
}

// settle reduces the whole sum into low, which it returns. high must have started as f("ground").
func (a accumulator) settle(f field) vector {
	return f.reduce(fadd.into(a.low, a.low, f.reduce(fsub.of(a.high, f("ground")))))
}
