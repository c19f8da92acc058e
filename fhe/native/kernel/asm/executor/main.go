// Command executor generates the AVX2 kernels of internal/language/executor.
//
// Each kernel performs the operations of its portable twin in the same order, so both return the
// same bits. Lengths are multiples of eight; the callers handle the rest. No kernel fuses a product
// with an addition, divides, or moves data from a vector register to the flags or to an address.
package main

import . "github.com/mmcloughlin/avo/build"

func main() {
	g := &generator{constants: map[uint32]int{}}
	g.pool = GLOBL("constants", RODATA|NOPTR)
	g.arithmetic()
	g.conversions()
	g.activations()
	g.softmax()
	sums("vectorSum", "adds the numbers of a to eight partial sums.", false)
	sums("vectorSquares", "adds the squares of the numbers of a to eight partial sums.", true)
	for _, registers := range []int{8, 4, 1} {
		combination(registers)
	}
	tally()
	exceptions()
	Generate()
}
