package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func sums(name, doc string, squares bool) {
	function(name, doc, "func(sums *[8]float32, a []float32)")
	partial := Mem{Base: Load(Param("sums"), GP64())}
	sum := load(partial)
	loop([]string{"a"}, func(at []Mem) {
		x := load(at[0])
		if squares {
			x = mul(x, x)
		}
		VADDPS(x, sum, sum)
	})
	VMOVUPS(sum, partial)
	finish()
}

// combination emits the weighted sum of rows that fill a number of registers.
func combination(registers int) {
	columns := lanes * registers
	function(fmt.Sprint("vectorCombine", columns),
		"adds weights[i] * rows[i*stride:] to sums. There is at least one weight.",
		fmt.Sprintf("func(sums *[%d]float32, weights, rows []float32, stride int)", columns))
	dst := Mem{Base: Load(Param("sums"), GP64())}
	weight := Mem{Base: Load(Param("weights").Base(), GP64())}
	row := Mem{Base: Load(Param("rows").Base(), GP64())}
	left, stride := Load(Param("weights").Len(), GP64()), Load(Param("stride"), GP64())
	SHLQ(Imm(2), stride)
	sums := make([]VecVirtual, registers)
	for i := range sums {
		sums[i] = load(dst.Offset(4 * lanes * i))
	}
	Label("next")
	w := broadcast(weight)
	for i, sum := range sums {
		VADDPS(mul(w, row.Offset(4*lanes*i)), sum, sum)
	}
	ADDQ(Imm(4), weight.Base)
	ADDQ(stride, row.Base)
	DECQ(left)
	JNZ(LabelRef("next"))
	for i, sum := range sums {
		VMOVUPS(sum, dst.Offset(4*lanes*i))
	}
	finish()
}

func zero() VecVirtual {
	x := YMM()
	VPXOR(x, x, x)
	return x
}

func tally() {
	function("vectorTally", "counts and sums the weights that exceed a floor, by lanes.",
		"func(counts *[8]uint32, masses *[4]uint64, weights []int32, floor int32)")
	floor, count, pairs, odd := parameter("floor"), zero(), zero(), zero()
	// Adding pairs of weights as 64-bit numbers gives even + odd*2^32 modulo 2^64.
	loop([]string{"weights"}, func(at []Mem) {
		w := load(at[0])
		kept := apply(VPCMPGTD, w, floor)
		w = and(w, kept)
		VPSUBD(kept, count, count)
		VPADDQ(w, pairs, pairs)
		VPADDQ(apply(VPSRLQ, w, Imm(32)), odd, odd)
	})
	even := apply(VPSUBQ, pairs, apply(VPSLLQ, odd, Imm(32)))
	VMOVDQU(count, Mem{Base: Load(Param("counts"), GP64())})
	VMOVDQU(apply(VPADDQ, even, odd), Mem{Base: Load(Param("masses"), GP64())})
	finish()
}

func exceptions() {
	const flags = 0x3f
	TEXT("takeExceptions", NOSPLIT, "func() uint32")
	Doc("takeExceptions returns and clears the floating-point exception flags of the thread. Tests",
		"use it to observe the intermediate results of the kernels.")
	word, raised := AllocLocal(8), GP32()
	STMXCSR(word)
	MOVL(word, raised)
	ANDL(U32(flags), raised)
	XORL(raised, word)
	LDMXCSR(word)
	Store(raised, ReturnIndex(0))
	RET()
}
