package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

// The inverse transform on biased floats adds and subtracts with integer instructions, which leave
// the multipliers free. Between passes, numbers are within 4q of the bias: each is reduced, or a
// product, or the sum of two products. Within a pass they reach 16q.

// sumAndDifference replaces the numbers of a pair.
func (f biasedField) sumAndDifference(x []Op, p pair) {
	left, right, difference := x[p.left], x[p.right], newVector()
	VPSUBQ(shared(f.constants.Offset(biasAt)), right, right)
	VPSUBQ(right, left, difference)
	VPADDQ(right, left, left)
	x[p.right] = difference
}

// inverseLevel does the butterflies of four numbers at a depth below the root.
func (f biasedField) inverseLevel(x []Op, w []ratio, depth int) {
	for _, p := range treeLevel(len(x), depth) {
		f.sumAndDifference(x, p)
		r := fractions(x[p.right:][:1], w[p.node:])[0]
		VFMADD213PD(shared(f.constants.Offset(biasAt)), f.q, r)
		x[p.right] = r
	}
}

// biasedInverseLeaves does the first two levels on four neighbouring blocks of four. A sum of four
// residues needs no reduction.
func biasedInverseLeaves() {
	text("avx2BiasedInverseLeaves",
		"func(dst, src []uint64, leaves *[24]float64, constants *[28]uint64)",
		"biases residues and does the first two levels of an inverse transform.")
	f, leaves := loadBiasedField(), argument(Param("leaves"))
	along(GP64(), []string{"dst", "src"}, 4, func(at func(string) []Mem) {
		w, x := leafRatios(leaves, 3), loadColumns(at("src"))
		for _, x := range x {
			VPADDQ(shared(f.constants.Offset(biasAt)), x, x)
		}
		f.inverseLevel(x, w, 1)
		f.inverseLevel(x, w, 0)
		for i, row := range transposed(x) {
			VMOVUPD(row, at("dst")[i])
		}
		ADDQ(U32(3*lineBytes), leaves)
	})
}

// biasedInverseTwigs is the pass whose spans are shorter than a cache line.
func biasedInverseTwigs() {
	text("avx2BiasedInverseTwigs", "func(x []uint64, nodes *[6]float64, constants *[28]uint64)",
		"does avx2BiasedInversePass on blocks of 16.")
	f, nodes := loadBiasedField(), argument(Param("nodes"))
	along(GP64(), []string{"x"}, 4, func(at func(string) []Mem) {
		PREFETCHT0(Mem{Base: nodes, Disp: leavesAhead})
		w, x := loadRatios(nodes), loadBiased(at("x"))
		f.inverseLevel(x, w, 1)
		f.inverseLevel(x, w, 0)
		f.reduce(x[0])
		storeAll(x, at("x"))
		ADDQ(U8(ratioNodeBytes), nodes)
	})
}

func biasedInversePass() {
	biasedPasses("avx2BiasedInversePass", "does two levels of an inverse transform on biased floats.",
		func(f biasedField, w []ratio, at [][]Mem) {
			x := make([][]Op, len(at))
			for i := range x {
				x[i] = loadBiased(at[i])
				f.inverseLevel(x[i], w, 1)
			}
			for i := range x {
				f.inverseLevel(x[i], w, 0)
				f.reduce(x[i][0])
				storeAll(x[i], at[i])
			}
		})
}

// biasedInverseEnd divides by the degree. With two parts it also does the last level, whose factor
// was divided ahead. quarter is 1/(4q), see [storeFraction].
func biasedInverseEnd(name string, parts int) {
	text(name, "func(x []uint64, last *[4]float64, constants *[28]uint64, quarter float64)",
		"ends an inverse transform on biased floats.")
	f, c, last := loadBiasedField(), newCodec(), argument(Param("last"))
	w, quarter := []ratio{loadRatio(last, 0), loadRatio(last, parts-1)}, broadcastParam("quarter")
	alongParts([]string{"x"}, 2, func(at func(string) []Mem) {
		x := loadBiased(at("x"))
		if parts == 2 {
			f.sumAndDifference(x, pair{left: 0, right: 1})
		}
		for i, r := range fractions(x, w) {
			VADDPD(quarter, r, r)
			storeFraction(c, r, f.q, at("x")[i])
		}
	})
}
