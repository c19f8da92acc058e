package main

import (
	"fmt"
	"slices"
)

// sumKernels generates the sums of products of residues.
func sumKernels() {
	const (
		one = "dst0 []uint64, a, b0 [][]uint64, f *neonField"
		two = "dst0, dst1 []uint64, a, b0, b1 [][]uint64, f *neonField"
	)
	none := func() vector { return zeros(sumWidth) }
	whole := func(list, offset scalar) vector { return nextTerm(list, offset, sumWidth) }
	repeated := func(list, offset scalar) vector {
		emit("MOVD.P 24(%s), %s", list, scratch)
		emit("ADD %s<<3, %s", compute("LSR $7, %s", offset), scratch)
		return broadcast(scratch, "D2")
	}
	constant := func(list, _ scalar) vector {
		defer advance(8, list)
		return broadcast(list, "D2")
	}
	kernel("neonDot", one, "sums products.", func() { innerProducts(1, none, whole) })
	kernel("neonDotTwo", two, "is neonDot for two lists.", func() { innerProducts(2, none, whole) })
	kernel("neonDotRepeated", one, "is neonDot for repeated vectors a.",
		func() { innerProducts(1, none, repeated) })
	kernel("neonCombine", "dst0, a []uint64, b0 [][]uint64, plus float64, f *neonField",
		"adds multiples of vectors to a constant.", func() {
			innerProducts(1, func() vector { return clone(parameter64("plus"), sumWidth) }, constant)
		})
	biasedCombination()
	narrowProducts(1)
	narrowProducts(2)
}

// sumWidth is the width of an accumulator.
const sumWidth = 4

// nextTerm loads registers at an offset in the next slice of a list.
func nextTerm(list, offset scalar, width int) vector {
	emit("MOVD.P 24(%s), %s", list, scratch)
	emit("ADD %s, %s", offset, scratch)
	return load(scratch, 0, width)
}

// innerProducts settles its accumulators after each group of terms; newNEONField derives the size
// of a group. start returns the initial value of a sum, and left loads a term's shared factor.
func innerProducts(count int, start func() vector, left func(list, offset scalar) vector) {
	f, offset := parameterField, compute("MOVD ZR")
	group := compute("MOVD neonField_group(%s)", argument("f"))
	dst, lists, sums := make([]scalar, count), make([]scalar, count), make([]accumulator, count)
	for i := range dst {
		dst[i] = base(fmt.Sprint("dst", i))
	}
	repeat(length("dst0"), 2*sumWidth, func() {
		shared := base("a")
		for i := range sums {
			lists[i], sums[i].low = base(fmt.Sprint("b", i)), start()
		}
		inGroups(length("a"), group, func(terms scalar) {
			for i := range sums {
				sums[i].high = clone(f("ground"), sumWidth)
			}
			repeat(terms, 1, func() {
				a := scvtf.of(left(shared, offset))
				for i, sum := range sums {
					sum.addProduct(fmla, a, scvtf.of(nextTerm(lists[i], offset, sumWidth)))
				}
			})
			for _, sum := range sums {
				sum.settle(f)
			}
		})
		for i, sum := range sums {
			put(f.residue(sum.low), dst[i])
		}
		advance(sumWidth*registerBytes, offset)
	})
}

// biasedCombination sums fractions as its namesake in ../avx2/biased.go does, with the same errors.
func biasedCombination() {
	kernel("neonBiasedCombine",
		"dst, v []uint64, y [][]uint64, by *[BasisMax + 1][2]float64, plus float64, f *neonField",
		"is neonCombine for a small prime and few terms.", func() {
			offset, bias := compute("MOVD ZR"), double(1<<52)
			words.apply("dst", func(v ...vector) vector {
				list, by := base("y"), argument("by")
				sum := fmla0.into(clone(parameter64("plus"), words.width), scvtf.of(v[0]), take(by, 1))
				repeat(length("y"), 1, func() {
					y := eor.of(nextTerm(list, offset, words.width), bias)
					fsub.into(sum, sum, ratio{high: take(by, 1)}.fraction(y, false))
				})
				advance(words.width*registerBytes, offset)
				fraction := fsub.of(sum, frintm.of(sum))
				return eor.of(fmla.into(clone(bias, words.width), fraction, parameterField("prime")), bias)
			}, "v")
		})
}

// narrowProducts is kernel.Narrow.dot for count vectors, without the final reduction.
func narrowProducts(count int) {
	kernel(fmt.Sprint("neonNarrow", count), "dst []uint64, x []uint32, y [][]uint32, carry int32",
		fmt.Sprintf("sums the products of x with each of y[:%d].", count), func() {
			x, list, sums := base("x"), base("y"), zeros(4*count)
			var y []scalar
			for range count {
				y = append(y, compute("MOVD.P 24(%s)", list))
			}
			lower, upper := everyOther(sums)
			inGroups(length("x"), compute("MOVD $(8*const_narrowChunk)"), func(n scalar) {
				repeat(n, 8, func() {
					a, b := take(x, 2), slices.Concat(loadParts(y, 2)...)
					advance(2*registerBytes, y...)
					umlal.into(lower, a, b)
					umlal2.into(upper, a, b)
				})
				carries := upper32.of(sums)
				umlal.into(and.into(sums, sums, bits64(1<<32-1)), carries, parameter32("carry"))
			})
			store(sums, base("dst"), 0)
		})
}
