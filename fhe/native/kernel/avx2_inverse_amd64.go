package kernel

// biasedInverse is the inverse transform on biased floats. The method is explained in
// asm/avx2/biased_inverse.go.
type biasedInverse struct {
	field *biased
	// nodes and leaves are laid out as the nodes and the twigs of [biased].
	nodes  [][6]float64
	leaves [][24]float64
	// last has the ratios of the last pass, and quarter is 1/(4q).
	last    [4]float64
	quarter float64
}

// inverseReach is the multiple of q by which a number of a [biasedInverse] may leave the bias.
const inverseReach = 16

// newBiasedInverse returns nil if the prime is too large.
func newBiasedInverse(field *biased, q uint64, factors []uint64, last [2]uint64) *biasedInverse {
	if field == nil || field.half < inverseReach*q {
		return nil
	}
	b := &biasedInverse{
		field: field, quarter: 0.25 / float64(q),
		nodes: nodeRatios(factors[:len(factors)/4], q, ratio), leaves: twigRatios(factors, q, ratio),
	}
	for i, w := range last {
		b.last[2*i], b.last[2*i+1] = ratio(w, q)
	}
	return b
}

func (b *biasedInverse) inverse(dst, src []uint64) {
	if evenLevels(len(dst)) {
		b.ascend(dst, src, 1)
		avx2BiasedInverseEnd1(dst, &b.last, &b.field.constants, b.quarter)
		return
	}
	half := len(dst) / 2
	b.ascend(dst[:half], src, 2)
	b.ascend(dst[half:], src[half:], 3)
	avx2BiasedInverseEnd2(dst, &b.last, &b.field.constants, b.quarter)
}

// ascend does all levels of a node's block. src continues beyond the block, for prefetching.
func (b *biasedInverse) ascend(dst, src []uint64, node int) {
	size := len(dst)
	if size > nearWords {
		for i := range 4 {
			b.ascend(dst[i*size/4:][:size/4], src[i*size/4:], 4*node+i)
		}
		b.pass(dst, size, node, nil)
		return
	}
	avx2BiasedInverseLeaves(dst, src, &b.leaves[node*size/16-len(b.leaves)], &b.field.constants)
	avx2BiasedInverseTwigs(dst, &b.nodes[node*size/16], &b.field.constants)
	next := src[size:]
	for done := 64; done <= size; done *= 4 {
		next = b.pass(dst, done, node*(size/done), next)
	}
}

// pass is the inverse of [biased.pass].
func (b *biasedInverse) pass(x []uint64, size, node int, next []uint64) []uint64 {
	from, step, rest := b.field.prefetch(next, len(x)/2)
	avx2BiasedInversePass(x, size/4, &b.nodes[node], &b.field.constants, from, step)
	return rest
}
