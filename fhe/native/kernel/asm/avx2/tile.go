package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The kernels in this file require primes below 2^47. Their accumulators (sum.go) start with a high
// part so large that its quotient by q is rounded to an integer, and a constant in the low part
// makes up for it modulo q.

// The offsets of the fields of sumConstants in package kernel, each four lanes wide.
const (
	sumPrimeAt = registerBytes * iota
	sumReciprocalAt
	sumIntegerAt
	sumRounderAt
	sumGroundAt
	sumStartAt
	sumConstantsBytes
)

// storeSums reduces and stores accumulators. A high part below 2^103 leaves a remainder of at most
// 2^51, so the low part must be below 2^53 - 2^51.
func storeSums(constants Mem, sums []*accumulator, to []Mem) {
	q, reciprocal := shared(constants.Offset(sumPrimeAt)), shared(constants.Offset(sumReciprocalAt))
	rounder := shared(constants.Offset(sumRounderAt))
	for _, sum := range sums {
		k := newVector()
		VMULPD(reciprocal, sum.high, k)
		VFNMADD231PD(q, k, sum.high)
		VADDPD(sum.high, sum.low.VecVirtual, sum.low.VecVirtual)
	}
	for _, sum := range sums {
		k := newVector()
		VMOVUPD(rounder, k)
		VFMADD231PD(reciprocal, sum.low.VecVirtual, k)
		VSUBPD(rounder, k, k)
		VFNMADD231PD(q, k, sum.low.VecVirtual)
	}
	for i, sum := range sums {
		x, lifted := sum.low.VecVirtual, newVector()
		VADDPD(rounder, x, x)
		VPSUBQ(rounder, x, x)
		VPADDQ(shared(constants.Offset(sumIntegerAt)), x, lifted)
		choose(x, lifted, x, x)
		moveIntegers(x, to[i])
	}
}

func newAccumulator(high Op) *accumulator {
	sum := &accumulator{high: newVector(), low: number{VecVirtual: newVector()}}
	VMOVUPD(high, sum.high)
	return sum
}

// dotAdd adds at most eight products to each of two vectors. Products are below 2^99, so the high
// parts stay in [2^102, 2^103), and each product adds at most 2^49 to a low part.
func dotAdd(name string, repeated bool) {
	text(name, "func(dst0, dst1, plus0, plus1 []uint64, a, b0, b1, next [][]uint64, "+
		"constants *[24]uint64)", "adds sums of products to two vectors.")
	c, offset, constants := newCodec(), GP64(), Mem{Base: argument(Param("constants"))}
	t := newTerms(offset, "a", "b0", "b1")
	if repeated {
		t.first = GP64()
	}
	// There are no registers left for the addresses of these vectors.
	lines := func(name string) (at []Mem) {
		for _, suffix := range []string{"0", "1"} {
			line := part(argument(Param(name+suffix).Base()), offset, 2)
			for ahead := 0; ahead < 2*vectorBytes(); ahead += lineBytes {
				PREFETCHT0(line[0].Offset(soon + ahead))
			}
			at = append(at, line...)
		}
		return at
	}
	along(offset, []string{"dst0"}, 2, func(func(string) []Mem) {
		var sums []*accumulator
		for _, plus := range lines("plus") {
			sum := newAccumulator(shared(constants.Offset(sumGroundAt)))
			VORPD(plus, c.shift, sum.low.VecVirtual)
			VADDPD(shared(constants.Offset(sumStartAt)), sum.low.VecVirtual, sum.low.VecVirtual)
			sums = append(sums, sum)
		}
		prefetchAll(offset)
		t.locateRepeated()
		t.each(2, func(term [][]Mem) { addProducts(c, sums, term, repeated) })
		storeSums(constants, sums, lines("dst"))
	})
}

// prefetchAll prefetches two registers full of each vector in next, which is not empty.
func prefetchAll(offset GPVirtual) {
	list, count, vector := argument(Param("next").Base()), argument(Param("next").Len()), GP64()
	Label(local("prefetch"))
	MOVQ(Mem{Base: list}, vector)
	for _, line := range part(vector, offset, 2*vectorBytes()/lineBytes) {
		PREFETCHT1(line)
	}
	ADDQ(U8(sliceBytes), list)
	DECQ(count)
	JNE(LabelRef(local("prefetch")))
}

// A conversion to many primes is a matrix product, which Winograd's identity computes with half of
// the multiplications:
//
//	y0*w0 + y1*w1 = (y0 + w1)*(y1 + w0) - y0*y1 - w0*w1
//
// All primes share the second product, and the third is a constant. Each w is a float in [2^48,
// 2^48 + q), so adding y is an integer addition. With at most seven pairs, the high parts stay in
// [2^101, 2^102), and each of the 14 products adds at most 2^48 to a low part.
const (
	pairsMax = 7
	// convertWidth is the number of registers full that are converted at once.
	convertWidth = 4
	// convertAhead is the prefetch distance in bytes.
	convertAhead = 6 * lineBytes
)

func rowBytes() int { return convertWidth * vectorBytes() }

// The offsets of the fields of conversionTarget in package kernel.
const (
	targetByVAt     = sumConstantsBytes
	targetFactorsAt = targetByVAt + 8
	targetDstAt     = targetFactorsAt + 2*pairsMax*8
	targetSourceAt  = targetDstAt + 8
	targetBytes     = targetSourceAt + 16
)

