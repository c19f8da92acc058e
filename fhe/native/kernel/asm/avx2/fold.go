package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// reversed makes VPERMPD reverse the lanes.
const reversed = U8(0x1b)

// inwards runs body on the positions from 1 up and from N-1 down of the parameters dst and src,
// until both include N/2. The body must load all its operands before it stores a result.
func inwards(body func(dst, src []Mem)) {
	dst, src := argument(Param("dst").Base()), argument(Param("src").Base())
	front, back := GP64(), argument(Param("dst").Len())
	MOVQ(U32(1), front)
	Label("next")
	SUBQ(U8(4), back)
	body([]Mem{{Base: dst, Index: front, Scale: 8}, {Base: dst, Index: back, Scale: 8}},
		[]Mem{{Base: src, Index: front, Scale: 8}, {Base: src, Index: back, Scale: 8}})
	ADDQ(U8(4), front)
	CMPQ(front, back)
	JLT(LabelRef("next"))
	VZEROUPPER()
	RET()
}

func folding(name, doc string, floats bool) {
	text(name, "func(dst, src []uint64, factor, quotient, q, inverse float64)", doc)
	f, c, w := loadField(), newCodec(), constantFactor()
	inwards(func(dst, src []Mem) {
		x, y := c.loadAll(src, 1), []number{{YMM(), 1}, {YMM(), 1}}
		for i := range y {
			VPERMPD(reversed, x[1-i], y[i])
		}
		f.times(pointers(y), []factor{w, w})
		if x = []number{x[0].plus(y[0]), x[1].plus(y[1])}; floats {
			storeFloats(x, dst, between)
		} else {
			c.finish(f, x, dst)
		}
	})
}

const biasedFoldParameters = "dst, src []uint64, ratios *[6]float64, constants *[28]uint64"

func biasedFold() {
	text("avx2BiasedFold", "func("+biasedFoldParameters+")",
		"does avx2Fold with the first ratio, and leaves biased floats.")
	f, w := loadBiasedField(), loadRatio(argument(Param("ratios")), 0)
	inwards(func(dst, src []Mem) {
		x := loadBiased(src)
		for _, x := range x {
			VPADDQ(f.constants.Offset(biasAt), x, x)
		}
		for i, r := range fractions(x, []ratio{w, w}) {
			VPERMPD(reversed, r, r)
			VFMADD231PD(f.q, r, x[1-i])
		}
		storeAll(x, dst)
	})
}

// biasedUnfold sums two fractions, whose errors with those of the additions stay below 11*2^-53.
// That is less than the 1/(4q) of [storeFraction], because a biased inverse has q below 2^47.
func biasedUnfold() {
	text("avx2BiasedUnfold", "func("+biasedFoldParameters+", quarter float64)",
		"sums the biased src[j] and src[N-j] times the last two ratios, for j from 1 on.")
	f, c, ratios := loadBiasedField(), newCodec(), argument(Param("ratios"))
	own, other, quarter := loadRatio(ratios, 1), loadRatio(ratios, 2), broadcastParam("quarter")
	inwards(func(dst, src []Mem) {
		x := loadBiased(src)
		r := fractions([]Op{x[0], x[1], x[1], x[0]}, []ratio{own, own, other, other})
		for i, mirror := range r[2:] {
			VPERMPD(reversed, mirror, mirror)
			VADDPD(quarter, r[i], r[i])
			VADDPD(mirror, r[i], r[i])
			storeFraction(c, r[i], f.q, dst[i])
		}
	})
}
