package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

const (
	// blockRows is the distance between the sums of two vectors, in int32.
	blockRows = 32
	// groupRows is the number of rows that are multiplied at once, by two vectors.
	groupRows = 4
	// stepCols is the number of columns in one turn of a loop.
	stepCols = 32
)

// group has the sums of groupRows rows with each of two vectors.
type group [2][]VecVirtual

func newGroup() group {
	g := group{registers(groupRows), registers(groupRows)}
	for _, sums := range g {
		for _, sum := range sums {
			xor(sum, sum, sum)
		}
	}
	return g
}

// registerCols is the number of int16 in a register.
func registerCols() int { return registerBytes / 2 }

// add multiplies one register of columns. row loads the weights of a row as int16.
func (g group) add(x0, x1 Mem, row func(i int) VecVirtual) {
	first, second := fetch(x0), fetch(x1)
	for i := range groupRows {
		w := row(i)
		if *avx512 {
			VPDPWSSD(first, w, g[0][i])
			VPDPWSSD(second, w, g[1][i])
			continue
		}
		product := vector()
		VPMADDWD(first, w, product)
		VPMADDWD(second, w, w)
		VPADDD(product, g[0][i], g[0][i])
		VPADDD(w, g[1][i], g[1][i])
	}
}

// store adds the lanes of each sum, and writes the totals.
func (g group) store(to Mem) {
	for v, sums := range g {
		s, upper := make([]VecVirtual, len(sums)), XMM()
		for i, sum := range sums {
			s[i] = foldToYMM(sum)
		}
		VPHADDD(s[1], s[0], s[0])
		VPHADDD(s[3], s[2], s[2])
		VPHADDD(s[2], s[0], s[0])
		VEXTRACTI128(U8(1), s[0], upper)
		VPADDD(s[0].AsX(), upper, upper)
		VMOVDQU(upper, to.Offset(4*blockRows*v))
	}
}

// duplicate returns a copy of a register.
func duplicate(r Register) Register {
	to := GP64()
	MOVQ(r, to)
	return to
}

// groupAt returns the addresses of the rows of a group, given stride and three times that.
func groupAt(first Mem, stride, triple Register) []Mem {
	return []Mem{first, first.Idx(stride, 1), first.Idx(stride, 2), first.Idx(triple, 1)}
}

func tripled(r Register) Register {
	to := GP64()
	LEAQ(Mem{Base: r, Index: r, Scale: 2}, to)
	return to
}

// dotPair is limited by the speed of memory, so it fetches the weights well ahead.
func dotPair() {
	text("DotPair", "func(sums []int32, block []byte, x []int16, stride, cols int)",
		"multiplies a block of rows by two vectors.")
	sums, block, vectors := base("sums"), base("block"), base("x")
	stride, cols, rows := argument(Param("stride")), argument(Param("cols")), GP64()
	triple := tripled(stride)
	MOVQ(U32(blockRows), rows)
	repeat("group", rows, groupRows, func() {
		w, x := Mem{Base: duplicate(block.Base)}, Mem{Base: duplicate(vectors.Base)}
		g, at, ahead := newGroup(), groupAt(w, stride, triple), Mem{Base: GP64()}
		LEAQ(block.Idx(stride, groupRows), block.Base)
		LEAQ(block.Offset(2048), ahead.Base)
		repeat("next", duplicate(cols), stepCols, func() {
			PREFETCHT0(ahead)
			PREFETCHT0(ahead.Offset(64))
			for part := range stepCols / registerCols() {
				x := x.Offset(registerBytes * part)
				g.add(x, x.Idx(stride, 2), func(i int) VecVirtual {
					v := vector()
					VPMOVSXBW(at[i].Offset(registerCols()*part), v)
					return v
				})
			}
		}, cursor{w, stepCols}, cursor{x, 2 * stepCols}, cursor{ahead, groupRows * stepCols})
		g.store(sums)
	}, cursor{sums, 4 * groupRows})
	leave()
}

// square sums in lanes that cannot overflow: a row has at most 2^15 weights.
func square() {
	text("Square", "func(sums *[8]int32, row []byte)",
		"sums the squares of a positive multiple of 16 weights, by lanes.")
	row, sum, w := base("row"), YMM(), YMM()
	VPXOR(sum, sum, sum)
	repeat("next", argument(Param("row").Len()), 16, func() {
		VPMOVSXBW(row, w)
		VPMADDWD(w, w, w)
		VPADDD(w, sum, sum)
	}, cursor{row, 16})
	VMOVDQU(sum, Mem{Base: argument(Param("sums"))})
	leave()
}
