package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	"github.com/mmcloughlin/avo/reg"
)

// unroll is how many vectors a round of the element-wise functions takes.
const unroll = 4

// elementWise writes the functions that take numbers one by one.
func elementWise() {
	elements("Add", "returns a+b.", []string{"a", "b"}, nil, func(m *modulus) body {
		return func(v []vector, _ []factor) vector {
			VPADDQ(v[1], v[0], v[0])
			m.subtractIfAbove(onceQ, v[0])
			return v[0]
		}
	})
	elements("Sub", "returns a-b.", []string{"a", "b"}, nil, func(m *modulus) body {
		q := m.constant(onceQ)
		return func(v []vector, _ []factor) vector {
			// A negative difference wraps around and is the greater.
			VPSUBQ(v[1], v[0], v[0])
			VPADDQ(q, v[0], v[1])
			VPMINUQ(v[1], v[0], v[0])
			return v[0]
		}
	})
	elements("Mul", "returns a*b.", []string{"a", "b"}, nil, func(m *modulus) body {
		return func(v []vector, _ []factor) vector {
			s := sum{m.zero(), m.zero()}
			VPMADD52HUQ(v[0], v[1], s.high)
			VPMADD52LUQ(v[0], v[1], s.low)
			return m.reduce(s)
		}
	})
	elements("Scale", "returns a*c.", []string{"a"}, []string{"c", "companion"},
		func(m *modulus) body {
			return func(v []vector, c []factor) vector {
				r := m.times(v[0], root{c[0], c[1]})
				m.canonical(r)
				return r
			}
		})
	for _, adds := range []bool{false, true} {
		subScale(adds)
	}
	centre()
}

// subScale writes (a-b)*c as a*c+b*(-c), the quotients of both products being summed: a is
// reduced, hence the first is below 5/4*q, and the second is below 2q because b is only lazy.
func subScale(adds bool) {
	name, doc, operands := "SubScale", "returns (a-b)*c.", []string{"a", "b"}
	if adds {
		name, doc, operands = "SubScaleAdd", "returns (a-b)*c+d.", []string{"a", "b", "d"}
	}
	scalars := []string{"c", "companion", "minusC", "minusCompanion"}
	elements(name, doc, operands, scalars, func(m *modulus) body {
		return func(v []vector, c []factor) vector {
			h, r := m.zero(), m.zero()
			c[1].addHigh(v[0], h)
			c[0].addLow(v[0], r)
			c[3].addHigh(v[1], h)
			c[2].addLow(v[1], r)
			VPMADD52LUQ(m.negQ, h, r)
			VPANDQ_BCST(m.constants.Offset(mask), r, r)
			m.subtractIfAbove(twiceQ, r)
			if adds {
				VPADDQ(v[2], r, r)
				m.subtractIfAbove(twiceQ, r)
			}
			m.subtractIfAbove(onceQ, r)
			return r
		}
	})
}

// centre reduces x, or x-from where x >= edge. The shift is minus from modulo the prime, so that
// the sum is below 2^51 and its remainder below 3/2*q.
func centre() {
	elements("Centre", "returns x, or x+shift where x >= edge.", []string{"x"},
		[]string{"edge", "shift"}, func(m *modulus) body {
			return func(v []vector, c []factor) vector {
				above := K()
				VPCMPUQ(U8(5), c[0].register, v[0], above) // not less
				VPADDQ(c[1].register, v[0], above, v[0])
				m.remainder(v[0])
				m.canonical(v[0])
				return v[0]
			}
		})
}

