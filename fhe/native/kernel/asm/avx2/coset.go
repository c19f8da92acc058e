package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// The kernels of this file turn integers into the elements of a Coset in package kernel: floats
// within nearHalf of 0. Their bounds assume a prime above 2^49, as NewCoset requires.

// sourceAhead is the prefetch distance in bytes for the coefficients of a transform, which
// usually come from main memory.
const sourceAhead = 768

func cosetKernels() {
	for _, parts := range []int{2, 4} {
		liftedStart(parts)
		signedStart(parts)
	}
	cosetEnd()
	conversions()
	elementSums()
	innerProducts("avx2DotRepeated", "does avx2Dot for repeated vectors a.",
		[]string{"dst"}, []string{"b"}, true)
}

// liftedStart starts a forward transform of residues modulo another prime.
func liftedStart(parts int) {
	text(fmt.Sprint("avx2LiftedStart", parts),
		"func(dst, src []uint64, nodes *[8]float64, from, edge, q, inverse float64)",
		"starts a forward transform of centred residues modulo another prime.")
	startWith(parts, liftedLoader())
}

// loader reads four integers as a number of at most q in size.
type loader func(f field, at Mem) number

// liftedLoader reads residues modulo the parameter from. Those from the parameter edge on stand
// for x-from; edge is half of from, so that the integers are at most 2^49 in size.
func liftedLoader() loader {
	c, from, edge := newCodec(), spilled(broadcastParam("from")), spilled(broadcastParam("edge"))
	const notLess = U8(13)
	return func(_ field, at Mem) number {
		x, off := c.load(at, 1), YMM()
		VCMPPD(notLess, edge, x, off)
		VANDPD(from, off, off)
		VSUBPD(off, x, x)
		return x
	}
}

// signedStart starts a forward transform of signed words.
func signedStart(parts int) {
	text(fmt.Sprint("avx2SignedStart", parts),
		"func(dst []uint64, src []int64, nodes *[8]float64, q, inverse float64)",
		"starts a forward transform of signed words.")
	startWith(parts, newSignedCodec().load)
}

// startWith does the first level of a forward transform, or the first two, on the numbers that
// load returns.
func startWith(parts int, load loader) {
	w, f := twoLevels(argument(Param("nodes"))), loadField()
	for i := range w[1:] {
		w[i+1].quotient = spilled(w[i+1].quotient)
	}
	alongParts([]string{"dst", "src"}, parts, func(at func(string) []Mem) {
		x := make([]number, parts)
		for i, src := range at("src") {
			PREFETCHT0(src.Offset(sourceAhead))
			x[i] = load(f, src)
		}
		f.forwardLevels(x, w)
		storeFloats(x, at("dst"), between)
	})
}

// cosetEnd ends a forward transform with elements instead of residues.
func cosetEnd() {
	text("avx2CosetEnd", "func(x []uint64, q, inverse float64)",
		"ends a forward transform with elements.")
	f := loadField()
	along(GP64(), []string{"x"}, 4, func(at func(string) []Mem) {
		x := loadFloats(at("x"), exact)
		transpose(x)
		f.reduce(pointers(x)...)
		storeFloats(x, at("x"), nearHalf)
	})
}

// conversions writes the kernels that convert without a transform.
func conversions() {
	const signed = "func(dst []uint64, src []int64, q, inverse float64)"
	elements := func(f field, x []number, dst []Mem) {
		f.limit(nearHalf, pointers(x)...)
		storeFloats(x, dst, nearHalf)
	}
	text("avx2Signed", signed, "reduces signed words to residues.")
	s := newSignedCodec()
	convert(s.load, s.finish)

	text("avx2SignedElements", signed, "reduces signed words to elements.")
	convert(newSignedCodec().load, elements)

	text("avx2LiftedElements", "func(dst, src []uint64, from, edge, q, inverse float64)",
		"reduces centred residues modulo another prime to elements.")
	convert(liftedLoader(), elements)

	text("avx2Residues", "func(dst, src []uint64, q, inverse float64)",
		"turns elements into residues.")
	convert(func(_ field, at Mem) number { return loadFloats([]Mem{at}, nearHalf)[0] },
		newCodec().finish)
}

// convert writes the loop of a conversion.
func convert(load loader, store func(f field, x []number, dst []Mem)) {
	f := loadField()
	along(GP64(), []string{"dst", "src"}, 2, func(at func(string) []Mem) {
		src := at("src")
		PREFETCHT0(src[0].Offset(sourceAhead))
		store(f, []number{load(f, src[0]), load(f, src[1])}, at("dst"))
	})
}

// spilled moves a constant to the stack, which frees its register.
func spilled(v Op) Mem {
	at := AllocLocal(32)
	VMOVUPD(v, at)
	return at
}

// signedCodec converts signed words to floats, one half at a time.
type signedCodec struct {
	codec

	// high is 2^84+2^63. The floats from 2^84 on have an ulp of 2^32, so an exclusive or with the
	// upper half of a word, taken as a signed integer h, gives 2^84+2^63+h*2^32.
	high Mem
}

func newSignedCodec() signedCodec {
	return signedCodec{newCodec(), spilled(constant(1<<84 + 1<<63))}
}

// load reads signed words modulo q. The upper half times 2^32 is a float, and its quotient by q is
// below 2^15, so the fused reduction is exact. The lower half adds less than q/2^17.
func (s signedCodec) load(f field, at Mem) number {
	const upperHalves = U8(0xaa)
	low, x := YMM(), number{VecVirtual: YMM()}
	VMOVDQU(at, low)
	VPSRLQ(U8(32), low, x.VecVirtual)
	VPXOR(s.high, x.VecVirtual, x.VecVirtual)
	VSUBPD(s.high, x.VecVirtual, x.VecVirtual)
	f.reduce(&x)
	VPBLENDD(upperHalves, s.shift, low, low)
	VSUBPD(s.shift, low, low)
	x.bound = 0.5 + 1.0/(1<<30) // tighter than nearHalf, because the prime is large
	return x.plus(number{low, 1.0 / (1 << 17)})
}
