package main

import (
	"cmp"
	"slices"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The butterflies of a transform form a binary tree. Node 1 combines the halves of the vector,
// nodes 2 and 3 the halves of these, and so on; node i has the twiddle factor psi^rev(i), or
// psi^-rev(i) in the inverse. A pass over the vector does one or two levels of the tree in
// registers. Between the passes the vector holds signed floats.
//
// More levels in one pass would save loads and stores, which cost little in the nearest cache. But
// they would make a longer chain of steps that wait for each other, and the processor looks only so
// far ahead for another chain. That is also why some ends of transforms are passes of their own.

const (
	// between bounds the numbers between the passes of a forward transform, and betweenInverse
	// those of an inverse one.
	between, betweenInverse = 3.2, 1.8
	// nodeBytes is the size of a node's record: its factor and those of its two children, each
	// followed by its quotient by q, and two unused floats.
	nodeBytes = 64
	// leafBytes is the size of the record of the last two levels of four neighbouring blocks: the
	// factors of their nodes, the quotients of these by q, and the factors of the even and of the
	// odd children.
	leafBytes = 128
	// lineBytes is the size of a cache line.
	lineBytes = 64
	// leavesAhead is the prefetch distance in bytes for the factors of the last levels. They are as
	// large as the vector, and other primes' have often displaced them from the caches.
	leavesAhead = 2048
)

// nodeFactor loads the factor at a place in a record.
func nodeFactor(record GPVirtual, disp int) factor {
	return factor{
		value:    broadcast(Mem{Base: record, Disp: disp}),
		quotient: broadcast(Mem{Base: record, Disp: disp + 8}),
		bound:    centred,
	}
}

// twoLevels returns the factors of a node and its children, by their numbers in a tree of which it
// is the root.
func twoLevels(record GPVirtual) []factor {
	return []factor{1: nodeFactor(record, 0), 2: nodeFactor(record, 16), 3: nodeFactor(record, 32)}
}

// leafFactors returns those of four neighbouring blocks.
func leafFactors(leaves GPVirtual) []factor {
	at := func(i int) Mem { return Mem{Base: leaves, Disp: 32 * i} }
	return []factor{
		1: {value: at(0), quotient: at(1), bound: centred},
		2: {value: at(2), bound: centred},
		3: {value: at(3), bound: centred},
	}
}

// pair is the two numbers of a butterfly, of several, and its node.
type pair struct{ left, right, node int }

// level returns the butterflies at a depth below the root, for two or four numbers.
func level(numbers, depth int) []pair {
	switch {
	case numbers == 2:
		return []pair{{0, 1, 1}}
	case depth == 0:
		return []pair{{0, 2, 1}, {1, 3, 1}}
	default:
		return []pair{{0, 1, 2}, {2, 3, 3}}
	}
}

// depths returns how many levels two or four numbers have.
func depths(numbers int) int { return numbers / 2 }

// forwardLevels does the butterflies of a forward transform.
func (f field) forwardLevels(x []number, w []factor) {
	for depth := range depths(len(x)) {
		pairs := level(len(x), depth)
		f.timesFactors(x, w, pairs)
		for _, p := range pairs {
			left, right := x[p.left], x[p.right]
			x[p.right] = left.minus(right)
			x[p.left] = left.plus(right)
		}
	}
}

// inverseLevels does those of an inverse transform, from the leaves up.
func (f field) inverseLevels(x []number, w []factor) {
	for depth := depths(len(x)) - 1; depth >= 0; depth-- {
		pairs := level(len(x), depth)
		for _, p := range pairs {
			left, right := x[p.left], x[p.right]
			x[p.left] = left.plus(right)
			x[p.right] = left.minus(right)
		}
		f.timesFactors(x, w, pairs)
	}
}

// timesFactors multiplies the right numbers of butterflies by the factors of their nodes.
func (f field) timesFactors(x []number, w []factor, pairs []pair) {
	var right []*number
	var factors []factor
	for _, p := range pairs {
		right, factors = append(right, &x[p.right]), append(factors, w[p.node])
	}
	f.times(right, factors)
}

// forwardStart takes residues through the first level or the first two.
func forwardStart(name, doc string, parts int) {
	text(name, "func(dst, src []uint64, nodes *[8]float64, q, inverse float64)", doc)
	w := twoLevels(argument(Param("nodes")))
	f, c := loadField(), newCodec()
	alongParts([]string{"dst", "src"}, parts, func(at func(string) []Mem) {
		x := c.loadAll(at("src"), 1)
		f.forwardLevels(x, w)
		storeFloats(x, at("dst"), between)
	})
}

// forwardPass does two levels in the middle. Numbers grow by about q/2 with each, but for one of
// four, which is not multiplied; it is reduced.
func forwardPass() {
	passOverBlocks("avx2ForwardPass", "does two levels of a forward transform.",
		func(f field, w []factor, at []Mem) {
			x := loadFloats(at, between)
			f.reduce(&x[0])
			f.forwardLevels(x, w)
			storeFloats(x, at, between)
		})
}

// forwardLeaves does the last two levels, on four neighbouring blocks of four at once, and leaves
// them transposed.
func forwardLeaves() {
	passOverLeaves("avx2ForwardLeaves", "does the last two levels of a forward transform.",
		func(f field, w []factor, at []Mem) {
			x := loadFloats(at, between)
			transpose(x)
			f.forwardLevels(x, w)
			storeFloats(x, at, exact)
		})
}

// forwardEnd undoes the transposition and turns floats into residues.
func forwardEnd() {
	text("avx2ForwardEnd", "func(x []uint64, q, inverse float64)", "ends a forward transform.")
	f, c := loadField(), newCodec()
	along(GP64(), []string{"x"}, 4, func(at func(string) []Mem) {
		x := loadFloats(at("x"), exact)
		transpose(x)
		c.finish(f, x, at("x"))
	})
}

// inverseStart prepares transformed residues for inverseLeaves.
func inverseStart() {
	text("avx2InverseStart", "func(dst, src []uint64)",
		"turns residues into floats and transposes each 16 as a matrix.")
	c := newCodec()
	along(GP64(), []string{"dst", "src"}, 4, func(at func(string) []Mem) {
		x := c.loadAll(at("src"), 1)
		transpose(x)
		storeFloats(x, at("dst"), 1)
	})
}

// inverseLeaves does the first two levels of the way back, on four neighbouring blocks of four.
func inverseLeaves() {
	passOverLeaves("avx2InverseLeaves", "does the first two levels of an inverse transform.",
		func(f field, w []factor, at []Mem) {
			x := loadFloats(at, 1)
			f.inverseLevels(x, w)
			f.reduce(&x[0])
			transpose(x)
			storeFloats(x, at, betweenInverse)
		})
}

// inversePass does two levels in the middle. Sums double with each, so the one of four numbers is
// reduced.
func inversePass() {
	passOverBlocks("avx2InversePass", "does two levels of an inverse transform.",
		func(f field, w []factor, at []Mem) {
			x := loadFloats(at, betweenInverse)
			f.inverseLevels(x, w)
			f.reduce(&x[0])
			storeFloats(x, at, betweenInverse)
		})
}

// inverseEnd1 ends an inverse transform of which all levels were done: it divides by the degree.
func inverseEnd1() {
	text("avx2InverseEnd1", inverseEndSignature, "divides by the degree.")
	f, c, w := loadField(), newCodec(), nodeFactor(argument(Param("last")), 0)
	along(GP64(), []string{"x"}, 2, func(at func(string) []Mem) {
		x := loadFloats(at("x"), betweenInverse)
		f.times(pointers(x), []factor{w, w})
		c.finish(f, x, at("x"))
	})
}

// inverseEnd2 does the last level, too, the factor of which was divided ahead.
func inverseEnd2() {
	text("avx2InverseEnd2", inverseEndSignature, "does the last level and divides by the degree.")
	f, c, last := loadField(), newCodec(), argument(Param("last"))
	w := []factor{nodeFactor(last, 0), nodeFactor(last, 16)}
	alongParts([]string{"x"}, 2, func(at func(string) []Mem) {
		x := loadFloats(at("x"), betweenInverse)
		x[0], x[1] = x[0].plus(x[1]), x[0].minus(x[1])
		f.times(pointers(x), w)
		c.finish(f, x, at("x"))
	})
}

const inverseEndSignature = "func(x []uint64, last *[4]float64, q, inverse float64)"

// passOverBlocks does two levels on all blocks of x, each of four spans and with a node's record.
func passOverBlocks(name, doc string, body func(f field, w []factor, at []Mem)) {
	text(name, "func(x []uint64, span int, nodes *[8]float64, q, inverse float64)", doc)
	f := loadField()
	overBlocks(nodeBytes, registerBytes, func(nodes GPVirtual) func(at []Mem) {
		w := twoLevels(nodes)
		return func(at []Mem) { body(f, w, at) }
	})
}

// overBlocks loops over the blocks of the parameter x, whose records of recordBytes are at nodes.
// block begins one and returns the body that handles the next stepBytes of each of its four spans.
func overBlocks(recordBytes, stepBytes uint8, block func(nodes GPVirtual) func(at []Mem)) {
	base, end := argument(Param("x").Base()), argument(Param("x").Len())
	span, nodes, three := argument(Param("span")), argument(Param("nodes")), GP64()
	LEAQ(Mem{Base: base, Index: end, Scale: 8}, end)
	SHLQ(U8(3), span)
	LEAQ(Mem{Base: span, Index: span, Scale: 2}, three)
	cursor, stop := GP64(), GP64()

	Label(local("block"))
	body := block(nodes)
	MOVQ(base, cursor)
	LEAQ(Mem{Base: base, Index: span, Scale: 1}, stop)
	Label(local("next"))
	body([]Mem{
		{Base: cursor},
		{Base: cursor, Index: span, Scale: 1},
		{Base: cursor, Index: span, Scale: 2},
		{Base: cursor, Index: three, Scale: 1},
	})
	ADDQ(U8(stepBytes), cursor)
	CMPQ(cursor, stop)
	JNE(LabelRef(local("next")))
	LEAQ(Mem{Base: base, Index: span, Scale: 4}, base)
	ADDQ(U8(recordBytes), nodes)
	CMPQ(base, end)
	JNE(LabelRef(local("block")))
	VZEROUPPER()
	RET()
}

// passOverLeaves does two levels on each 16 words.
func passOverLeaves(name, doc string, body func(f field, w []factor, at []Mem)) {
	text(name, "func(x []uint64, leaves *[16]float64, q, inverse float64)", doc)
	f, leaves := loadField(), argument(Param("leaves"))
	along(GP64(), []string{"x"}, 4, func(at func(string) []Mem) {
		PREFETCHT0(Mem{Base: leaves, Disp: leavesAhead})
		PREFETCHT0(Mem{Base: leaves, Disp: leavesAhead + lineBytes})
		body(f, leafFactors(leaves), at("x"))
		ADDQ(U8(leafBytes), leaves)
	})
}

// loadFloats reads numbers from between two passes, and storeFloats writes them.
func loadFloats(at []Mem, bound float64) []number {
	x := make([]number, len(at))
	for i := range x {
		x[i] = number{newVector(), bound}
		VMOVUPD(at[i], x[i])
	}
	return x
}

func storeFloats(x []number, at []Mem, bound float64) {
	for i, x := range x {
		need("a number between two passes", x.bound, bound)
		VMOVUPD(x, at[i])
	}
}

// transpose exchanges rows and columns of four by four numbers.
func transpose(x []number) {
	bound := slices.MaxFunc(x, func(a, b number) int { return cmp.Compare(a.bound, b.bound) }).bound
	pairs := registers(4)
	VUNPCKLPD(x[1], x[0], pairs[0])
	VUNPCKHPD(x[1], x[0], pairs[1])
	VUNPCKLPD(x[3], x[2], pairs[2])
	VUNPCKHPD(x[3], x[2], pairs[3])
	for i := range x {
		x[i] = number{newVector(), bound}
	}
	const lowHalves, highHalves = U8(0x20), U8(0x31)
	VPERM2F128(lowHalves, pairs[2], pairs[0], x[0])
	VPERM2F128(lowHalves, pairs[3], pairs[1], x[1])
	VPERM2F128(highHalves, pairs[2], pairs[0], x[2])
	VPERM2F128(highHalves, pairs[3], pairs[1], x[3])
}
