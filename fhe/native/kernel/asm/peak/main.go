// Command peak generates the loops with which package tools/peers/peak measures the limits
// of a core. They use physical registers, because most of their results are never read.
package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// chains is the number of independent accumulators. Two units with a latency of four cycles need
// eight.
const chains = 12

func main() {
	ConstraintExpr("amd64")
	floats()
	integers()
	read()
	Generate()
}

// floats alternates products and sums, which the AVX2 kernels use in equal numbers and which some
// cores run on separate units.
func floats() {
	TEXT("floats", NOSPLIT, "func(rounds int)")
	Doc("floats runs 12 fused multiply-adds and 12 additions of four floats per round.")
	sums := [chains]VecPhysical{Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y8, Y9, Y10, Y11}
	repeat(func() {
		for _, sum := range sums {
			VFMADD231PD(Y12, Y12, sum)
			VADDPD(Y12, Y12, Y13)
		}
	})
}

func integers() {
	TEXT("integers", NOSPLIT, "func(rounds int)")
	Doc("integers runs 24 multiply-adds of eight 52-bit integers per round.")
	sums := [chains]VecPhysical{Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8, Z9, Z10, Z11}
	repeat(func() {
		for _, sum := range sums {
			VPMADD52LUQ(Z12, Z12, sum)
		}
		for _, sum := range sums {
			VPMADD52HUQ(Z12, Z12, sum)
		}
	})
}

// repeat runs the body on cleared registers, because subnormal floats would slow it down.
func repeat(body func()) {
	rounds := Load(Param("rounds"), GP64())
	VZEROALL()
	Label("round")
	body()
	DECQ(rounds)
	JG(LabelRef("round"))
	VZEROUPPER()
	RET()
}

func read() {
	TEXT("read", NOSPLIT, "func(blocks [][256]byte)")
	Doc("read loads every byte of blocks, which must not be empty.")
	Pragma("noescape")
	at, left := Load(Param("blocks").Base(), GP64()), Load(Param("blocks").Len(), GP64())
	Label("next")
	for i, v := range []VecPhysical{Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7} {
		VMOVDQU(Mem{Base: at, Disp: 32 * i}, v)
	}
	ADDQ(U32(256), at)
	DECQ(left)
	JG(LabelRef("next"))
	VZEROUPPER()
	RET()
}
