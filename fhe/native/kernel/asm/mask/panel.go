package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// A product with many vectors is limited by the multipliers, so it first copies the weights to a
// panel. For each pair of columns, a panel has two registers of int16 with one row in each 32-bit
// lane. Every lane then sums for one row and one vector, and no sum runs across lanes.

// squareRows is the side of the squares of 32-bit lanes that are transposed at once.
const squareRows = 8

// panelRows is the number of rows in a panel.
func panelRows() int { return 2 * registerBytes / 4 }

func packPanel() {
	text("PackPanel", "func(panel []int16, rows []byte, stride, cols int)",
		fmt.Sprintf("widens and transposes %d rows.", panelRows()))
	panel, rows := base("panel"), base("rows")
	stride, cols, left := argument(Param("stride")), argument(Param("cols")), GP64()
	triple := tripled(stride)
	MOVQ(U32(panelRows()), left)
	repeat("square", left, squareRows, func() {
		upper, lower := Mem{Base: duplicate(rows.Base)}, Mem{Base: GP64()}
		to := Mem{Base: duplicate(panel.Base)}
		LEAQ(rows.Idx(stride, groupRows), lower.Base)
		LEAQ(rows.Idx(stride, squareRows), rows.Base)
		at := append(groupAt(upper, stride, triple), groupAt(lower, stride, triple)...)
		repeat("next", duplicate(cols), 2*squareRows, func() {
			square := make([]VecVirtual, squareRows)
			for i := range square {
				square[i] = YMM()
				VPMOVSXBW(at[i], square[i])
			}
			for i, v := range transpose(square) {
				VMOVDQU(v, to.Offset(2*registerBytes*i))
			}
		}, cursor{upper, 2 * squareRows}, cursor{lower, 2 * squareRows},
			cursor{to, 2 * registerBytes * squareRows})
	}, cursor{panel, 4 * squareRows})
	leave()
}

// transpose returns the transpose of eight registers of eight 32-bit lanes.
func transpose(in []VecVirtual) []VecVirtual {
	fresh := func() []VecVirtual {
		list := make([]VecVirtual, squareRows)
		for i := range list {
			list[i] = YMM()
		}
		return list
	}
	pairs, quads, out := fresh(), fresh(), fresh()
	for i := 0; i < squareRows; i += 2 {
		VPUNPCKLDQ(in[i+1], in[i], pairs[i])
		VPUNPCKHDQ(in[i+1], in[i], pairs[i+1])
	}
	for _, i := range []int{0, 1, 4, 5} {
		VPUNPCKLQDQ(pairs[i+2], pairs[i], quads[i+i%2])
		VPUNPCKHQDQ(pairs[i+2], pairs[i], quads[i+i%2+1])
	}
	for i := range squareRows / 2 {
		VPERM2I128(U8(0x20), quads[i+4], quads[i], out[i])
		VPERM2I128(U8(0x31), quads[i+4], quads[i], out[i+4])
	}
	return out
}

// multiplyPanel emits the product of a panel with a multiple of count vectors. Meanwhile it
// prefetches the weights from block[ahead] on, which may be out of bounds: for 64 vectors, about as
// many as the panel has.
func multiplyPanel(count int) {
	const unroll = 4
	text(fmt.Sprint("MultiplyPanel", count),
		"func(sums []int32, panel, x []int16, stride, cols, vectors int, block []byte, ahead int)",
		fmt.Sprintf("adds the products of a panel with a multiple of %d vectors to sums.", count))
	sums, panel, vectors := base("sums"), base("panel"), base("x")
	stride, cols := argument(Param("stride")), argument(Param("cols"))
	triple, ahead := tripled(stride), base("block")
	ADDQ(argument(Param("ahead")), ahead.Base)
	repeat("vectors", argument(Param("vectors")), count, func() {
		w, first := Mem{Base: duplicate(panel.Base)}, Mem{Base: duplicate(vectors.Base)}
		at := []Mem{first, first.Idx(stride, 2), first.Idx(stride, 4)}
		cursors := []cursor{{w, unroll * 2 * registerBytes}, {first, unroll * 4}, {ahead, panelRows()}}
		if count > len(at) {
			fourth := Mem{Base: GP64()}
			LEAQ(first.Idx(triple, 2), fourth.Base)
			at = append(at, fourth, fourth.Idx(stride, 2), fourth.Idx(stride, 4))
			cursors = append(cursors, cursor{fourth, unroll * 4})
			LEAQ(vectors.Idx(triple, 4), vectors.Base)
		} else {
			LEAQ(vectors.Idx(stride, 4), vectors.Base)
		}
		sumAt := func(i int) Mem { return sums.Offset(4*blockRows*(i/2) + registerBytes*(i%2)) }
		totals := make([]VecVirtual, 2*count)
		for i := range totals {
			totals[i] = fetch(sumAt(i))
		}
		repeat("next", duplicate(cols), 2*unroll, func() {
			PREFETCHT1(ahead)
			for pair := range unroll {
				w := w.Offset(2 * registerBytes * pair)
				upper, lower := fetch(w), fetch(w.Offset(registerBytes))
				for v := range count {
					addProducts(at[v].Offset(4*pair), upper, lower, totals[2*v], totals[2*v+1])
				}
			}
		}, cursors...)
		for i, total := range totals {
			move(total, sumAt(i))
		}
	}, cursor{sums, 4 * blockRows * count})
	leave()
}

// addProducts multiplies two registers of a panel by the pair of entries at an address.
func addProducts(at Mem, upper, lower, upperSum, lowerSum VecVirtual) {
	x := vector()
	VPBROADCASTD(at, x)
	if *avx512 {
		VPDPWSSD(x, upper, upperSum)
		VPDPWSSD(x, lower, lowerSum)
		return
	}
	product := vector()
	VPMADDWD(x, upper, product)
	VPMADDWD(x, lower, x)
	VPADDD(product, upperSum, upperSum)
	VPADDD(x, lowerSum, lowerSum)
}

// narrow keeps the low halves, as a conversion in Go does.
func narrow() {
	const step = 16
	text("Narrow", "func(dst []int16, x []int32)", "converts a positive multiple of 16 numbers.")
	dst, x, low := base("dst"), base("x"), YMM()
	VPCMPEQD(low, low, low)
	VPSRLD(U8(16), low, low)
	repeat("next", argument(Param("dst").Len()), step, func() {
		first, second := YMM(), YMM()
		VPAND(x, low, first)
		VPAND(x.Offset(32), low, second)
		VPACKUSDW(second, first, first)
		VPERMQ(U8(0xd8), first, first)
		VMOVDQU(first, dst)
	}, cursor{dst, 2 * step}, cursor{x, 4 * step})
	leave()
}