// conversion keeps rows in the parameter work: the high and the low parts that all primes start
// with, v, and then each y in units of the last place of w.
func conversion() {
	text("avx2ConvertAll", "func(v []uint64, y [][]uint64, targets *uint64, count int, "+
		"work *[552]uint64)", "converts an even number of vectors to several primes.")
	offset, work, target, end := GP64(), argument(Param("work")), GP64(), argument(Param("count"))
	first := argument(Param("targets"))
	ADDQ(U8(vectorBytes()-1), work)
	ANDQ(I8(-vectorBytes()), work)
	IMUL3Q(U32(targetBytes), end, end)
	ADDQ(first, end)
	t := newTerms(offset, "y")
	along(offset, []string{"v"}, convertWidth, func(at func(string) []Mem) {
		rowsEnd := packRows(t, work, at("v"), Mem{Base: first, Disp: sumGroundAt})
		MOVQ(first, target)
		Label(local("target"))
		convertRows(Mem{Base: target}, work, rowsEnd, offset)
		ADDQ(U32(targetBytes), target)
		CMPQ(target, end)
		JNE(LabelRef(local("target")))
	})
}

func row(base GPVirtual, index int) []Mem {
	return neighbours(Mem{Base: base, Disp: index * rowBytes()}, convertWidth)
}

// packRows fills the rows, and returns their end.
func packRows(t terms, work GPVirtual, v []Mem, ground Mem) GPVirtual {
	c, sums, next := newCodec(), zeros(convertWidth), GP64()
	for i, sum := range sums {
		VMOVUPD(shared(ground), sum.high)
		VMOVUPD(c.load(v[i], 1), row(work, 2)[i])
	}
	LEAQ(row(work, 3)[0], next)
	t.each(convertWidth, func(even [][]Mem) {
		ADDQ(U8(sliceBytes), t.index)
		vector := GP64()
		MOVQ(Mem{Base: t.lists[0], Index: t.index, Scale: 1}, vector)
		for i, odd := range part(vector, t.offset, convertWidth) {
			y := registers(2)
			for k, at := range []Mem{even[0][i], odd} {
				shifted := newVector()
				moveIntegers(at, y[k])
				VPSLLQ(U8(52-48), y[k], shifted)
				moveIntegers(shifted, row(next, k)[i])
				VORPD(c.shift, y[k], y[k])
			}
			VSUBPD(c.shift, y[0], y[0])
			VSUBPD(y[1], c.shift, y[1]) // negated
			sums[i].add(y[0], y[1])
		}
		ADDQ(U32(2*rowBytes()), next)
	})
	for i, sum := range sums {
		VMOVUPD(sum.high, row(work, 0)[i])
		VMOVUPD(sum.low, row(work, 1)[i])
	}
	return next
}

// convertRows converts the rows to one prime. Each prime prefetches one of the sources, so that
// reading them overlaps with the arithmetic.
func convertRows(target Mem, work, rowsEnd, offset GPVirtual) {
	vector, next, factors := GP64(), GP64(), GP64()
	for _, field := range []int{targetSourceAt, targetDstAt} {
		MOVQ(target.Offset(field), vector)
		ADDQ(offset, vector)
		for line := 0; line < rowBytes(); line += lineBytes {
			PREFETCHT0(Mem{Base: vector, Disp: convertAhead + line})
		}
	}
	sums, byV := make([]*accumulator, convertWidth), broadcast(target.Offset(targetByVAt))
	for i := range sums {
		sums[i] = newAccumulator(row(work, 0)[i])
		low := sums[i].low.VecVirtual
		VMOVUPD(shared(target.Offset(sumStartAt)), low)
		VFMADD231PD(row(work, 2)[i], byV, low)
		VADDPD(row(work, 1)[i], low, low)
	}
	LEAQ(row(work, 3)[0], next)
	LEAQ(target.Offset(targetFactorsAt), factors)
	Label(local("pair"))
	w0, w1 := broadcast(Mem{Base: factors}), broadcast(Mem{Base: factors, Disp: 8})
	for i, sum := range sums {
		a, b := newVector(), newVector()
		VPADDQ(row(next, 0)[i], w1, a)
		VPADDQ(row(next, 1)[i], w0, b)
		sum.add(a, b)
	}
	ADDQ(U8(16), factors)
	ADDQ(U32(2*rowBytes()), next)
	CMPQ(next, rowsEnd)
	JNE(LabelRef(local("pair")))
	storeSums(target, sums, row(vector, 0))
}

// realStart computes the first half of the first level for signed coefficients whose second half is
// the negated mirror image of the first. mirror points to the last four, and moves backwards.
func realStart() {
	text("avx2RealStart", "func(dst, src []uint64, mirror *uint64, nodes *[6]float64, "+
		"constants *[28]uint64)", "starts the first half of a symmetric transform.")
	f, w := loadBiasedField(), loadRatio(argument(Param("nodes")), 0)
	mirror, bias := argument(Param("mirror")), newVector()
	moveIntegers(shared(f.constants.Offset(biasAt)), bias)
	along(GP64(), []string{"dst", "src"}, 1, func(at func(string) []Mem) {
		const reversed = U8(0b00_01_10_11)
		x, y := newVector(), newVector()
		PREFETCHT0(at("src")[0].Offset(leavesAhead))
		PREFETCHT0(Mem{Base: mirror, Disp: -leavesAhead})
		VPERMQ(reversed, Mem{Base: mirror}, y)
		VPSUBQ(y, bias, y)
		VPADDQ(at("src")[0], bias, x)
		VFMADD231PD(f.q, fractions([]Op{y}, []ratio{w})[0], x)
		VMOVUPD(x, at("dst")[0])
		SUBQ(U8(registerBytes), mirror)
	})
}
