package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// The IFMA kernels add eight pairs at a time. Coordinates enter and leave in gnark-crypto's
// representation: times 2^256, below the prime p, in four words. In between they have five limbs of
// 52 bits, and a product of two is divided by 2^260 (ifma_field.go). Slopes are stored times 2^258,
// so that the results are times 2^256 again; the inverses computed in Go supply that factor.
const (
	lanes       = 8
	vectorBytes = 8 * lanes
	numberBytes = limbs * vectorBytes
	// ahead is how many pairs before their turn points are fetched into the cache.
	ahead = 2 * lanes
)

// The first kernel's state for eight pairs, in the order of the fields of type eightPairs in
// package opening.
const (
	keptX = numberBytes * iota
	keptY
	keptDX
	keptDY
	keptBefore
	keptBytes
)

func ifmaDivisors() {
	TEXT("ifmaDivisors", NOSPLIT,
		"func(kept, product, inputs, sums *uint64, pairs *uint32, constants *uint64, groups uint64)")
	Pragma("noescape")
	Doc("ifmaDivisors reads groups of eight pairs of points and multiplies product by the difference",
		"of their abscissas. It reads sixteen pairs beyond the last group.")
	kept, product, from := pointer("kept"), pointer("product"), loadOperands()
	f, groups := newField(pointer("constants")), Load(Param("groups"), GP64())
	Label("next")
	x, y := f.read(from, first)
	x.store(kept.Offset(keptX))
	y = f.carry(y)
	y.store(kept.Offset(keptY))
	otherX, otherY := f.read(from, second)
	f.carry(f.subtract(otherY, load(kept.Offset(keptY)), onceP)).store(kept.Offset(keptDY))
	dx := f.carry(f.subtract(otherX, load(kept.Offset(keptX)), onceP))
	dx.store(kept.Offset(keptDX))
	before := load(product)
	before.store(kept.Offset(keptBefore))
	f.multiply(before, dx).store(product)
	ADDQ(U32(keptBytes), kept.Base)
	ADDQ(U8(pairBytes*lanes), from.pairs.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

func ifmaSums() {
	TEXT("ifmaSums", NOSPLIT, "func(out, kept, inverse, constants *uint64, groups uint64)")
	Pragma("noescape")
	Doc("ifmaSums writes the sums of the pairs, from the last group on, to which out and kept point.",
		"inverse is 2^518 over the product of ifmaDivisors.")
	out, kept, inverse := pointer("out"), pointer("kept"), pointer("inverse")
	f, groups := newField(pointer("constants")), Load(Param("groups"), GP64())
	at := func(offset int) number { return load(kept.Offset(offset)) }
	Label("next")
	own := f.multiply(load(inverse), at(keptBefore))
	f.multiply(load(inverse), at(keptDX)).store(inverse)
	slope := f.multiply(own, at(keptDY))
	// The abscissas of both points are 2x + dx - p together, so this lies between 0 and 4p.
	x := f.subtract(f.multiply(slope, slope), add(at(keptDX), shift(at(keptX), 1)), thriceP)
	x = f.least(x)
	x.store(kept.Offset(keptDX))
	run := f.carry(shift(f.subtract(at(keptX), x, onceP), 2))
	y := f.least(f.subtract(f.multiply(slope, run), at(keptY), onceP))
	for i, point := range transpose([lanes]vector(append(words(at(keptDX)), words(y)...))) {
		VMOVDQU64(point, out.Offset(i*vectorBytes))
	}
	SUBQ(U32(keptBytes), kept.Base)
	SUBQ(U32(lanes*vectorBytes), out.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// read returns the coordinates of the first or second points of eight pairs. The limbs of a negated
// point's ordinate may be negative.
func (f field) read(from operands, side int) (x, y number) {
	var rows [lanes]vector
	for i := range rows {
		PREFETCHT0(from.address(i+ahead, side, false))
		rows[i] = ZMM()
		VMOVDQU64(from.address(i, side, false), rows[i])
	}
	columns := transpose(rows)
	x, y = f.limbs(columns[:4]), f.limbs(columns[4:])
	signs, negated := ZMM(), K()
	VPSLLQ(U8(63-32*side), from.pairs, signs)
	VPMOVQ2M(signs, negated)
	for i := range y {
		p := ZMM()
		VPBROADCASTQ(f.word(onceP, i), p)
		VPSUBQ(y[i], p, negated, y[i])
	}
	return x, y
}

// transpose turns eight vectors into the vectors of their first words, second words and so on.
func transpose(rows [lanes]vector) [lanes]vector {
	const even, odd = 0x88, 0xdd
	var a, b, c [lanes]vector
	for i := range lanes {
		a[i], b[i], c[i] = ZMM(), ZMM(), ZMM()
	}
	for i := 0; i < lanes; i += 2 {
		VPUNPCKLQDQ(rows[i+1], rows[i], a[i])
		VPUNPCKHQDQ(rows[i+1], rows[i], a[i+1])
	}
	for _, i := range []int{0, 1, 4, 5} {
		VSHUFI64X2(U8(even), a[i+2], a[i], b[i])
		VSHUFI64X2(U8(odd), a[i+2], a[i], b[i+2])
	}
	for i := range lanes / 2 {
		VSHUFI64X2(U8(even), b[i+4], b[i], c[i])
		VSHUFI64X2(U8(odd), b[i+4], b[i], c[i+4])
	}
	return c
}
