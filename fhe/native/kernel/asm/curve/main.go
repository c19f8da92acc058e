// Command curve generates the assembly kernels that add points of BN254's G1, for AVX-512 IFMA and
// for AVX2: run go generate in package proofs/opening.
//
// The sum of two affine points takes the slope of the line through them, and so a division. Many
// sums share one: the first kernel multiplies all divisors, lane by lane, Go inverts the products,
// and the second kernel goes backwards and takes each divisor's inverse out of them.
package main

import (
	"os"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
)

func main() {
	const to = "../../../../proofs/opening/"
	os.Args = append(os.Args,
		"-pkg", "opening", "-out", to+"kernels_amd64.s", "-stubs", to+"kernels_stubs_amd64.go")
	ConstraintExpr("amd64")
	ifmaDivisors()
	ifmaSums()
	constants := narrowConstants()
	avx2Divisors(constants)
	avx2Sums(constants)
	Generate()
}

func pointer(name string) Mem { return Mem{Base: Load(Param(name), GP64())} }

// The layout of the types pair and place in package opening. A place is eight times an index plus
// flags, the lowest of which negates the point.
const (
	first, second = 0, 1
	placeBytes    = 4
	pairBytes     = 2 * placeBytes
	placeIsSum    = 2
	placeFlags    = 7
)

// operands are a list of pairs and the two lists of points that their places refer to.
type operands struct{ inputs, sums, pairs Mem }

func loadOperands() operands {
	return operands{pointer("inputs"), pointer("sums"), pointer("pairs")}
}

// address returns the address of the first or second point of a pair. A point has nine words if it
// is in limbs, and eight otherwise.
func (o operands) address(pair, side int, inLimbs bool) Mem {
	place, list := GP64(), GP64()
	MOVL(o.pairs.Offset(pair*pairBytes+side*placeBytes), place.As32())
	MOVQ(o.inputs.Base, list)
	TESTL(U32(placeIsSum), place.As32())
	CMOVQNE(o.sums.Base, list)
	ANDL(I8(^placeFlags), place.As32())
	if inLimbs {
		ADDQ(place, list)
	}
	LEAQ(Mem{Base: list, Index: place, Scale: 8}, list)
	return Mem{Base: list}
}
