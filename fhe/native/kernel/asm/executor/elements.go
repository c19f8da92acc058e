package main

import (
	"math"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

func (g *generator) arithmetic() {
	function("vectorLimit", "clamps arbitrary bit patterns.", "func(dst, a []float32)")
	transform([]string{"dst", "a"}, func(at []Mem) Op { return g.clamp(load(at[1])) })

	function("vectorAdd", "computes a + b.", "func(dst, a, b []float32)")
	transform([]string{"dst", "a", "b"}, func(at []Mem) Op { return g.clamp(add(load(at[1]), at[2])) })

	function("vectorMul", "computes a * b.", "func(dst, a, b []float32)")
	transform([]string{"dst", "a", "b"}, func(at []Mem) Op { return g.clamp(mul(load(at[1]), at[2])) })

	function("vectorAffine", "computes (a + shift) * factor.",
		"func(dst, a []float32, shift, factor float32)")
	shift, factor := parameter("shift"), parameter("factor")
	transform([]string{"dst", "a"}, func(at []Mem) Op {
		return g.clamp(mul(add(shift, at[1]), factor))
	})

	function("vectorTurn", "computes a * cos + b * sin.", "func(dst, a, b, cos, sin []float32)")
	transform([]string{"dst", "a", "b", "cos", "sin"}, func(at []Mem) Op {
		return g.clamp(add(mul(load(at[1]), at[3]), mul(load(at[2]), at[4])))
	})
}

func (g *generator) conversions() {
	function("vectorQuantise", "rounds a * factor to integers.",
		"func(dst []int32, a []float32, factor float32)")
	factor := parameter("factor")
	transform([]string{"dst", "a"}, func(at []Mem) Op {
		x := mul(factor, at[1])
		VCVTPS2DQ(x, x)
		return x
	})

	function("vectorRestore", "computes y * scales * factor.",
		"func(dst []float32, y []int32, scales []float32, factor float32)")
	factor = parameter("factor")
	transform([]string{"dst", "y", "scales"}, func(at []Mem) Op {
		x := YMM()
		VCVTDQ2PS(at[1], x)
		return g.clamp(mul(mul(x, at[2]), factor))
	})
}

func (g *generator) activations() {
	function("vectorGated", "computes a / (1 + 2^(-a P(min(a², 36)))) for the polynomial P.",
		"func(dst, a []float32, polynomial *[5]float32)")
	polynomial := Mem{Base: Load(Param("polynomial"), GP64())}
	var coefficients []Op
	for i := 4; i >= 0; i-- {
		coefficients = append(coefficients, broadcast(polynomial.Offset(4*i)))
	}
	transform([]string{"dst", "a"}, func(at []Mem) Op {
		x := load(at[1])
		u, p := g.magnitude(mul(x, x), 36), coefficients[0]
		for _, c := range coefficients[1:] {
			p = add(mul(p, u), c)
		}
		e := g.decay(mul(p, x))
		return g.clamp(mul(mul(x, choose(x, e, load(g.number(1)))), g.logistic(e)))
	})

	function("vectorTanh", "computes the hyperbolic tangent.", "func(dst, a []float32)")
	transform([]string{"dst", "a"}, func(at []Mem) Op {
		x := load(at[1])
		e := g.decay(mul(x, g.number(2*math.Log2E)))
		return g.clamp(g.withSign(mul(sub(load(g.number(1)), e), g.logistic(e)), x))
	})

	function("vectorReLU", "replaces negative numbers with 0.", "func(dst, a []float32)")
	transform([]string{"dst", "a"}, func(at []Mem) Op {
		return apply(VPMAXSD, load(at[1]), g.bits(0))
	})
}

func (g *generator) softmax() {
	function("vectorMaximum", "finds the largest live score of each lane, or -2^100.",
		"func(tops *[8]float32, scores []float32, live []uint32)")
	lowest, top := load(g.number(-0x1p100)), load(g.number(-0x1p100))
	loop([]string{"scores", "live"}, func(at []Mem) {
		VMAXPS(choose(load(at[1]), at[0], lowest), top, top)
	})
	VMOVUPS(top, Mem{Base: Load(Param("tops"), GP64())})
	finish()

	function("vectorWeigh", "replaces live scores with 2^-|(score - top) * factor|, and others with 0.",
		"func(scores []float32, live []uint32, top, factor float32)")
	top, factor := parameter("top"), parameter("factor")
	transform([]string{"scores", "live"}, func(at []Mem) Op {
		return and(g.clamp(g.decay(mul(sub(load(at[0]), top), factor))), at[1])
	})
}
