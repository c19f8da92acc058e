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

func folding() {
	text("avx2Fold", "func(dst, src []uint64, factor, quotient, q, inverse float64)",
		"adds src[N-j] times a constant to src[j], for j from 1 on.")
	f, c, w := loadField(), newCodec(), constantFactor()
	inwards(func(dst, src []Mem) {
		x, y := c.loadAll(src, 1), []number{{YMM(), 1}, {YMM(), 1}}
		for i := range y {
			VPERMPD(reversed, x[1-i], y[i])
		}
		f.times(pointers(y), []factor{w, w})
		c.finish(f, []number{x[0].plus(y[0]), x[1].plus(y[1])}, dst)
	})
}
