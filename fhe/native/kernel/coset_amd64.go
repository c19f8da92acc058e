package kernel

import "math/bits"

// newCosetArithmetic returns the path of p with a forward transform for other twiddle factors, and
// without an inverse one.
func newCosetArithmetic(p *Prime, factors []uint64) cosetArithmetic {
	switch do := p.do.(type) {
	case *ifma:
		c := &ifma{m: do.m, constants: do.constants, ifmaTables: newIFMATables(do.m, factors)}
		c.plan(bits.TrailingZeros(uint(len(factors))))
		return c
	case *avx2:
		return &avx2{
			q: do.q, prime: do.prime, reciprocal: do.reciprocal,
			down: newFactorTree(p.modulus, factors),
		}
	default:
		return newPortableCoset(p.modulus, factors)
	}
}

func (a *avx2) forwardSigned(dst []uint64, src []int64) {
	if evenLevels(len(dst)) {
		avx2SignedStart4(dst, src, &a.down.nodes[1], a.prime, a.reciprocal)
		a.descend(dst, len(dst)/4, 4)
	} else {
		avx2SignedStart2(dst, src, &a.down.nodes[1], a.prime, a.reciprocal)
		a.descend(dst, len(dst)/2, 2)
	}
}

func (a *avx2) forwardLifted(dst, src []uint64, from uint64) {
	modulus, edge := float64(from), float64(from>>1)
	if evenLevels(len(dst)) {
		avx2LiftedStart4(dst, src, &a.down.nodes[1], modulus, edge, a.prime, a.reciprocal)
		a.descend(dst, len(dst)/4, 4)
	} else {
		avx2LiftedStart2(dst, src, &a.down.nodes[1], modulus, edge, a.prime, a.reciprocal)
		a.descend(dst, len(dst)/2, 2)
	}
}

func (a *avx2) reduceSigned(dst []uint64, src []int64) {
	avx2Signed(dst, src, a.prime, a.reciprocal)
}

func (a *avx2) dotRepeated(dst []uint64, x, y [][]uint64) {
	avx2DotRepeated(dst, x, y, a.prime, a.reciprocal)
}

func (p *ifma) forwardSigned(dst []uint64, src []int64) {
	p.reduceSigned(dst, src)
	p.forward(dst, dst)
}

func (p *ifma) forwardLifted(dst, src []uint64, from uint64) {
	p.centre(dst, src, from, from>>1)
	p.forward(dst, dst)
}

// reduceSigned uses the AVX2 kernel: every processor with IFMA has AVX2.
func (p *ifma) reduceSigned(dst []uint64, src []int64) {
	q := float64(p.m.Value())
	avx2Signed(dst, src, q, 1/q)
}

func (p *ifma) dotRepeated(dst []uint64, a, b [][]uint64) {
	ifmaDotRepeated(&dst[0], &a[0], &b[0], &p.constants.negQ, uint64(len(a)), p.dotChunk(),
		uint64(len(dst)))
}
