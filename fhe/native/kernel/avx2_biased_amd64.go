package kernel

import (
	"math"
)

// biased is the forward transform of the AVX2 path for primes that leave room for a growth by 2q in
// several levels. The method is explained in asm/avx2/biased.go.
type biased struct {
	// constants are floats, each four times: q, 2q, the least multiple of q from 2^52 on, the bias,
	// 1/q, 2^52, and 2^52 plus the bias divided by q.
	constants [28]uint64
	// bias has the bits of a multiple of q halfway between 2^52 and 2^53. Numbers must stay within
	// half of it, and be within room of it before the transform.
	bias, half, room uint64
	// tight tells that some passes reduce.
	tight bool
	// nodes[i] has the ratios of node i and of its children, numbered as in [factorTree].
	nodes [][6]float64
	// twigs are the two levels before the last and leaves the last, for four neighbouring blocks of
	// eight each: the high and the low parts of the ratios of each of the blocks' nodes in turn.
	twigs  [][24]float64
	leaves [][32]float64
}

// twigWords is the size of the blocks that the last two passes work on.
const twigWords = 8

// A tight prime is reduced in the passes over blocks of 2^lowReduction and 2^highReduction words.
const lowReduction, highReduction = 7, 13

// newBiased returns nil if the prime is too large.
func newBiased(t *roots) *biased {
	q, degree, levels := t.modulus.Value(), len(t.down), uint64(t.logN)
	floor, half := biasedRange(q)
	if half < (2*lowReduction+1)*q {
		return nil
	}
	factors := t.down
	b := &biased{
		bias: math.Float64bits(float64(floor + half)), half: half, tight: half < 3*levels*q,
		nodes:  nodeRatios(factors[:degree/twigWords], q, ratio),
		twigs:  twigRatios(factors[:degree/2], q, ratio),
		leaves: make([][32]float64, degree/(4*twigWords)),
	}
	if b.tight && levels > highReduction {
		levels -= highReduction
	} else if b.tight {
		levels -= lowReduction
	}
	b.room = half - 2*levels*q
	for i := range b.constants {
		b.constants[i] = math.Float64bits([...]float64{
			float64(q), float64(2 * q), float64(floor), float64(floor + half), 1 / float64(q), binade,
			float64(binade + (floor+half)/q),
		}[i/4])
	}
	for i, w := range factors[degree/2:] {
		leaf := b.leaves[i/16][i%4*8+i/4%4:]
		leaf[0], leaf[4] = ratio(w, q)
	}
	return b
}

// forward transforms reduced residues into lazy ones, and prefetches next.
func (b *biased) forward(dst, src, next []uint64) {
	if evenLevels(len(dst)) {
		avx2BiasedStart2(dst, src, &b.nodes[1], &b.constants, b.bias)
		b.descend(dst, len(dst)/2, 2, next)
	} else {
		avx2BiasedStart4(dst, src, &b.nodes[1], &b.constants, b.bias)
		b.descend(dst, len(dst)/4, 4, next)
	}
}

// forwardCentred does it for the integers that [Prime.Centre] would reduce, which must fit in room.
func (b *biased) forwardCentred(dst, src []uint64, from, edge uint64, next []uint64) {
	if evenLevels(len(dst)) {
		avx2BiasedCentre2(dst, src, &b.nodes[1], &b.constants, b.bias-from, from, edge)
		b.descend(dst, len(dst)/2, 2, next)
	} else {
		avx2BiasedCentre4(dst, src, &b.nodes[1], &b.constants, b.bias-from, from, edge)
		b.descend(dst, len(dst)/4, 4, next)
	}
}

// descend finishes the transform of neighbouring blocks of one size, of which node is the first.
// It returns the part of next that it did not prefetch.
func (b *biased) descend(x []uint64, size, node int, next []uint64) []uint64 {
	if len(x) > nearWords {
		if size == len(x) {
			next = b.pass(x, size, node, next)
			size, node = size/4, 4*node
		}
		for i := range len(x) / size {
			next = b.descend(x[i*size:][:size], size, node+i, next)
		}
		return next
	}
	for ; size > twigWords; size, node = size/4, 4*node {
		next = b.pass(x, size, node, next)
	}
	first := node/4 - len(b.leaves)
	avx2BiasedTwigs(x, &b.twigs[first], &b.constants)
	avx2BiasedLeaves(x, &b.leaves[first], &b.constants)
	return next
}

// pass does two levels, prefetches half as many words of next as x has, and returns the rest.
func (b *biased) pass(x []uint64, size, node int, next []uint64) []uint64 {
	from, step, rest := b.prefetch(next, len(x)/2)
	if b.reduces(size) {
		avx2BiasedReducingPass(x, size/4, &b.nodes[node], &b.constants, from, step)
	} else {
		avx2BiasedPass(x, size/4, &b.nodes[node], &b.constants, from, step)
	}
	return rest
}

// reduces reports whether the pass over blocks of a size begins with a reduction.
func (b *biased) reduces(size int) bool {
	return b.tight && (size == 1<<lowReduction || size == 1<<highReduction)
}

// prefetch returns the arguments with which a pass prefetches the first words of next, if there are
// that many, and the rest of next.
func (b *biased) prefetch(next []uint64, words int) (from *uint64, step int, rest []uint64) {
	const twoLines = 128
	if len(next) < words {
		return &b.constants[0], 0, nil
	}
	return &next[0], twoLines, next[words:]
}

// forwardCombined transforms a combination that [biasedCombines] allows. It is not reduced, so room
// must hold 2*len(y)+1 times the prime.
func (b *biased) forwardCombined(dst []uint64, y [][]uint64, v, next []uint64, c *combination) {
	if evenLevels(len(dst)) {
		avx2CombinedStart2(dst, y, v, &c.by, c.plus, &b.nodes[1], &b.constants, b.bias)
		b.descend(dst, len(dst)/2, 2, next)
	} else {
		avx2CombinedStart4(dst, y, v, &c.by, c.plus, &b.nodes[1], &b.constants, b.bias)
		b.descend(dst, len(dst)/4, 4, next)
	}
}
