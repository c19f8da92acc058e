package executor

// lanes is the number of partial sums in a reduction, which is the width of an AVX2 register.
const lanes = 8

// kernels are the loops over rows. All implementations return the same bits, in a time that depends
// only on the lengths of the slices. The first slice sets the length, and dst may be the same slice
// as an operand. Operands and results are clamped numbers unless a comment says otherwise.
type kernels interface {
	elementKernels
	sumKernels
}

// elementKernels compute each number of dst independently.
type elementKernels interface {
	// limit clamps arbitrary bit patterns.
	limit(dst, a []float32)
	add(dst, a, b []float32)
	mul(dst, a, b []float32)
	// affine computes (a + shift) * factor. The operands need not be clamped.
	affine(dst, a []float32, shift, factor float32)

	// quantise rounds a * factor to integers.
	quantise(dst []int32, a []float32, factor float32)
	// restore computes y * scales * factor.
	restore(dst []float32, y []int32, scales []float32, factor float32)

	gated(dst, a []float32, g *gate)
	tanh(dst, a []float32)
	relu(dst, a []float32)
	// turn computes a * cos + b * sin.
	turn(dst, a, b, cos, sin []float32)
}

// sumKernels are the reductions and the steps of a softmax.
type sumKernels interface {
	// sum and squares return the sum of the numbers and of their squares, without clamping.
	sum(a []float32) float32
	squares(a []float32) float32
	// combine adds weights[i] * rows[i*stride:] to sums, in the order of i and without clamping.
	combine(sums, weights, rows []float32, stride int)
	// maximum returns the largest score whose mask in live is all ones, or -2^100 if there is none.
	maximum(scores []float32, live []uint32) float32
	// weigh replaces each live score with 2^-|(score - top) * factor|, and the others with 0.
	weigh(scores []float32, live []uint32, top, factor float32)
	// tally returns the number and the sum of the weights that reach the threshold. Neither the
	// weights nor the threshold may be negative.
	tally(weights []int32, threshold int32) (count, mass uint64)
}
