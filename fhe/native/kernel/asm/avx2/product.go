package main

import (
	"slices"
	"strings"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// addition adds or subtracts as integers. Of the result and that with q taken off or added, the
// residue is the smaller one without a sign.
func addition(name, doc string, subtract bool) {
	text(name, "func(dst, a, b []uint64, q uint64)", doc)
	at, err := Param("q").Resolve()
	if err != nil {
		panic(err)
	}
	q := newVector()
	VPBROADCASTQ(at.Addr, q)
	along(GP64(), []string{"dst", "a", "b"}, 4, func(at func(string) []Mem) {
		for i, dst := range at("dst") {
			x, y := newVector(), newVector()
			moveIntegers(at("a")[i], x)
			if subtract {
				VPSUBQ(at("b")[i], x, x)
				VPADDQ(q, x, y)
				choose(x, y, x, x)
			} else {
				VPADDQ(at("b")[i], x, x)
				VPSUBQ(q, x, y)
				choose(y, x, y, x)
			}
			moveIntegers(x, dst)
		}
	})
}

// multiplication multiplies position by position.
func multiplication() {
	text("avx2Mul", "func(dst, a, b []uint64, q, inverse float64)", "multiplies residues.")
	f, c := loadField(), newCodec()
	along(GP64(), []string{"dst", "a", "b"}, 2, func(at func(string) []Mem) {
		x, y := c.loadAll(at("a"), 1), c.loadAll(at("b"), 1)
		f.times(pointers(x), []factor{{value: y[0], bound: 1}, {value: y[1], bound: 1}})
		c.finish(f, x, at("dst"))
	})
}

// constantFactor is the one of the parameters factor and quotient.
func constantFactor() factor {
	value, quotient := broadcastParam("factor"), broadcastParam("quotient")
	return factor{value: value, quotient: quotient, bound: centred}
}

// scaling multiplies by a constant.
func scaling() {
	text("avx2Scale", "func(dst, a []uint64, factor, quotient, q, inverse float64)",
		"multiplies residues by a constant.")
	f, c, w := loadField(), newCodec(), constantFactor()
	along(GP64(), []string{"dst", "a"}, 4, func(at func(string) []Mem) {
		x := c.loadAll(at("a"), 1)
		f.times(pointers(x), []factor{w, w, w, w})
		c.finish(f, x, at("dst"))
	})
}

// scaledDifference returns (a-b)*c or (a-b)*c+d, b being lazy.
func scaledDifference(name, doc string, add bool) {
	vectors, signature := []string{"dst", "a", "b"}, "func(dst, a, b []uint64"
	if add {
		vectors, signature = append(vectors, "d"), signature+", d []uint64"
	}
	text(name, signature+", factor, quotient, q, inverse float64)", doc)
	f, c, w := loadField(), newCodec(), constantFactor()
	along(GP64(), vectors, 2, func(at func(string) []Mem) {
		x := make([]number, 2)
		for i := range x {
			// As floats in [2^52, 2^53) they differ as they do without these 2^52.
			a, b := newVector(), newVector()
			VORPD(at("a")[i], c.shift, a)
			VORPD(at("b")[i], c.shift, b)
			VSUBPD(b, a, a)
			x[i] = number{a, lazyBound}
		}
		f.times(pointers(x), []factor{w, w})
		if add {
			d := c.loadAll(at("d"), 1)
			x[0], x[1] = x[0].plus(d[0]), x[1].plus(d[1])
		}
		c.finish(f, x, at("dst"))
	})
}

// soon is how many bytes before their turn the operands of inner products are fetched. Many
// are keys and constants, mostly in no cache, and too many vectors at once for the processor to see
// by itself what comes next. A longer distance is slower, because the lines of all vectors must
// stay in the nearest cache until then. To fetch from beyond a vector does nothing.
const soon = 256

// logRepeats is log2 of how many neighbours a residue of a repeated vector stands for.
const logRepeats = 4

// innerProducts sums products with one list of vectors or with two. The vectors of the left list
// may be repeated ones.
func innerProducts(name, doc string, dsts, rights []string, repeated bool) {
	text(name, "func("+strings.Join(dsts, ", ")+" []uint64, a, "+strings.Join(rights, ", ")+
		" [][]uint64, q, inverse float64)", doc)
	f, c := loadField(), newCodec()
	offset := GP64()
	t := newTerms(offset, append([]string{"a"}, rights...)...)
	s := summing{base: 1 << 104, first: 4, terms: 3, x: lazyBound, y: 1}
	first, others := s.fitToPrime()
	if repeated {
		t.first = GP64()
	}
	// There are registers for four sums, but not for four left operands beside them.
	count := 2
	if repeated {
		count = 4 / len(dsts)
	}
	along(offset, dsts, count, func(at func(string) []Mem) {
		t.locateRepeated()
		sums := zeros(count * len(dsts))
		t.groups(first, others, count, func() { s.begin(sums) }, func(term [][]Mem) {
			addProducts(c, sums, term, repeated)
		}, func() { s.settle(f, sums) })
		for i, dst := range dsts {
			c.finish(f, lows(sums[count*i:][:count]), at(dst))
		}
	})
}

// locateRepeated computes the offset in repeated vectors, if the first list has such.
func (t terms) locateRepeated() {
	if t.first != nil {
		MOVQ(t.offset, t.first)
		SHRQ(U8(logRepeats), t.first)
		ANDQ(I8(-8), t.first)
	}
}

// addProducts adds the products of a term's first vector with each of the others.
func addProducts(c codec, sums []*accumulator, term [][]Mem, repeated bool) {
	count := len(term[0])
	fetched := term
	if repeated {
		fetched = term[1:]
	}
	for _, vector := range fetched {
		for i := 0; i < count; i += lineBytes / vectorBytes() {
			PREFETCHT0(vector[i].Offset(soon))
		}
	}
	var a []number
	if repeated {
		a = slices.Repeat([]number{c.loadOne(term[0][0], lazyBound)}, count)
	} else {
		a = c.loadAll(term[0], lazyBound)
	}
	for i, sum := range sums {
		sum.add(c.load(term[1+i/count][i%count], 1), a[i%count].VecVirtual)
	}
}