// folding writes the extra pass of the conjugate-invariant ring. It moves inwards from positions 1
// and N-1. Both of the last two vectors include N/2, so they are loaded before either is stored.
func folding() {
	TEXT("ifmaFold", NOSPLIT, "func(dst, src, constants *uint64, length uint64, c *uint64)")
	Pragma("noescape")
	Doc("ifmaFold adds src[N-j] times a constant to src[j], for j from 1 on.")
	m, c := newModulus(param("constants")), scalarRoot(Mem{Base: param("c")}).inRegisters()
	dst, src, front, back, reversed := param("dst"), param("src"), GP64(), param("length"), ZMM()
	MOVQ(U64(0x0001020304050607), front)
	VMOVQ(front, reversed.AsX())
	VPMOVZXBQ(reversed.AsX(), reversed)
	MOVQ(U32(1), front)
	Label("next")
	SUBQ(U8(8), back)
	places, x := []reg.GPVirtual{front, back}, []vector{ZMM(), ZMM()}
	for i, at := range places {
		VMOVDQU64(Mem{Base: src, Index: at, Scale: 8}, x[i])
	}
	for i, at := range places {
		r := m.times(x[1-i], c)
		m.canonical(r)
		VPERMQ(r, reversed, r)
		VPADDQ(x[i], r, r)
		m.subtractIfAbove(onceQ, r)
		VMOVDQU64(r, Mem{Base: dst, Index: at, Scale: 8})
	}
	ADDQ(U8(8), front)
	CMPQ(front, back)
	JLT(LabelRef("next"))
	VZEROUPPER()
	RET()
}

// body computes a vector from one of each operand and the scalars.
type body func(operands []vector, scalars []factor) vector

// elements writes a function with a loop over vectors.
func elements(name, doc string, operands, scalars []string, prepare func(*modulus) body) {
	signature := "func(dst"
	for _, o := range operands {
		signature += ", " + o
	}
	signature += ", constants *uint64, length uint64"
	for _, s := range scalars {
		signature += ", " + s + " uint64"
	}
	TEXT("ifma"+name, NOSPLIT, signature+")")
	Pragma("noescape")
	Doc("ifma" + name + " " + doc)
	compute := prepare(newModulus(param("constants")))
	everywhere := make([]factor, len(scalars))
	for i, s := range scalars {
		everywhere[i].register = ZMM()
		VPBROADCASTQ(param(s), everywhere[i].register)
	}
	pointers := []reg.GPVirtual{param("dst")}
	for _, o := range operands {
		pointers = append(pointers, param(o))
	}
	rounds := param("length")
	SHRQ(U8(5), rounds)
	eachOf("round", rounds, func() {
		for i := range unroll {
			v := make([]vector, len(operands))
			for k := range v {
				v[k] = ZMM()
				VMOVDQU64(Mem{Base: pointers[k+1], Disp: 64 * i}, v[k])
			}
			VMOVDQU64(compute(v, everywhere), Mem{Base: pointers[0], Disp: 64 * i})
		}
		for _, p := range pointers {
			ADDQ(I32(64*unroll), p)
		}
	})
	RET()
}

// sum is a sum of products, high*2^52+low.
type sum struct {
	high, low vector
}

// carryRoot is 2^52 modulo the prime.
func (m *modulus) carryRoot() root { return scalarRoot(m.constants.Offset(carry)) }

// reduce returns the sum modulo q, for high and low below 2^52. Each contributes a remainder below
// 2q.
func (m *modulus) reduce(s sum) vector {
	h, c := m.zero(), m.carryRoot()
	VPMADD52HUQ_BCST(m.constants.Offset(oneCompanion), s.low, h)
	c.companion.addHigh(s.high, h)
	c.value.addLow(s.high, s.low)
	VPMADD52LUQ(m.negQ, h, s.low)
	VPANDQ_BCST(m.constants.Offset(mask), s.low, s.low)
	m.subtractIfAbove(twiceQ, s.low)
	m.subtractIfAbove(onceQ, s.low)
	return s.low
}

// normalise moves what low has above 52 bits to high. The bits stay in low, where no product sees
// them.
func (s sum) normalise() {
	over := ZMM()
	VPSRLQ(U8(52), s.low, over)
	VPADDQ(over, s.high, s.high)
}

// fold makes a sum small, so that more can be added: high becomes zero and low less than 2^52+2q.
func (m *modulus) fold(s sum) {
	s.normalise()
	r := m.times(s.high, m.carryRoot())
	VPANDQ_BCST(m.constants.Offset(mask), r, r)
	VPANDQ_BCST(m.constants.Offset(mask), s.low, s.low)
	VPADDQ(r, s.low, s.low)
	m.clear(s.high)
}
