// Command ifma generates the assembly kernels of the IFMA path: run go generate in package kernel.
//
// The instructions VPMADD52LUQ and VPMADD52HUQ multiply the low 52 bits of two numbers and add the
// low or the high half of the product to a third. Everything here rests on three consequences.
//
//   - A product by a constant w takes three of them (Shoup). With the companion w' of w, which is
//     floor(w*2^52/q), and h = floor(y*w'/2^52), the number y*w - h*q is congruent to y*w and lies
//     in [0, 2q) for every y below 2^52; more exactly, below q*(1 + y/2^52).
//   - Factors are read modulo 2^52. So nothing has to be masked as long as the true number is in
//     [0, 2^52): the register may hold anything congruent to it modulo 2^52.
//   - Subtracting h*q is adding h*(2^52-q), and h may be off by an integer that shifts the result
//     by that multiple of q, at no cost: that is where the accumulator starts.
//
// The files: vectors.go has the registers and the products, loops.go the loops of the transforms,
// forward.go and inverse.go their stages and shuffle.go the shuffles of the last three stages,
// elements.go and products.go the element-wise functions and basis.go the change of basis.
package main

import (
	. "github.com/mmcloughlin/avo/build"
)

func main() {
	ConstraintExpr("amd64")
	forwardTransforms()
	inverseTransforms()
	elementWise()
	innerProducts()
	split()
	permutation()
	folding()
	Generate()
}
