package main

import (
	"fmt"
	"math"
	"slices"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// number is four integers in a register, as floats. They are residues with a sign: of absolute
// value at most bound times the prime q, whatever prime below 2^50 that is.
//
// Every operation works out the bound of its result and refuses operands for which it would not be
// exact, so that a kernel that can be generated cannot overflow. An operation that changes numbers
// takes their addresses, but gives avo the registers: it would see later changes of an address.
type number struct {
	VecVirtual
	bound float64
}

const (
	// exact is the bound up to which sums are exact: all integers up to 2^53 are floats.
	exact = 8
	// rounding bounds the relative error of one rounding, and more makes up for that of the bounds.
	rounding, more = 1.0 / (1 << 53), 1 + 1.0/(1<<40)
	// widest bounds the primes.
	widest = 1 << 50
	// nearest, down and towardZero are rounding modes of VROUNDPD.
	nearest, down, towardZero = U8(8), U8(9), U8(11)
)

// need stops the generator where a bound does not hold.
func need(what string, bound, limit float64) {
	if bound > limit {
		panic(fmt.Sprintf("%s may reach %.3f q and must not pass %.3f q", what, bound, limit))
	}
}

// factor is what a number is multiplied by: four residues, registers or memory. quotient is
// value/q, rounded, or nil if it was not computed ahead.
type factor struct {
	value, quotient Op
	bound           float64
}

// centred bounds factors that were made ahead: they lie in [-q/2, q/2].
const centred = 0.5

// field holds the constants of a prime in every lane: q and 1/q as floats.
type field struct {
	q, inverse Op
}

// loadField broadcasts the parameters q and inverse.
func loadField() field { return field{q: broadcastParam("q"), inverse: broadcastParam("inverse")} }

// broadcastParam puts a parameter of 64 bits in every lane.
func broadcastParam(name string) VecVirtual {
	at, err := Param(name).Resolve()
	if err != nil {
		panic(err)
	}
	return broadcast(at.Addr)
}

func broadcast(m Mem) VecVirtual {
	v := newVector()
	VBROADCASTSD(m, v)
	return v
}

// times multiplies each y by its w modulo q, to between about -q/2 and q/2.
//
// With h the float next to y*w, the fused y*w-h is exactly what h misses. k is the integer next to
// an approximation of y*w/q, so y*w-k*q is small, and h-k*q, which differs from it by what h
// misses, is too: an integer below 2^53, hence exact when fused.
//
// The products go step by step together: each waits for its own last step most of the time, and the
// processor looks only so far ahead for something else to do.
func (f field) times(y []*number, w []factor) {
	h, k := registers(len(y)), registers(len(y))
	for i, w := range w {
		VMULPD(w.value, y[i].VecVirtual, h[i])
	}
	for i, w := range w {
		if w.quotient == nil {
			VMULPD(f.inverse, h[i], k[i])
		} else {
			VMULPD(w.quotient, y[i].VecVirtual, k[i])
		}
	}
	for i, w := range w {
		VFMSUB132PD(w.value, h[i], y[i].VecVirtual)
	}
	for i := range w {
		round(nearest, k[i], k[i])
	}
	for i := range w {
		VFNMADD231PD(f.q, k[i], h[i])
	}
	for i, w := range w {
		VADDPD(h[i], y[i].VecVirtual, y[i].VecVirtual)
		y[i].bound = w.productBound(y[i].bound)
	}
}

// productBound returns the bound of a product with a number.
func (w factor) productBound(bound float64) float64 {
	// How far the approximation is from y*w/q.
	reach := bound * widest
	miss := 2*reach*w.bound*rounding + halfULP(more*reach*w.bound)
	if w.quotient != nil {
		miss = reach*halfULP(w.bound) + halfULP(reach*w.bound)
	}
	need("a left factor", bound, exact)
	need("a product less a multiple of q", 0.5+miss+reach*w.bound*rounding, exact)
	return 0.5 + miss
}

// registers returns new ones.
func registers(count int) []VecVirtual {
	v := make([]VecVirtual, count)
	for i := range v {
		v[i] = newVector()
	}
	return v
}

// halfULP bounds the error of rounding a real of absolute value up to x to a float.
func halfULP(x float64) float64 {
	fraction, exponent := math.Frexp(x)
	if fraction == 0.5 {
		exponent-- // only x itself, which is a float, has the larger ulp
	}
	return math.Ldexp(1, exponent-54)
}

// nearHalf is the bound that reduce leaves. The approximation of x/q misses by 2^-52*x/q at most,
// so for integers x up to 2^53 the result misses by 2, which is little beside q: primes that suit
// a transform lie above 2^11.
const nearHalf = 0.501

// reduce brings numbers between about -q/2 and q/2.
func (f field) reduce(x ...*number) {
	k := registers(len(x))
	for i, x := range x {
		VMULPD(f.inverse, x.VecVirtual, k[i])
	}
	for _, k := range k {
		round(nearest, k, k)
	}
	for i, x := range x {
		VFNMADD231PD(f.q, k[i], x.VecVirtual)
		x.bound = nearHalf
	}
}

// limit reduces the numbers whose bound is beyond a limit.
func (f field) limit(bound float64, x ...*number) {
	x = slices.DeleteFunc(x, func(x *number) bool { return x.bound <= bound })
	if len(x) > 0 {
		f.reduce(x...)
	}
}

// plus returns x+y, and uses up neither.
func (x number) plus(y number) number {
	need("a sum", x.bound+y.bound, exact)
	sum := newVector()
	VADDPD(y, x, sum)
	return number{sum, x.bound + y.bound}
}

// minus returns x-y, and uses up neither.
func (x number) minus(y number) number {
	need("a difference", x.bound+y.bound, exact)
	difference := newVector()
	VSUBPD(y, x, difference)
	return number{difference, x.bound + y.bound}
}

// constant returns a float in every lane.
func constant(x float64) VecVirtual {
	bits, v := GP64(), newVector()
	MOVQ(U64(math.Float64bits(x)), bits)
	VMOVQ(bits, v.AsX())
	VPBROADCASTQ(v.AsX(), v)
	return v
}
