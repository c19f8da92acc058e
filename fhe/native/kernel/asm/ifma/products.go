package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// innerProducts writes the functions that sum products over lists of vectors, a slice of slices
// each. High and low halves are summed apart and reduced at the end. After a number of terms,
// chunk, which depends on the width of the prime, the sum of the high halves could leave 52 bits
// and is folded.
func innerProducts() {
	dot("ifmaDot", "sums a[k]*b[k].", []string{"b"}, false)
	dot("ifmaDotTwo", "sums a[k]*b0[k] and a[k]*b1[k].", []string{"b0", "b1"}, false)
	dot("ifmaDotRepeated", "does ifmaDot for repeated vectors a[k].", []string{"b"}, true)
	dot("ifmaDotTwoRepeated", "does ifmaDotTwo for repeated vectors a[k].",
		[]string{"b0", "b1"}, true)
	combine()
}

// early is how many bytes before their turn the right operands are fetched. They are keys and
// constants, mostly in no cache, and too many vectors at once for the processor to see by itself
// what comes next. To fetch from beyond a vector does nothing.
const early = 1024

// headerBytes is the length of a slice in a slice of slices; its address comes first.
const headerBytes = 24

// sums are those of a column of vectors.
type sums [unroll]sum

func newSums() sums {
	var s sums
	for i := range s {
		s[i] = sum{ZMM(), ZMM()}
	}
	return s
}

func (s sums) clear(m *modulus) {
	for _, x := range s {
		m.clear(x.high)
		m.clear(x.low)
	}
}

// store writes the reduced sums.
func (s sums) store(m *modulus, dst, at reg.GPVirtual) {
	for i, x := range s {
		x.normalise()
		VMOVDQU64(m.reduce(x), Mem{Base: dst, Index: at, Scale: 1, Disp: 64 * i})
	}
}

// columns writes the loops over columns and, within each, over terms.
func columns(m *modulus, all []sums, begin, term, end func(at reg.GPVirtual)) {
	terms, chunk, rounds := param("terms"), param("chunk"), param("length")
	at, left, now := GP64(), GP64(), GP64()
	SHRQ(U8(5), rounds)
	XORQ(at, at)
	eachOf("column", rounds, func() {
		begin(at)
		MOVQ(terms, left)
		Label("chunk")
		MOVQ(chunk, now)
		CMPQ(left, now)
		CMOVQLT(left, now)
		SUBQ(now, left)
		eachOf("term", now, func() { term(at) })
		TESTQ(left, left)
		JZ(LabelRef("done"))
		for _, s := range all {
			for _, x := range s {
				m.fold(x)
			}
		}
		JMP(LabelRef("chunk"))
		Label("done")
		end(at)
		ADDQ(I32(64*unroll), at)
	})
	RET()
}

// logRepeats is log2 of how many neighbours a residue of a repeated vector stands for: those of two
// vectors of the processor.
const logRepeats = 4

// dot writes an inner product with one or two lists of right operands. The left ones may be
// repeated vectors.
func dot(name, doc string, right []string, repeated bool) {
	signature := "func("
	for i := range right {
		signature += []string{"dst0", ", dst1"}[i]
	}
	signature += " *uint64, a"
	for _, b := range right {
		signature += ", " + b
	}
	signature += " *[]uint64, constants *uint64, terms, chunk, length uint64)"
	TEXT(name, NOSPLIT, signature)
	Pragma("noescape")
	Doc(name + " " + doc)
	m := newModulus(param("constants"))
	lists, dst, all := []reg.GPVirtual{param("a")}, []reg.GPVirtual{}, []sums{}
	for i, b := range right {
		lists = append(lists, param(b))
		dst = append(dst, param([]string{"dst0", "dst1"}[i]))
		all = append(all, newSums())
	}
	header, first := GP64(), GP64()
	begin := func(at reg.GPVirtual) {
		XORQ(header, header)
		if repeated {
			MOVQ(at, first)
			SHRQ(U8(logRepeats), first)
		}
		for _, s := range all {
			s.clear(m)
		}
	}
	term := func(at reg.GPVirtual) {
		a := [unroll]vector{}
		for k, list := range lists {
			p := GP64()
			MOVQ(Mem{Base: list, Index: header, Scale: 1}, p)
			for i := range unroll {
				if k == 0 && repeated {
					if i%2 == 0 {
						a[i] = ZMM()
						VPBROADCASTQ(Mem{Base: p, Index: first, Scale: 1, Disp: 4 * i}, a[i])
						a[i+1] = a[i]
					}
					continue
				}
				b := ZMM()
				VMOVDQU64(Mem{Base: p, Index: at, Scale: 1, Disp: 64 * i}, b)
				if k == 0 {
					a[i] = b
					continue
				}
				PREFETCHT0(Mem{Base: p, Index: at, Scale: 1, Disp: 64*i + early})
				VPMADD52LUQ(b, a[i], all[k-1][i].low)
				VPMADD52HUQ(b, a[i], all[k-1][i].high)
			}
		}
		ADDQ(U8(headerBytes), header)
	}
	columns(m, all, begin, term, func(at reg.GPVirtual) {
		for i, s := range all {
			s.store(m, dst[i], at)
		}
	})
}

// combine writes the sum of vectors by constants.
func combine() {
	TEXT("ifmaCombine", NOSPLIT, "func(dst *uint64, y *[]uint64, v, by, constants *uint64, "+
		"terms, chunk, length, byV, plus uint64)")
	Pragma("noescape")
	Doc("ifmaCombine sums y[k]*by[k], v*byV and plus.")
	m, s := newModulus(param("constants")), newSums()
	dst, list, v, by := param("dst"), param("y"), param("v"), param("by")
	byV, plus := ZMM(), ZMM()
	VPBROADCASTQ(param("byV"), byV)
	VPBROADCASTQ(param("plus"), plus)
	header, constant := GP64(), GP64()
	begin := func(at reg.GPVirtual) {
		MOVQ(list, header)
		MOVQ(by, constant)
		for i := range unroll {
			x := ZMM()
			VMOVDQU64(Mem{Base: v, Index: at, Scale: 1, Disp: 64 * i}, x)
			VMOVDQA64(plus, s[i].low)
			m.clear(s[i].high)
			VPMADD52LUQ(byV, x, s[i].low)
			VPMADD52HUQ(byV, x, s[i].high)
		}
	}
	term := func(at reg.GPVirtual) {
		p, c := GP64(), ZMM()
		MOVQ(Mem{Base: header}, p)
		VPBROADCASTQ(Mem{Base: constant}, c)
		for i := range unroll {
			y := ZMM()
			VMOVDQU64(Mem{Base: p, Index: at, Scale: 1, Disp: 64 * i}, y)
			VPMADD52LUQ(c, y, s[i].low)
			VPMADD52HUQ(c, y, s[i].high)
		}
		ADDQ(U8(headerBytes), header)
		ADDQ(U8(8), constant)
	}
	columns(m, []sums{s}, begin, term, func(at reg.GPVirtual) { s.store(m, dst, at) })
}
