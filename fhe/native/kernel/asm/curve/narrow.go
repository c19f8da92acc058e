package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// A point in limbs is nine words, with the abscissa in their low halves and the ordinate in their
// high halves. Points keep this form from one addition to the next.
const (
	limbPointBytes = 8 * narrowLimbs
	cacheLineBytes = 64
	// narrowAhead is how many pairs before their turn points are fetched into the cache.
	narrowAhead = 16
)

// keptPairs is the state that the first kernel leaves for the second, for one vector of pairs.
type keptPairs struct {
	// first has the first points and difference the second points less the first, both with the
	// bounds of the abscissas. numerator is the difference of the ordinates times all divisors before.
	first, difference, numerator stored
}

// keptNumbers is the number of fields of keptPairs, as in package opening.
const keptNumbers = 3

func (w width) keptPairs(kept Mem) keptPairs {
	return keptPairs{
		first:      w.stored(reduced(), kept, 0),
		difference: w.stored(reduced().plus(reduced().negated()), kept, 1),
		numerator:  w.stored(reduced(), kept, 2),
	}
}

// The positions in the kernels' scratch memory.
const (
	scratchProduct = iota
	scratchSlope
	scratchAbscissa
)

func narrowDivisors(w width, constants Mem) {
	name := w.String() + "Divisors"
	TEXT(name, NOSPLIT, "func(kept, scratch, inputs, sums *uint64, pairs *uint32, groups uint64)")
	Pragma("noescape")
	Doc(fmt.Sprintf("%s reads groups of %d pairs of points and multiplies the product in scratch",
		name, int(w)),
		"by the difference of their abscissas. It reads sixteen pairs beyond the last group.")
	kept, from, groups := pointer("kept"), loadOperands(), Load(Param("groups"), GP64())
	product := w.stored(reduced(), pointer("scratch"), scratchProduct)
	f, k, ordinate := newNarrowField(w, constants), w.keptPairs(kept), reduced().eitherSign()

	Label("next")
	for lane := 0; lane < int(w); lane += int(avx2) {
		var firsts [narrowLimbs]vector
		f.gather(from, lane, first, func(limb int, v vector) {
			k.first.four(lane).store(limb, v)
			firsts[limb] = v
		})
		f.gather(from, lane, second, func(limb int, v vector) {
			VPSUBD(firsts[limb], v, v)
			k.difference.four(lane).store(limb, v)
		})
	}

	rise := k.difference.high(ordinate.plus(ordinate))
	f.multiply(f.prefetching(rise, from, first), product).reduce(nil, k.numerator.store)
	f.multiply(f.prefetching(product.low(), from, second), k.difference).reduce(nil, product.store)
	ADDQ(U32(keptNumbers*w.numberBytes()), kept.Base)
	ADDQ(U8(int(w)*pairBytes), from.pairs.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// prefetching returns a factor that fetches the first or second points of a later group as its
// limbs are loaded, which spreads the cache misses over a product.
func (w width) prefetching(factor streamed, from operands, side int) streamed {
	return streamed{factor.bounds, func(limb int) vector {
		if every := narrowTop / int(w); limb > 0 && limb%every == 0 {
			point := from.address(narrowAhead+limb/every-1, side, true)
			PREFETCHT0(point)
			PREFETCHT0(point.Offset(cacheLineBytes))
		}
		return factor.load(limb)
	}}
}

func narrowSums(w width, constants Mem) {
	name := w.String() + "Sums"
	TEXT(name, NOSPLIT, "func(out, kept, scratch *uint64, groups uint64)")
	Pragma("noescape")
	Doc(name+" writes the sums of the pairs, from the last group on, to which out and kept point.",
		"The product in scratch must have been inverted.")
	out, kept, scratch := pointer("out"), pointer("kept"), pointer("scratch")
	f, k, groups := newNarrowField(w, constants), w.keptPairs(kept), Load(Param("groups"), GP64())
	at := func(position int) stored { return w.stored(reduced(), scratch, position) }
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
	for offset := 0; offset < int(w)*limbPointBytes; offset += cacheLineBytes {
		PREFETCHT0(out.Offset(offset - narrowAhead*limbPointBytes))
	}
	// The square needs all limbs of the slope at once; this product runs while they are carried.
	f.multiply(inverse.low(), k.difference).reduce(nil, inverse.store)
	f.square(slope).reduce(&abscissas, x.store)
	y := slope // which the last product has read by then
	f.multiply(run, slope).reduce(&ordinate, y.store)
	for lane := 0; lane < int(w); lane += int(avx2) {
		scatter(out.Offset(lane*limbPointBytes), x.four(lane), y.four(lane))
	}
	SUBQ(U32(keptNumbers*w.numberBytes()), kept.Base)
	SUBQ(U32(int(w)*limbPointBytes), out.Base)
	DECQ(groups)
	JNZ(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// gather passes the limbs of the first or second points of four pairs, from a pair on, to out. The
// ordinates are negated where the places say so.
func (f *narrowField) gather(from operands, pair, side int, out func(limb int, v vector)) {
	var points [avx2]Mem
	for i := range points {
		points[i] = from.address(pair+i, side, true)
	}
	signs := YMM()
	VMOVDQU(from.pairs.Offset(pair*pairBytes), signs)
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

// scatter writes four points with the abscissas x and the ordinates y.
func scatter(points Mem, x, y stored) {
	const lowHalves = 0x55
	var before vector
	for limb := range narrowLimbs {
		both := y.low().load(limb)
		VPSLLQ(U8(32), both, both)
		VPBLENDD(U8(lowHalves), x.address(limb), both, both)
		if limb%2 == 1 || limb == narrowTop {
			for lane, unpack := range []func(...Op){VPUNPCKLQDQ, VPUNPCKHQDQ} {
				v, to := YMM(), points.Offset(lane*limbPointBytes+8*(limb-1))
				unpack(both, before, v)
				VMOVDQU(v.AsX(), to)
				VEXTRACTI128(U8(1), v, to.Offset(2*limbPointBytes))
			}
		}
		before = both
	}
}
