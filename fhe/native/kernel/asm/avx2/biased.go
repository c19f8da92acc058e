package main

import (
	"slices"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// Primes of up to about 47 bits have a forward transform with five instructions in a butterfly,
// instead of the eight and the reductions of transform.go.
//
// It keeps each residue as a biased float: a congruent integer in [2^52, 2^53), near a multiple of
// q in the middle of that range. Every result in this range is rounded to an integer, and an
// integer addition turns a residue into such a float or back.
//
// A twiddle factor w is a ratio: w/q plus an integer, with an absolute value in [1, 3/2], as the
// sum of two floats, high and low. For a biased y, the rounded product k = y*high is at least 2^52
// in absolute value, and thus an integer. So
//
//	r = (y*high - k) + y*low
//
// takes two fused operations and is y*w/q less an integer. Its absolute value is at most 2: k is
// below 2^54 and misses by at most 1, and y*low is below 2^53 * 2^-53. Its error is below 2^-52:
// the difference is exact, the sum adds 2^-53, and the rounding of low 2^-54. So r*q and 2*r*q are
// within 1/4 of integers, to which the fused x + r*q and x + r*q - 2*r*q round them.
//
// Each level thus moves a number by 2q at most. Where the range has no room for all levels, the
// caller chooses a pass that reduces. All four results of two levels start from the same operand,
// so only that one is reduced.

// The offsets of biased.constants in package kernel, each four lanes wide.
const (
	primeAt = registerBytes * iota
	twiceAt
	floorAt
	biasAt
	reciprocalAt
	rounderAt
	middleAt
)

// ratioBytes is the size of a ratio, and ratioNodeBytes that of a node's record: its own ratio and
// those of its two children.
const ratioBytes, ratioNodeBytes = 16, 3 * ratioBytes

// ratio is a factor divided by q, in registers or in memory.
type ratio struct{ high, low Op }

// loadRatio broadcasts the ratio at a place in a record.
func loadRatio(record GPVirtual, index int) ratio {
	at := Mem{Base: record, Disp: ratioBytes * index}
	return ratio{broadcast(at), broadcast(at.Offset(8))}
}

// loadRatios returns those of a node and its children, numbered as by twoLevels.
func loadRatios(record GPVirtual) []ratio {
	return []ratio{1: loadRatio(record, 0), 2: loadRatio(record, 1), 3: loadRatio(record, 2)}
}

// fractions returns the r of each y and its ratio. Either may be in memory, but not both.
func fractions(y []Op, w []ratio) []VecVirtual {
	r := registers(len(y))
	each := func(instruction func(...Op), part func(ratio) Op) {
		for i, y := range y {
			if IsMem(y) {
				instruction(y, part(w[i]), r[i])
			} else {
				instruction(part(w[i]), y, r[i])
			}
		}
	}
	high := func(w ratio) Op { return w.high }
	each(VMULPD, high)
	each(VFMSUB231PD, high)
	each(VFMADD231PD, func(w ratio) Op { return w.low })
	return r
}

// biasedField holds q in a register and the other constants of a prime in memory.
type biasedField struct {
	q         VecVirtual
	constants Mem
}

func loadBiasedField() biasedField {
	f := biasedField{q: newVector(), constants: Mem{Base: argument(Param("constants"))}}
	VMOVUPD(shared(f.constants.Offset(primeAt)), f.q)
	return f
}

// butterflies replaces the numbers of pairs, which may be in memory, with registers.
func (f biasedField) butterflies(x []Op, w []ratio, pairs []pair) {
	var right []Op
	var ratios []ratio
	for _, p := range pairs {
		right, ratios = append(right, x[p.right]), append(ratios, w[p.node])
	}
	for i, r := range fractions(right, ratios) {
		p := pairs[i]
		if left := x[p.left]; IsMem(left) {
			sum := newVector()
			VMOVAPD(r, sum)
			VFMADD213PD(left, f.q, sum)
			VFNMADD213PD(left, f.q, r)
			x[p.left] = sum
		} else {
			VFMADD231PD(f.q, r, left)
			VFNMADD132PD(shared(f.constants.Offset(twiceAt)), left, r)
		}
		x[p.right] = r
	}
}

// treeLevel returns the butterflies at a depth below the root, for a power of two of numbers.
func treeLevel(numbers, depth int) []pair {
	var pairs []pair
	half := numbers >> (depth + 1)
	for i := range numbers {
		if i&half == 0 {
			pairs = append(pairs, pair{i, i + half, 1<<depth + i/(2*half)})
		}
	}
	return pairs
}

// levels does all levels on two, four or eight numbers.
func (f biasedField) levels(x []Op, w []ratio) {
	for depth := 0; 1<<depth < len(x); depth++ {
		f.butterflies(x, w, treeLevel(len(x), depth))
	}
}

func storeAll(x []Op, at []Mem) {
	for i, x := range x {
		VMOVUPD(x, at[i])
	}
}

// biasedStart biases integers and takes them through the first level or the first two. If centre is
// set, it adds from to those below edge, and the caller has taken from off the bias.
func biasedStart(name, doc string, parts int, centre bool) {
	signature := "func(dst, src []uint64, nodes *[6]float64, constants *[28]uint64, bias"
	if centre {
		signature += ", from, edge"
	}
	text(name, signature+" uint64)", doc)
	f, w := loadBiasedField(), loadRatios(argument(Param("nodes")))
	bias := broadcastParam("bias")
	var from, edge VecVirtual
	if centre {
		from, edge = broadcastParam("from"), broadcastParam("edge")
	}
	alongParts([]string{"dst", "src"}, parts, func(at func(string) []Mem) {
		var x []Op
		for _, src := range at("src") {
			v := newVector()
			PREFETCHT1(src.Offset(leavesAhead))
			if centre {
				VPCMPGTQ(src, edge, v)
				VPAND(from, v, v)
				VPADDQ(src, v, v)
				VPADDQ(bias, v, v)
			} else {
				VPADDQ(src, bias, v)
			}
			x = append(x, v)
		}
		f.levels(x, w)
		storeAll(x, at("dst"))
	})
}

// reduce brings a register to within q of the bias.
func (f biasedField) reduce(x Op) {
	k := newVector()
	VMOVUPD(shared(f.constants.Offset(rounderAt)), k)
	VFMADD231PD(shared(f.constants.Offset(reciprocalAt)), x, k)
	VSUBPD(shared(f.constants.Offset(middleAt)), k, k)
	VFNMADD231PD(f.q, k, x)
}

// biasedPasses runs body on a cache line of each of the four spans of all blocks of x. For every
// four lines it prefetches two from next on, and then moves on by step bytes.
func biasedPasses(name, doc string, body func(f biasedField, w []ratio, at [][]Mem)) {
	text(name, "func(x []uint64, span int, nodes *[6]float64, constants *[28]uint64, "+
		"next *uint64, step int)", doc)
	f, next, step := loadBiasedField(), argument(Param("next")), argument(Param("step"))
	overBlocks(ratioNodeBytes, lineBytes, func(nodes GPVirtual) func(at []Mem) {
		w := loadRatios(nodes)
		return func(at []Mem) {
			PREFETCHT1(Mem{Base: next})
			PREFETCHT1(Mem{Base: next, Disp: lineBytes})
			ADDQ(step, next)
			halves := [2][]Mem{at}
			for _, m := range at {
				halves[1] = append(halves[1], m.Offset(registerBytes))
			}
			body(f, w, halves[:lineBytes/vectorBytes()])
		}
	})
}

// biasedPass does two levels of a forward transform.
func biasedPass(name, doc string, reduce bool) {
	biasedPasses(name, doc, func(f biasedField, w []ratio, at [][]Mem) {
		x := make([][]Op, len(at))
		// There are registers for only one butterfly at a time.
		for i := range x {
			if x[i] = loadBiased(at[i]); reduce {
				f.reduce(x[i][0])
			}
			for _, p := range slices.Backward(treeLevel(4, 0)) {
				f.butterflies(x[i], w, []pair{p})
			}
		}
		for i := range x {
			for _, p := range treeLevel(4, 1) {
				f.butterflies(x[i], w, []pair{p})
				storeAll(x[i][p.left:p.right+1], at[i][p.left:])
			}
		}
	})
}

func loadBiased(at []Mem) []Op {
	x := make([]Op, len(at))
	for i := range x {
		x[i] = newVector()
		VMOVUPD(at[i], x[i])
	}
	return x
}

// overLeaves runs body on four neighbouring blocks of eight at a time, one in each lane. Their
// record has the high and the low parts of count ratios in turn, which are numbered from 1.
func overLeaves(count int, body func(w []ratio, at []Mem)) {
	leaves := argument(Param("leaves"))
	along(GP64(), []string{"x"}, 8, func(at func(string) []Mem) {
		body(leafRatios(leaves, count), at("x"))
		ADDQ(U32(lineBytes*count), leaves)
	})
}

// leafRatios returns the ratios of such a record, and prefetches a later one.
func leafRatios(leaves GPVirtual, count int) []ratio {
	w := make([]ratio, 1+count)
	for i := range count {
		high := Mem{Base: leaves, Disp: lineBytes * i}
		PREFETCHT0(high.Offset(leavesAhead))
		w[1+i] = ratio{high, high.Offset(registerBytes)}
	}
	return w
}

// transposed returns the rows of the first four columns, which are registers.
func transposed(columns []Op) []number {
	rows := make([]number, 4)
	for i := range rows {
		rows[i].VecVirtual = columns[i].(VecVirtual)
	}
	transpose(rows)
	return rows
}

// biasedTwigs transposes blocks of eight and does the two levels before the last. A single pass for
// all three would be a chain too long for the processor to overlap it with the next.
func biasedTwigs() {
	text("avx2BiasedTwigs", "func(x []uint64, leaves *[24]float64, constants *[28]uint64)",
		"does the two levels before the last, and leaves each four blocks of eight transposed.")
	f := loadBiasedField()
	overLeaves(3, func(w []ratio, at []Mem) {
		second := loadColumns(everyOther(at[1:]))
		x := append(loadColumns(everyOther(at)), second...)
		f.butterflies(x, w, treeLevel(len(x), 0))
		f.butterflies(x, w, treeLevel(len(x), 1))
		storeAll(x, at)
	})
}

// biasedLeaves does the last level, undoes the transposition and takes the bias off.
func biasedLeaves() {
	text("avx2BiasedLeaves", "func(x []uint64, leaves *[32]float64, constants *[28]uint64)",
		"does the last level of a forward transform and leaves lazy residues.")
	f, floor := loadBiasedField(), newVector()
	moveIntegers(shared(f.constants.Offset(floorAt)), floor)
	overLeaves(4, func(w []ratio, at []Mem) {
		x := make([]Op, len(at))
		var pairs []pair
		for i := 0; i < len(x); i += 2 {
			right := newVector()
			VMOVUPD(at[i+1], right)
			x[i], x[i+1], pairs = at[i], right, append(pairs, pair{i, i + 1, 1 + i/2})
		}
		f.butterflies(x, w, pairs)
		for half := range 2 {
			rows := transposed(x[4*half:])
			for i, to := range everyOther(at[half:]) {
				VPSUBQ(floor, rows[i], rows[i])
				moveIntegers(rows[i], to)
			}
		}
	})
}

func everyOther(at []Mem) []Mem { return []Mem{at[0], at[2], at[4], at[6]} }

// loadColumns reads four rows of four words and returns the columns.
func loadColumns(rows []Mem) []Op {
	var columns []Op
	for _, disp := range []int{0, registerBytes / 2} {
		halves, even, odd := registers(2), newVector(), newVector()
		for i, half := range halves {
			VBROADCASTF128(rows[i].Offset(disp), half)
			VINSERTF128(U8(1), rows[i+2].Offset(disp), half, half)
		}
		VUNPCKLPD(halves[1], halves[0], even)
		VUNPCKHPD(halves[1], halves[0], odd)
		columns = append(columns, even, odd)
	}
	return columns
}

// fractionSums sums the fractions of products with constants: the parameter by has the ratio of v,
// of which the high part is enough, then those of y. The y are biased by 2^52, and the parameter
// plus makes up for that. The caller checks that all errors together stay below 1/(4q).
type fractionSums struct {
	codec

	terms     terms
	ratios    GPVirtual
	byV, plus VecVirtual
}

func newFractionSums(offset GPVirtual) fractionSums {
	ratios := argument(Param("by"))
	return fractionSums{
		codec: newCodec(), terms: newTerms(offset, "y"), ratios: ratios,
		byV: broadcast(Mem{Base: ratios}), plus: broadcastParam("plus"),
	}
}

// at returns the sums at the addresses that spread makes of a vector's address at the offset.
func (s fractionSums) at(v Mem, spread func(Mem) []Mem) []number {
	sums, next := s.loadAll(spread(v), 1), GP64()
	for _, sum := range sums {
		VFMADD213PD(s.plus, s.byV, sum)
	}
	MOVQ(s.ratios, next)
	s.terms.each(1, func(term [][]Mem) {
		w := loadRatio(next, 1)
		for i, at := range spread(term[0][0]) {
			y := newVector()
			VORPD(at, s.shift, y)
			VADDPD(fractions([]Op{y}, []ratio{w})[0], sums[i], sums[i])
		}
		ADDQ(U8(ratioBytes), next)
	})
	return sums
}

const combinationParameters = "dst []uint64, y [][]uint64, v []uint64, by *[33][2]float64, " +
	"plus float64"

// storeFraction stores the fractional part of x times q as a residue. x must include 1/(4q), so
// that it is never next to an integer and rounding it down is safe.
func storeFraction(c codec, x, q VecVirtual, to Mem) {
	whole := newVector()
	round(down, x, whole)
	VSUBPD(whole, x, x)
	VFMADD213PD(c.shift, q, x)
	VXORPD(c.shift, x, x)
	VMOVUPD(x, to)
}

// biasedCombination multiplies the fractional part of each sum by q. plus includes 1/(4q).
func biasedCombination() {
	text("avx2BiasedCombine", "func("+combinationParameters+", q float64)",
		"does avx2Combine for a small prime and few terms.")
	const count = 4
	offset := GP64()
	s, q := newFractionSums(offset), broadcastParam("q")
	along(offset, []string{"dst", "v"}, count, func(at func(string) []Mem) {
		for i, sum := range s.at(at("v")[0], func(m Mem) []Mem { return neighbours(m, count) }) {
			storeFraction(s.codec, sum.VecVirtual, q, at("dst")[i])
		}
	})
}

// neighbours returns the addresses of count registers full from m on.
func neighbours(m Mem, count int) []Mem {
	at := make([]Mem, count)
	for i := range at {
		at[i] = m.Offset(i * vectorBytes())
	}
	return at
}

// combinedStart is biasedStart on the sums times q, which need no reduction.
func combinedStart(name string, parts int) {
	text(name, "func("+combinationParameters+", nodes *[6]float64, constants *[28]uint64, "+
		"bias uint64)", "starts a forward transform of a combination.")
	offset, span, nodes := GP64(), argument(Param("dst").Len()), argument(Param("nodes"))
	s, f, bias := newFractionSums(offset), loadBiasedField(), broadcastParam("bias")
	SHLQ(U8(3-depths(parts)), span)
	width := 4 / parts
	spread := func(m Mem) []Mem {
		var at []Mem
		for range parts {
			base := GP64()
			LEAQ(m, base)
			at = append(at, neighbours(Mem{Base: base}, width)...)
			m = Mem{Base: base, Index: span, Scale: 1}
		}
		return at
	}
	dst, v := argument(Param("dst").Base()), argument(Param("v").Base())
	XORQ(offset, offset)

	Label(local("next"))
	var x []Op
	for _, sum := range s.at(part(v, offset, 1)[0], spread) {
		VFMADD213PD(bias, f.q, sum)
		x = append(x, sum.VecVirtual)
	}
	w := []ratio{1: loadRatio(nodes, 0)}
	f.butterflies(x, w, treeLevel(len(x), 0))
	if parts == 4 {
		f.butterflies(x, append(w, loadRatio(nodes, 1), loadRatio(nodes, 2)), treeLevel(len(x), 1))
	}
	storeAll(x, spread(part(dst, offset, 1)[0]))
	ADDQ(U8(width*vectorBytes()), offset)
	CMPQ(offset, span)
	JNE(LabelRef(local("next")))
	VZEROUPPER()
	RET()
}
