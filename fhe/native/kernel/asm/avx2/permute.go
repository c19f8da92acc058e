package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// permutation moves blocks of eight words. An entry of blocks is the position of the source's block
// plus the number of an order. Each half of a block comes from one half of the source's: the first
// from the one that bit 2 of the order names. An order lists the 32-bit lanes for both halves.
func permutation() {
	text("avx2Permute", "func(dst, src []uint64, blocks *uint32, orders *[8][16]uint32)",
		"permutes blocks of eight words and the words within them.")
	src, blocks := argument(Param("src").Base()), argument(Param("blocks"))
	orders := argument(Param("orders"))
	along(GP64(), []string{"dst"}, 2, func(at func(string) []Mem) {
		from, order := GP64(), GP64()
		MOVL(Mem{Base: blocks}, from.As32())
		MOVQ(from, order)
		ANDQ(U8(7), order)
		SHLQ(U8(6), order)
		ANDQ(I8(-4), from)
		for i, dst := range at("dst") {
			if i > 0 {
				XORQ(U8(4), from)
			}
			x := YMM()
			VMOVDQU(Mem{Base: orders, Index: order, Scale: 1, Disp: registerBytes * i}, x)
			VPERMD(Mem{Base: src, Index: from, Scale: 8}, x, x)
			VMOVDQU(x, dst)
		}
		ADDQ(U8(4), blocks)
	})
}
