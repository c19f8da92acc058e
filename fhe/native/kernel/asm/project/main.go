// Command project generates the AVX2 kernel with which proofs/prover projects eight polynomials at
// once.
//
// It is the method of the Four Russians. For eight columns of the matrix, a table holds the sums of
// all 256 subsets of the coefficients; each row then adds one entry and subtracts another. An entry
// has a 64-bit lane for each polynomial and fills one cache line. All sums are modulo 2^64.
package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

const (
	// rows is the number of rows of the matrix, columns the number of columns of one table.
	rows, columns = 256, 8
	// An entry has 2^entryShift bytes, which are two registers.
	entryShift    = 6
	entryBytes    = 1 << entryShift
	registerBytes = 32
	// unroll is the number of entries or rows in the body of a loop.
	unroll = 4
)

func main() {
	TEXT("avx2Project", NOSPLIT,
		"func(sums, table *[256][8]int64, coeffs *[8]int64, selectors *[256][2]byte, groups uint64)")
	Pragma("noescape")
	Doc("avx2Project adds the products with one or more groups of eight columns to sums.")
	sums, table := Load(Param("sums"), GP64()), Load(Param("table"), GP64())
	coeffs, selectors := Load(Param("coeffs"), GP64()), Load(Param("selectors"), GP64())
	groups := Load(Param("groups"), GP64())

	zero := YMM()
	VPXOR(zero, zero, zero)
	VMOVDQU(zero, Mem{Base: table})
	VMOVDQU(zero, Mem{Base: table, Disp: registerBytes})

	Label("group")
	for column := range columns {
		double(table, Mem{Base: coeffs, Disp: column * entryBytes}, 1<<column)
	}
	accumulate(sums, table, selectors)
	ADDQ(U32(columns*entryBytes), coeffs)
	DECQ(groups)
	JNZ(LabelRef("group"))
	VZEROUPPER()
	RET()
	Generate()
}

// double extends a table of size entries by the same subsets with one more coefficient.
func double(table Register, coeff Mem, size int) {
	halves := [2]VecVirtual{YMM(), YMM()}
	for h, half := range halves {
		VMOVDQU(coeff.Offset(h*registerBytes), half)
	}
	extend := func(from Register, entries int) {
		for i := range 2 * entries {
			sum, at := YMM(), Mem{Base: from, Disp: i * registerBytes}
			VPADDQ(at, halves[i%2], sum)
			VMOVDQU(sum, at.Offset(size*entryBytes))
		}
	}
	if size <= unroll {
		extend(table, size)
		return
	}
	from, end, loop := GP64(), GP64(), fmt.Sprint("double", size)
	MOVQ(table, from)
	LEAQ(Mem{Base: table, Disp: size * entryBytes}, end)
	Label(loop)
	extend(from, unroll)
	ADDQ(U32(unroll*entryBytes), from)
	CMPQ(from, end)
	JNE(LabelRef(loop))
}

// accumulate adds to each row the difference of its two entries, and advances selectors to the next
// group.
func accumulate(sums, table, selectors Register) {
	row, end := GP64(), GP64()
	MOVQ(sums, row)
	LEAQ(Mem{Base: sums, Disp: rows * entryBytes}, end)
	Label("rows")
	for i := range unroll {
		var entries [2]Mem
		for plane := range entries {
			offset := GP64()
			MOVBQZX(Mem{Base: selectors, Disp: 2*i + plane}, offset)
			SHLQ(U8(entryShift), offset)
			entries[plane] = Mem{Base: table, Index: offset, Scale: 1}
		}
		for half := 0; half < entryBytes; half += registerBytes {
			sum, at := YMM(), Mem{Base: row, Disp: i*entryBytes + half}
			VMOVDQU(entries[0].Offset(half), sum)
			VPSUBQ(entries[1].Offset(half), sum, sum)
			VPADDQ(at, sum, sum)
			VMOVDQU(sum, at)
		}
	}
	ADDQ(U8(2*unroll), selectors)
	ADDQ(U32(unroll*entryBytes), row)
	CMPQ(row, end)
	JNE(LabelRef("rows"))
}
