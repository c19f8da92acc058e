// Command avx2 generates the assembly kernels of the AVX2 path.
//
// They multiply residues as 64-bit floats and recover the rounding error of each product with a
// fused multiply-add. number.go explains the method and why the result is exact, and sum.go does so
// for sums of products. The kernels themselves are in transform.go, product.go and basis.go.
// biased.go has a shorter method for primes of up to about 47 bits, and biased_inverse.go its
// inverse transform. tile.go has the kernels for large rings, and permute.go automorphisms.
// fold.go has the extra pass of the conjugate-invariant ring. wide.go adds bodies for AVX-512.
package main

import . "github.com/mmcloughlin/avo/build"

func main() {
	forwardStart("avx2ForwardStart2", "does the first level of a forward transform.", 2)
	forwardStart("avx2ForwardStart4", "does the first two levels of a forward transform.", 4)
	forwardPass()
	forwardLeaves()
	forwardEnd()
	inverseStart()
	inverseLeaves()
	inversePass()
	inverseEnd1()
	inverseEnd2()

	bothWidths(func() {
		biasedStart("avx2BiasedStart2", "biases residues and does the first level.", 2, false)
	})
	biasedStart("avx2BiasedStart4", "biases residues and does the first two levels.", 4, false)
	biasedStart("avx2BiasedCentre2", "does avx2BiasedStart2 on centred integers.", 2, true)
	biasedStart("avx2BiasedCentre4", "does avx2BiasedStart4 on centred integers.", 4, true)
	bothWidths(func() { combinedStart("avx2CombinedStart2", 2) })
	combinedStart("avx2CombinedStart4", 4)
	bothWidths(func() {
		biasedPass("avx2BiasedPass", "does two levels of a forward transform on biased floats.", false)
	})
	biasedPass("avx2BiasedReducingPass", "reduces and does avx2BiasedPass.", true)
	biasedTwigs()
	biasedLeaves()
	biasedInverseLeaves()
	biasedInverseTwigs()
	bothWidths(biasedInversePass)
	bothWidths(func() { biasedInverseEnd("avx2BiasedInverseEnd1", 1) })
	biasedInverseEnd("avx2BiasedInverseEnd2", 2)
	bothWidths(biasedCombination)
	permutation()

	addition("avx2Add", "adds residues.", false)
	addition("avx2Sub", "subtracts residues.", true)
	bothWidths(multiplication)
	bothWidths(scaling)
	bothWidths(func() {
		scaledDifference("avx2SubScale", "multiplies differences by a constant.", false)
	})
	bothWidths(func() {
		scaledDifference("avx2SubScaleAdd", "does avx2SubScale and adds residues.", true)
	})
	bothWidths(func() {
		innerProducts("avx2Dot", "sums products.", []string{"dst"}, []string{"b"}, false)
	})
	bothWidths(func() {
		innerProducts("avx2DotTwo", "sums products with two lists of vectors.",
			[]string{"dst0", "dst1"}, []string{"b0", "b1"}, false)
	})

	for _, count := range []int{1, 2, 4} {
		narrowProducts(count)
	}

	centring()
	bothWidths(combination)
	bothWidths(splitting)
	bothWidths(func() { dotAdd("avx2DotAdd", false) })
	dotAdd("avx2DotAddRepeated", true)
	bothWidths(conversion)
	realStart()
	cosetKernels()
	folding("avx2Fold", "adds src[N-j] times a constant to src[j], for j from 1 on.", false)
	folding("avx2FoldToFloats", "does avx2Fold and leaves the floats of a forward pass.", true)
	biasedFold()
	biasedUnfold()
	Generate()
}
