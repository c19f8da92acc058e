package kernel

import (
	"math"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// biased is the forward transform of the AVX2 path for primes that leave room for a growth by q in
// every level. The method is explained in asm/avx2/biased.go.
type biased struct {
	// constants are q and 2q as floats, and the least multiple of q from 2^52 on, each four times.
	constants [12]uint64
	// bias has the bits of a multiple of q halfway between that one and 2^53. Integers of absolute
	// value up to room may be added to it before the transform.
	bias, room uint64
	// nodes[i] has the ratios of node i and of its children, numbered as in [factorTree].
	nodes [][6]float64
	// twigs are the two levels before the last and leaves the last, for four neighbouring blocks of
	// eight each: the high and the low parts of the ratios of each of the blocks' nodes in turn.
	twigs  [][24]float64
	leaves [][32]float64
}

// twigWords is the size of the blocks that the last two passes work on.
const twigWords = 8

// newBiased returns nil if the prime is too large.
func newBiased(t *rns.Table) *biased {
	const binade = 1 << 52
	q, degree := t.Modulus().Value(), t.Degree()
	floor := (binade + q - 1) / q * q
	half, growth := (2*binade-1-floor)/(2*q)*q, uint64(t.LogDegree())*q
	if half < growth+q {
		return nil
	}
	b := &biased{
		bias: math.Float64bits(float64(floor + half)), room: half - growth,
		nodes:  make([][6]float64, degree/(2*twigWords)),
		twigs:  make([][24]float64, degree/(4*twigWords)),
		leaves: make([][32]float64, degree/(4*twigWords)),
	}
	for i := range b.constants {
		b.constants[i] = math.Float64bits(float64([...]uint64{q, 2 * q, floor}[i/4]))
	}
	factors := twiddles(t, t.Psi())
	for i := range b.nodes {
		for k, node := range [...]int{i, 2 * i, 2*i + 1} {
			b.nodes[i][2*k], b.nodes[i][2*k+1] = ratio(factors[node], q)
		}
	}
	for block := range degree / twigWords {
		twig, leaf := b.twigs[block/4][block%4:], b.leaves[block/4][block%4:]
		root := degree/twigWords + block
		for k, node := range [...]int{root, 2 * root, 2*root + 1} {
			twig[8*k], twig[8*k+4] = ratio(factors[node], q)
		}
		for k, w := range factors[4*root:][:4] {
			leaf[8*k], leaf[8*k+4] = ratio(w, q)
		}
	}
	return b
}

// ratio returns w/q or w/q-1, whichever is closer to zero, as the sum of two floats.
func ratio(w, q uint64) (high, low float64) {
	value, high := centred(w, q)
	return high, math.FMA(-high, float64(q), value) / float64(q)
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
	if len(next) < len(x)/2 {
		avx2BiasedPass(x, size/4, &b.nodes[node], &b.constants, &b.constants[0], 0)
		return nil
	}
	const twoLines = 128
	avx2BiasedPass(x, size/4, &b.nodes[node], &b.constants, &next[0], twoLines)
	return next[len(x)/2:]
}

// biasedCombines reports whether avx2BiasedCombine is exact for a number of terms.
//
// In units of 2^-53, the sum starts with an error of up to terms+2: v, which is at most terms,
// multiplies that of its ratio, and the start and plus are rounded. Each term adds less than 2 of
// its own, and the rounding of a sum below 2*terms+1 adds less than that bound. Taking the
// fractional part adds 1. The total must stay below 1/(4q).
func biasedCombines(q uint64, terms int) bool {
	return uint64(terms+2+terms*(2*terms+3)+1)*q < 1<<(53-2)
}

// combination holds the constants of [converter.combine] as ratios, for biased operands.
type combination struct {
	by   [BasisMax + 1][2]float64
	plus float64
}

func (c *combination) set(m rns.Modulus, by []uint64, byV, plus uint64) {
	q, sum := m.Value(), uint64(0)
	c.by[0][0], _ = ratio(byV, q)
	for i, w := range by {
		c.by[i+1][0], c.by[i+1][1] = ratio(w, q)
		sum += w
	}
	start := m.Reduce(plus + m.Neg(m.Mul(m.Reduce(sum), m.Reduce(1<<52))))
	c.plus = (float64(start) + 0.25) / float64(q)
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
