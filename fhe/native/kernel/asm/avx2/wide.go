package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// A kernel whose lanes are independent has a second body for the registers of AVX-512, to which it
// jumps if the variable wideFloats of package kernel is set. Both bodies come from the same code
// and read the same tables, so each lane goes through the same roundings.

// twice is set while such a kernel is generated, and wide during its second body.
var twice, wide bool //nolint:gochecknoglobals // They extend the global state of avo.

// bothWidths generates a kernel with two bodies.
func bothWidths(kernel func()) {
	twice = true
	kernel()
	wide = true
	kernel()
	twice, wide = false, false
}

// vectorBytes returns the size of a register.
func vectorBytes() int {
	if wide {
		return 2 * registerBytes
	}
	return registerBytes
}

func newVector() VecVirtual {
	if wide {
		return ZMM()
	}
	return YMM()
}

// local returns the name of a label in the current body.
func local(name string) string {
	if wide {
		return name + "_wide"
	}
	return name
}

// shared returns a constant that is stored four times.
func shared(m Mem) Op {
	if wide {
		return broadcast(m)
	}
	return m
}

func moveIntegers(from, to Op) {
	if wide {
		VMOVDQU64(from, to)
	} else {
		VMOVDQU(from, to)
	}
}

func round(mode, from, to Op) {
	if wide {
		VRNDSCALEPD(mode, from, to)
	} else {
		VROUNDPD(mode, from, to)
	}
}

// choose sets each lane of to from negative or from other, by the highest bit of sign.
func choose(sign, negative, other, to Op) {
	if wide {
		mask := K()
		VPMOVQ2M(sign, mask)
		VBLENDMPD(negative, other, mask, to)
	} else {
		VBLENDVPD(sign, negative, other, to)
	}
}
