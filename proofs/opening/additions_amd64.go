package opening

import (
	"os"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"golang.org/x/sys/cpu"
)

//go:generate go -C ../../fhe/native/kernel/asm run ./curve

// pathVariable is kernel.PathVariable, which caps the instruction set. A verifier must not import
// that package.
const pathVariable = "CERBERUS_CPU"

func hasIFMA() bool {
	x, path := &cpu.X86, os.Getenv(pathVariable)
	return x.HasAVX512F && x.HasAVX512DQ && x.HasAVX512VL && x.HasAVX512IFMA &&
		path != "avx2" && hasAVX2()
}

func hasAVX2() bool {
	path := os.Getenv(pathVariable)
	return cpu.X86.HasAVX2 && path != "neon" && path != "portable"
}

// newAffineArithmetic returns the fastest arithmetic that takes the inputs as they are.
func newAffineArithmetic(inputs []bn254.G1Affine) arithmetic {
	if hasIFMA() {
		return newIFMAArithmetic(inputs)
	}
	return newPortableArithmetic(inputs)
}

// tableArithmetic returns a constructor of the fastest arithmetic for inputs that many sums share.
// Only provers use it, so no verifier depends on the AVX2 kernels.
func tableArithmetic(inputs []bn254.G1Affine) func() arithmetic {
	if hasIFMA() || !hasAVX2() {
		return func() arithmetic { return newAffineArithmetic(inputs) }
	}
	converted := limbPointsOf(inputs)
	return func() arithmetic { return newAVX2Arithmetic(converted) }
}

// padPairs repeats the last pair in the slice's spare capacity, which the kernels read, and returns
// the number of groups of that size.
func padPairs(pairs []pair, size int) (groups int) {
	spare := pairs[len(pairs) : len(pairs)+pairsSpare]
	for i := range spare {
		spare[i] = pairs[len(pairs)-1]
	}
	return (len(pairs) + size - 1) / size
}
