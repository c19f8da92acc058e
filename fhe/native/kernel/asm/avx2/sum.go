package main

import (
	"math"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// accumulator sums a few products exactly, in two floats: the sum is high-base+low. The float high
// stays between two powers of two, so that its ulp stays the same: every product x*y adds to it a
// multiple of that, and the fused x*y less what was added is the exact rest, which goes to low.
// The next product waits only for one step of the last.
type accumulator struct {
	high VecVirtual
	low  number
}

// summing is how accumulators are used: they are settled after some products.
type summing struct {
	// base is what the high parts begin with. It is also in every lane of ground.
	base   float64
	ground VecVirtual
	// first and terms are how many products there may be in the first group and in the others.
	first, terms int
	// x and y bound the factors of a product, which is negative only if signed says so.
	x, y   float64
	signed bool
	// start bounds what the low parts begin with in the first group.
	start float64
}

// fitToPrime sets ground for the parameter q, and returns the sizes of groups for [terms.groups].
//
// One factor of each product is below q. If q has 2j bits less than the widest prime, groups are
// 2^j times as long and the base is 2^j times smaller. The high parts then fill the same share of
// their range, the low parts have the same bound, and so the checks hold for every j.
func (s *summing) fitToPrime() (first, others Mem) {
	const fractionBits = 52
	at, err := Param("q").Resolve()
	if err != nil {
		panic(err)
	}
	x := GP64()
	MOVQ(U64(math.Float64bits(widest)-1), RCX)
	SUBQ(at.Addr, RCX)
	SHRQ(U8(fractionBits+1), RCX)
	first, others = AllocLocal(8), AllocLocal(8)
	for i, size := range []Mem{first, others} {
		MOVQ(U32([]int{s.first, s.terms}[i]*sliceBytes), x)
		SHLQ(CL, x)
		MOVQ(x, size)
	}
	SHLQ(U8(fractionBits), RCX)
	MOVQ(U64(math.Float64bits(s.base)), x)
	SUBQ(RCX, x)
	s.ground = newVector()
	VMOVQ(x, s.ground.AsX())
	VPBROADCASTQ(s.ground.AsX(), s.ground)
	return first, others
}

// add adds x*y.
func (a *accumulator) add(x Op, y VecVirtual) {
	rest := newVector()
	VMOVAPD(a.high, rest)
	VFMADD231PD(x, y, a.high)
	VSUBPD(a.high, rest, rest)
	VFMADD231PD(x, y, rest)
	VADDPD(rest, a.low.VecVirtual, a.low.VecVirtual)
}

// begin sets the high parts to nothing.
func (s summing) begin(sums []*accumulator) {
	for _, sum := range sums {
		VMOVAPD(s.ground, sum.high)
	}
}

// settle leaves the sums in the low parts, between -q/2 and q/2.
func (s summing) settle(f field, sums []*accumulator) {
	s.check()
	low := make([]*number, len(sums))
	for i, sum := range sums {
		low[i] = &sum.low
	}
	f.reduce(low...)
	k := registers(len(sums))
	for i, sum := range sums {
		VSUBPD(s.ground, sum.high, sum.high)
		VMULPD(f.inverse, sum.high, k[i])
	}
	for i, sum := range sums {
		round(nearest, k[i], k[i])
		VFNMADD231PD(f.q, k[i], sum.high)
	}
	for _, sum := range sums {
		VADDPD(sum.high, sum.low.VecVirtual, sum.low.VecVirtual)
	}
	f.reduce(low...)
}

// beginBy does begin and sets the quotients of the sums by q, which are added up beside them.
func (s summing) beginBy(f field, sums []*accumulator, quotients []VecVirtual) {
	s.begin(sums)
	for i, sum := range sums {
		VMULPD(f.inverse, sum.low.VecVirtual, quotients[i])
	}
}

// settleBy does settle with the quotients. It leaves numbers in (-q, q).
func (s summing) settleBy(f field, sums []*accumulator, quotients []VecVirtual) {
	s.check()
	for i, sum := range sums {
		VSUBPD(s.ground, sum.high, sum.high)
		round(nearest, quotients[i], quotients[i])
	}
	for i, sum := range sums {
		VFNMADD231PD(f.q, quotients[i], sum.high)
	}
	for _, sum := range sums {
		VADDPD(sum.high, sum.low.VecVirtual, sum.low.VecVirtual)
		sum.low.bound = s.boundBy()
	}
}

// boundBy returns the bound that settleBy leaves.
func (s summing) boundBy() float64 {
	// The quotient starts with that of the low part and, in the first group, of a small product. Then
	// every step adds the errors of the factor's quotient and of its own rounding.
	const small = 32
	sum, miss := float64(small), 2*halfULP(small)
	for range s.terms {
		sum += s.x * s.y * widest
		miss += s.x*widest*halfULP(s.y) + halfULP(sum)
	}
	need("a sum less a multiple of q", 0.5+miss+s.start+float64(s.first)*s.rest(), exact)
	need("a settled sum", 0.5+miss, below1)
	return 0.5 + miss
}

// rest returns the bound of what a product adds to the low part.
func (s summing) rest() float64 {
	_, exponent := math.Frexp(s.base)
	return math.Ldexp(1, exponent-54) / widest
}

// check stops the generator unless the high parts keep their ulp and all steps are exact.
func (s summing) check() {
	_, exponent := math.Frexp(s.base)
	products := float64(s.first) * s.x * s.y * widest
	reach := products * widest / s.base
	below, above := math.Ldexp(0.5, exponent)/s.base, math.Ldexp(1, exponent)/s.base
	need("a high sum", 1+reach, above)
	if s.signed {
		need("a high sum below its base", below, 1-reach)
	}
	need("a first low sum", s.start+float64(s.first)*s.rest(), exact)
	need("a low sum", 1+float64(s.terms)*s.rest(), exact)
	miss := 2*products*rounding + halfULP(more*products)
	need("a settled sum", 0.5+miss+nearHalf, exact)
}

// zeros returns accumulators that hold nothing.
func zeros(count int) []*accumulator {
	sums := make([]*accumulator, count)
	for i := range sums {
		sums[i] = &accumulator{high: newVector(), low: number{newVector(), nearHalf}}
		VXORPD(sums[i].low, sums[i].low, sums[i].low)
	}
	return sums
}

// lows returns the low parts.
func lows(sums []*accumulator) []number {
	x := make([]number, len(sums))
	for i, sum := range sums {
		x[i] = sum.low
	}
	return x
}
