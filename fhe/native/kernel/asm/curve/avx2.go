package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// A point in limbs is nine words, with the abscissa in their low halves and the ordinate in their
// high halves. Points keep this form from one addition to the next.
const (
	limbPointBytes = 8 * narrowLimbs
	cacheLineBytes = 64
	// narrowAhead is how many pairs before their turn points are fetched into the cache.
	narrowAhead = 5 * narrowLanes
)

// The offsets of the fields of type fourPairs in package opening.
const (
	pairsFirst = narrowBytes * iota
	pairsDifference
	pairsNumerator
	fourPairsBytes
)

// The offsets of the fields of type limbScratch in package opening.
const (
	scratchProduct = narrowBytes * iota
	scratchSlope
	scratchAbscissa
)

// fourPairs is the state that the first kernel leaves for the second.
type fourPairs struct {
	// first has the first points and difference the second points less the first, both with the
	// bounds of the abscissas. numerator is the difference of the ordinates times all divisors before.
	first, difference, numerator stored
}

func fourPairsAt(kept Mem) fourPairs {
	return fourPairs{
		first:      stored{reduced(), kept.Offset(pairsFirst)},
		difference: stored{reduced().plus(reduced().negated()), kept.Offset(pairsDifference)},
		numerator:  stored{reduced(), kept.Offset(pairsNumerator)},
	}
}

func avx2Divisors(constants Mem) {
	TEXT("avx2Divisors", NOSPLIT,
		"func(kept, scratch, inputs, sums *uint64, pairs *uint32, groups uint64)")
	Pragma("noescape")
	Doc("avx2Divisors reads groups of four pairs of points and multiplies the product in scratch by",
		"the difference of their abscissas. It reads twenty pairs beyond the last group.")
	kept, from, groups := pointer("kept"), loadOperands(), Load(Param("groups"), GP64())
	product := stored{reduced(), pointer("scratch").Offset(scratchProduct)}
	f, k, ordinate := newNarrowField(constants), fourPairsAt(kept), reduced().eitherSign()
	Label("next")
	var firsts [narrowLimbs]vector
	f.gather(from, first, func(limb int, v vector) {
		k.first.store(limb, v)
		firsts[limb] = v
	})
	f.gather(from, second, func(limb int, v vector) {
		VPSUBD(firsts[limb], v, v)
		k.difference.store(limb, v)
	})
	rise := k.difference.high(ordinate.plus(ordinate))
	f.multiply(prefetching(rise, from, first), product).reduce(nil, k.numerator.store)
	f.multiply(prefetching(product.low(), from, second), k.difference).reduce(nil, product.store)
	ADDQ(U32(fourPairsBytes), kept.Base)
	ADDQ(U8(narrowLanes*pairBytes), from.pairs.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// prefetching returns a factor that fetches the first or second points of a later group as its
// limbs are loaded, which spreads the cache misses over a product.
func prefetching(factor streamed, from operands, side int) streamed {
	return streamed{factor.bounds, func(limb int) vector {
		if limb%2 == 1 {
			point := from.address(narrowAhead+limb/2, side, true)
			PREFETCHT0(point)
			PREFETCHT0(point.Offset(cacheLineBytes))
		}
		return factor.load(limb)
	}}
}

func avx2Sums(constants Mem) {
	TEXT("avx2Sums", NOSPLIT, "func(out, kept, scratch *uint64, groups uint64)")
	Pragma("noescape")
	Doc("avx2Sums writes the sums of the pairs, from the last group on, to which out and kept point.",
		"The product in scratch must have been inverted.")
	out, kept, scratch := pointer("out"), pointer("kept"), pointer("scratch")
	f, k, groups := newNarrowField(constants), fourPairsAt(kept), Load(Param("groups"), GP64())
	at := func(offset int) stored { return stored{reduced(), scratch.Offset(offset)} }
	inverse, slope, x := at(scratchProduct), at(scratchSlope), at(scratchAbscissa)
	abscissas := streamed{reduced().plus(reduced()), func(limb int) vector {
		v := k.first.low().load(limb)
		VPADDD(v, v, v)
		VPADDD(k.difference.address(limb), v, v)
		return v
	}}
	run := streamed{k.first.plus(x.negated()), func(limb int) vector {
		v := k.first.low().load(limb)
		VPSUBD(x.address(limb), v, v)
		return v
	}}
	ordinate := k.first.high(reduced().eitherSign())
	Label("next")
	f.multiply(inverse.low(), k.numerator).reduce(nil, slope.store)
	for offset := 0; offset < narrowLanes*limbPointBytes; offset += cacheLineBytes {
		PREFETCHT0(out.Offset(offset - narrowAhead*limbPointBytes))
	}
	// The square needs all limbs of the slope at once; this product runs while they are carried.
	f.multiply(inverse.low(), k.difference).reduce(nil, inverse.store)
	f.square(slope).reduce(&abscissas, x.store)
	f.multiply(run, slope).reduce(&ordinate, scatter(out, x))
	SUBQ(U32(fourPairsBytes), kept.Base)
	SUBQ(U32(narrowLanes*limbPointBytes), out.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// gather passes the limbs of the first or second points of four pairs to out, with the ordinates
// negated where the places say so.
func (f *narrowField) gather(from operands, side int, out func(limb int, v vector)) {
	var points [narrowLanes]Mem
	for i := range points {
		points[i] = from.address(i, side, true)
	}
	signs := YMM()
	VMOVDQU(from.pairs, signs)
	if side == second {
		VPSRLQ(U8(32), signs, signs)
	}
	VPSLLQ(U8(63), signs, signs)
	VPOR(f.constants[ones], signs, signs)
	// twoLimbs loads a limb and the next one of the points in a lane and two lanes higher.
	twoLimbs := func(lane, limb int) vector {
		v := YMM()
		VBROADCASTI128(points[lane].Offset(8*limb), v)
		VINSERTI128(U8(1), points[lane+2].Offset(8*limb), v, v)
		return v
	}
	var even, odd vector
	for limb := range narrowLimbs {
		if at := min(limb, narrowTop-1); limb%2 == 0 {
			even, odd = twoLimbs(0, at), twoLimbs(1, at)
		}
		v := YMM()
		if limb%2 == 0 && limb < narrowTop {
			VPUNPCKLQDQ(odd, even, v)
		} else {
			VPUNPCKHQDQ(odd, even, v)
		}
		VPSIGND(signs, v, v)
		out(limb, v)
	}
}

// scatter returns a function that takes the limbs of four ordinates in order, and writes the points
// with those ordinates and the abscissas x.
func scatter(points Mem, x stored) func(limb int, y vector) {
	const lowHalves = 0x55
	var before vector
	return func(limb int, y vector) {
		VPSLLQ(U8(32), y, y)
		VPBLENDD(U8(lowHalves), x.address(limb), y, y)
		if limb%2 == 1 || limb == narrowTop {
			for lane, unpack := range []func(...Op){VPUNPCKLQDQ, VPUNPCKHQDQ} {
				v, to := YMM(), points.Offset(lane*limbPointBytes+8*(limb-1))
				unpack(y, before, v)
				VMOVDQU(v.AsX(), to)
				VEXTRACTI128(U8(1), v, to.Offset(2*limbPointBytes))
			}
		}
		before = y
	}
}
