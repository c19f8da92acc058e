package main

import (
	"flag"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

var (
	avx512 = flag.Bool("avx512", false, "generate the kernels for AVX-512")

	// registerBytes is the size of a vector register, and prefix begins the name of every kernel.
	registerBytes = 32
	prefix        = "avx2"
)

// lanes is the number of floats in a register.
func lanes() int { return registerBytes / 8 }

// vector returns a new register.
func vector() VecVirtual {
	if *avx512 {
		return ZMM()
	}
	return YMM()
}

func lowerHalf(v VecVirtual) Register {
	if *avx512 {
		return v.AsY()
	}
	return v.AsX()
}

func move(from, to Op) {
	if *avx512 {
		VMOVDQU64(from, to)
	} else {
		VMOVDQU(from, to)
	}
}

func or(x, y, to Op) {
	if *avx512 {
		VPORQ(x, y, to)
	} else {
		VPOR(x, y, to)
	}
}

func xor(x, y, to Op) {
	if *avx512 {
		VPXORQ(x, y, to)
	} else {
		VPXOR(x, y, to)
	}
}

// round rounds each float to the nearest integer.
func round(v VecVirtual) {
	const nearest = U8(8)
	if *avx512 {
		VRNDSCALEPD(nearest, v, v)
	} else {
		VROUNDPD(nearest, v, v)
	}
}

// addIfLess adds term to the lanes of v that are less than limit.
func addIfLess(term, limit, v VecVirtual) {
	const lessThan = U8(1)
	if *avx512 {
		less := K()
		VCMPPD(lessThan, limit, v, less)
		VADDPD(term, v, less, v)
		return
	}
	lift := YMM()
	VCMPPD(lessThan, limit, v, lift)
	VANDPD(term, lift, lift)
	VADDPD(lift, v, v)
}

// foldToYMM returns eight int32 that have the same sum as the int32 in v.
func foldToYMM(v VecVirtual) VecVirtual {
	if !*avx512 {
		return v
	}
	upper := YMM()
	VEXTRACTI64X4(U8(1), v, upper)
	VPADDD(v.AsY(), upper, upper)
	return upper
}
