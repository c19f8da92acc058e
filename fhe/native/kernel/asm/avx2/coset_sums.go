package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

const (
	// elementTerms is the number of products of elements that an accumulator holds exactly.
	elementTerms = 7
	// elementAhead is the prefetch distance in bytes for the operands of a sum.
	elementAhead = 512
)

// elementSums writes the sums of products of elements. Elements are floats already, and half the
// size of residues, so a product costs four instructions and few sums need a reduction on the way.
func elementSums() {
	const lists = "func(dst []uint64, a, b [][]uint64, q, inverse float64)"

	text("avx2ElementDot", lists, "sums products of elements.")
	elementSum(newTerms(GP64(), "a", "b"), func() {}, func(term [][]Mem) []VecVirtual {
		prefetch(term[0])
		x := make([]VecVirtual, len(term[0]))
		for i, n := range loadFloats(term[0], nearHalf) {
			x[i] = n.VecVirtual
		}
		return x
	})

	text("avx2ElementDotRepeated", lists, "does avx2ElementDot for repeated vectors a.")
	t := newTerms(GP64(), "a", "b")
	t.first = GP64()
	elementSum(t, func() {
		MOVQ(t.offset, t.first)
		SHRQ(U8(logRepeats), t.first)
	}, func(term [][]Mem) []VecVirtual { return fourTimes(broadcast(term[0][0])) })

	text("avx2ElementCombine", "func(dst []uint64, a [][]uint64, by *float64, q, inverse float64)",
		"sums products of elements with centred constants.")
	by, next := argument(Param("by")), GP64()
	elementSum(newTerms(GP64(), "a"), func() { MOVQ(by, next) }, func([][]Mem) []VecVirtual {
		x := broadcast(Mem{Base: next})
		ADDQ(U8(8), next)
		return fourTimes(x)
	})
}

func fourTimes(x VecVirtual) []VecVirtual { return []VecVirtual{x, x, x, x} }

// prefetch fetches the two cache lines that come elementAhead bytes after four registers full.
func prefetch(at []Mem) {
	PREFETCHT0(at[0].Offset(elementAhead))
	PREFETCHT0(at[2].Offset(elementAhead))
}

// elementSum sums products for 16 positions at a time. The right operands are the vectors of the
// last list; left loads the others, and begin runs before the first term.
func elementSum(t terms, begin func(), left func(term [][]Mem) []VecVirtual) {
	f := field{q: spilled(broadcastParam("q")), inverse: spilled(broadcastParam("inverse"))}
	s := summing{
		base: 3 * (1 << 101), first: elementTerms, terms: elementTerms,
		x: nearHalf, y: nearHalf, start: nearHalf, signed: true,
	}
	s.ground = constant(s.base)
	along(t.offset, []string{"dst"}, 4, func(at func(string) []Mem) {
		begin()
		sums := zeros(4)
		size := U32(elementTerms * sliceBytes)
		t.groups(size, size, len(sums), func() { s.begin(sums) }, func(term [][]Mem) {
			right := term[len(term)-1]
			prefetch(right)
			for i, x := range left(term) {
				sums[i].add(loadFloats(right[i:i+1], nearHalf)[0].VecVirtual, x)
			}
		}, func() { s.settleSmall(f, sums) })
		storeFloats(lows(sums), at("dst"), nearHalf)
	})
}

// settleSmall does settle for low parts that are small enough to need no reduction of their own.
func (s summing) settleSmall(f field, sums []*accumulator) {
	s.check()
	products := float64(s.first) * s.x * s.y * widest
	miss := 2*products*rounding + halfULP(more*products)
	need("a settled sum", 0.5+miss+s.start+float64(s.first)*s.rest(), exact)
	high, low := make([]*number, len(sums)), make([]*number, len(sums))
	for i, sum := range sums {
		VSUBPD(s.ground, sum.high, sum.high)
		high[i], low[i] = &number{VecVirtual: sum.high}, &sum.low
	}
	f.reduce(high...)
	for _, sum := range sums {
		VADDPD(sum.high, sum.low.VecVirtual, sum.low.VecVirtual)
	}
	f.reduce(low...)
}
