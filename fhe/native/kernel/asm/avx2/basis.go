package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// centring reduces integers x in [0, from), those from edge on as x-from. With from = 0 it reduces
// lazy residues.
func centring() {
	text("avx2Centre", "func(dst, src []uint64, from, edge, q, inverse float64)",
		"reduces integers that stand for others.")
	f, c, from, edge := loadField(), newCodec(), broadcastParam("from"), broadcastParam("edge")
	const notLess = U8(13)
	along(GP64(), []string{"dst", "src"}, 4, func(at func(string) []Mem) {
		x := c.loadAll(at("src"), lazyBound)
		for i := range x {
			off := newVector()
			VCMPPD(notLess, edge, x[i], off)
			VANDPD(from, off, off)
			VSUBPD(off, x[i], x[i])
		}
		f.reduce(pointers(x)...)
		c.finish(f, x, at("dst"))
	})
}

// combination adds products of vectors with constants to another constant: by has first the factor
// of v and its quotient by q, then those of y.
//
// The products are summed as in innerProducts. Because the quotients of the factors are known, that
// of the sum costs one more step a product, and nothing is left to reduce in the end.
func combination() {
	text("avx2Combine", "func(dst []uint64, y [][]uint64, v []uint64, by *[33][2]float64, "+
		"plus, q, inverse float64)", "sums products of vectors with constants.")
	f, c, plus := loadField(), newCodec(), broadcastParam("plus")
	offset, factors, next := GP64(), argument(Param("by")), GP64()
	t := newTerms(offset, "y")
	const group = 3
	s := summing{
		base: 3 * (1 << 101), first: group + 1, terms: group, x: 1, y: centred, start: 1, signed: true,
	}
	s.ground = constant(s.base)
	along(offset, []string{"dst", "v"}, 2, func(at func(string) []Mem) {
		sums, quotients := zeros(2), registers(2)
		for _, sum := range sums {
			VMOVAPD(plus, sum.low.VecVirtual)
		}
		s.beginBy(f, sums, quotients)
		MOVQ(factors, next)
		add := func(y []Mem) {
			w := nodeFactor(next, 0)
			for i, x := range c.loadAll(y, 1) {
				VFMADD231PD(w.quotient, x, quotients[i])
				sums[i].add(w.value, x.VecVirtual)
			}
			ADDQ(U8(16), next)
		}
		add(at("v"))
		size := U32(group * sliceBytes)
		t.groups(size, size, 2, func() {}, func(term [][]Mem) { add(term[0]) }, func() {
			s.settleBy(f, sums, quotients)
			s.beginBy(f, sums, quotients)
		})
		c.finish(f, lows(sums), at("dst"))
	})
}

// splitting multiplies the residues of each prime by its constant, and sums their quotients by the
// primes as the contract says: divided, then added, in the order of the primes.
func splitting() {
	text("avx2Split", "func(y [][]uint64, v []uint64, x [][]uint64, primes *[32][4]float64)",
		"prepares integers for other primes.")
	c := newCodec()
	offset, primes, next := GP64(), argument(Param("primes")), GP64()
	t := newTerms(offset, "x", "y")
	along(offset, []string{"v"}, 4, func(at func(string) []Mem) {
		sums := make([]number, 4)
		for i := range sums {
			sums[i] = number{newVector(), 1}
			VXORPD(sums[i], sums[i], sums[i])
		}
		MOVQ(primes, next)
		t.each(4, func(term [][]Mem) {
			// Of each prime: 2^52 less half the product, the constant, its quotient by q, and q.
			shift, f := broadcast(Mem{Base: next}), field{q: broadcast(Mem{Base: next, Disp: 24})}
			w := nodeFactor(next, 8)
			for i := 0; i < 4; i += 2 {
				splitTwo(c, f, shift, w, sums[i:i+2], term[0][i:i+2], term[1][i:i+2])
			}
			ADDQ(U8(32), next)
		})
		for _, sum := range sums {
			round(towardZero, sum, sum)
		}
		c.store(sums, at("v"))
	})
}

// splitTwo does it for two registers full of one prime.
func splitTwo(c codec, f field, shift VecVirtual, w factor, sums []number, from, to []Mem) {
	x := make([]number, len(from))
	for i := range x {
		x[i] = number{newVector(), 2}
		VORPD(from[i], c.shift, x[i])
		VSUBPD(shift, x[i], x[i])
	}
	f.times(pointers(x), []factor{w, w})
	f.lift(x)
	for i, sum := range sums {
		quotient := newVector()
		VDIVPD(f.q, x[i], quotient)
		VADDPD(quotient, sum, sum)
	}
	c.store(x, to)
}
