package kernel

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

//go:generate go run -C asm ./neon ..

// neon is arithmetic with fused multiply-add of two 64-bit floats. Its generator, asm/neon,
// explains why the results are exact.
type neon struct {
	modulus rns.Modulus
	field   neonField
	// half is the distance that a biased float may have from the bias, or 0 if the forward transform
	// uses signed floats.
	half     uint64
	down, up neonTree
	// division is the inverse of the ring degree.
	division uint64
}

// neonField has the constants that the assembly reads.
type neonField struct {
	q uint64
	// prime, negated and reciprocal are q, -q and 1/q.
	prime, negated, reciprocal float64
	// The results of a forward transform lie around bias, and at or above floor. Both are multiples
	// of q.
	bias, floor float64
	// An accumulator starts at ground, and is reduced after group terms.
	ground float64
	group  int
}

// newNEONField returns the constants for signed floats.
//
// In units of the power of two above q, a product with a lazy residue is below 2^52. So a group of
// n stays below a ground of n*2^52, and each of its terms adds at most n/2 to the low part. The
// reduced high part and the previous sum add less than n+2. The total must not exceed 2^53.
func newNEONField(q uint64) neonField {
	width, n := bits.Len64(q), TermsMax
	for n*n/2+n+2 > 1<<(53-width) {
		n /= 2
	}
	prime := float64(q)
	return neonField{
		q: q, prime: prime, negated: -prime, reciprocal: 1 / prime, floor: -2 * prime,
		ground: math.Ldexp(float64(n), LazyBits+width), group: n,
	}
}

// signedRatio is the [ratioFunc] with results in [-1/2, 1/2].
func signedRatio(w, q uint64) (high, low float64) {
	value, high := centred(w, q)
	return high, math.FMA(-high, float64(q), value) / float64(q)
}

func (n *neon) add(dst, a, b []uint64) { neonAdd(dst, a, b, &n.field) }

func (n *neon) sub(dst, a, b []uint64) { neonSub(dst, a, b, &n.field) }

func (n *neon) mul(dst, a, b []uint64) { neonMul(dst, a, b, &n.field) }

func (n *neon) scale(dst, a []uint64, c uint64) {
	high, low := signedRatio(c, n.field.q)
	neonScale(dst, a, high, low, &n.field)
}

func (n *neon) fold(dst, src []uint64, c uint64) {
	high, low := signedRatio(c, n.field.q)
	neonFold(dst, src, high, low, &n.field)
}

func (n *neon) dot(dst []uint64, a, b [][]uint64) { neonDot(dst, a, b, &n.field) }

func (n *neon) dotTwo(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	neonDotTwo(dst0, dst1, a, b0, b1, &n.field)
}

func (n *neon) dotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	neonDotRepeated(dst0, a, b0, &n.field)
	neonDotRepeated(dst1, a, b1, &n.field)
}

func (n *neon) subScale(dst, a, b []uint64, c uint64) {
	high, low := signedRatio(c, n.field.q)
	neonSubScale(dst, a, b, high, low, &n.field)
}

func (n *neon) subScaleAdd(dst, a, b []uint64, c uint64, d []uint64) {
	high, low := signedRatio(c, n.field.q)
	neonSubScaleAdd(dst, a, b, d, high, low, &n.field)
}

func (n *neon) centre(dst, src []uint64, from, edge uint64) {
	neonCentre(dst, src, from, edge, &n.field)
}

func (n *neon) combine(dst []uint64, y [][]uint64, v []uint64, by []uint64, byV, plus uint64) {
	if biasedCombines(n.field.q, len(y)) {
		var c combination
		c.set(n.modulus, by, byV, plus)
		neonBiasedCombine(dst, v, y, &c.by, c.plus, &n.field)
		return
	}
	factors, terms := [BasisMax + 1]uint64{byV}, [BasisMax + 1][]uint64{v}
	copy(factors[1:], by)
	count := 1 + copy(terms[1:], y)
	neonCombine(dst, factors[:count], terms[:count], float64(plus), &n.field)
}

func (*neon) split(y [][]uint64, v []uint64, x [][]uint64, b *Basis) {
	clear(v)
	for i, p := range b.primes {
		field := newNEONField(p.modulus.Value())
		high, low := signedRatio(b.inverse[i], field.q)
		neonSplit(y[i], v, x[i], b.half[i], high, low, &field)
	}
	neonTruncate(v)
}
