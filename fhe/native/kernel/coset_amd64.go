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
		return &avx2Coset{do.q, do.prime, do.reciprocal, newFactorTree(p.modulus, factors)}
	default:
		return newPortableCoset(p.modulus, factors)
	}
}

// avx2Coset has floats between about -q/2 and q/2 as its elements, which saves the conversions at
// both ends of every transform and product.
type avx2Coset struct {
	q                 uint64
	prime, reciprocal float64
	down              factorTree
}

func (a *avx2Coset) forwardSigned(dst []uint64, src []int64) {
	start, blocks := avx2SignedStart2, 2
	if evenLevels(len(dst)) {
		start, blocks = avx2SignedStart4, 4
	}
	start(dst, src, &a.down.nodes[1], a.prime, a.reciprocal)
	a.descend(dst, len(dst)/blocks, blocks)
}

func (a *avx2Coset) forwardLifted(dst, src []uint64, from uint64) {
	start, blocks := avx2LiftedStart2, 2
	if evenLevels(len(dst)) {
		start, blocks = avx2LiftedStart4, 4
	}
	start(dst, src, &a.down.nodes[1], float64(from), float64(from>>1), a.prime, a.reciprocal)
	a.descend(dst, len(dst)/blocks, blocks)
}

// descend is [avx2.descend] with elements as the result.
func (a *avx2Coset) descend(x []uint64, size, node int) {
	if len(x) > nearWords && size < len(x) {
		for i := range len(x) / size {
			a.descend(x[i*size:][:size], size, node+i)
		}
		return
	}
	if size > 4 {
		avx2ForwardPass(x, size/4, &a.down.nodes[node], a.prime, a.reciprocal)
		a.descend(x, size/4, 4*node)
		return
	}
	avx2ForwardLeaves(x, &a.down.leaves[node/4-len(a.down.leaves)], a.prime, a.reciprocal)
	avx2CosetEnd(x, a.prime, a.reciprocal)
}

func (a *avx2Coset) reduceSigned(dst []uint64, src []int64) {
	avx2SignedElements(dst, src, a.prime, a.reciprocal)
}

func (a *avx2Coset) reduceLifted(dst, src []uint64, from uint64) {
	avx2LiftedElements(dst, src, float64(from), float64(from>>1), a.prime, a.reciprocal)
}

func (a *avx2Coset) residues(dst, src []uint64) { avx2Residues(dst, src, a.prime, a.reciprocal) }

func (a *avx2Coset) dot(dst []uint64, x, y [][]uint64) {
	avx2ElementDot(dst, x, y, a.prime, a.reciprocal)
}

func (a *avx2Coset) dotRepeated(dst []uint64, x, y [][]uint64) {
	avx2ElementDotRepeated(dst, x, y, a.prime, a.reciprocal)
}

func (a *avx2Coset) combineElements(dst []uint64, x [][]uint64, by []uint64) {
	var factors [BasisMax]float64
	for i, w := range by {
		factors[i], _ = centred(w, a.q)
	}
	avx2ElementCombine(dst, x, &factors[0], a.prime, a.reciprocal)
}

// The elements of the IFMA path are reduced residues.

func (p *ifma) forwardSigned(dst []uint64, src []int64) {
	p.reduceSigned(dst, src)
	p.forward(dst, dst)
}

func (p *ifma) forwardLifted(dst, src []uint64, from uint64) {
	p.reduceLifted(dst, src, from)
	p.forward(dst, dst)
}

func (p *ifma) reduceLifted(dst, src []uint64, from uint64) { p.centre(dst, src, from, from>>1) }

func (p *ifma) residues(dst, src []uint64) { copy(dst, src) }

func (p *ifma) combineElements(dst []uint64, a [][]uint64, by []uint64) {
	p.combine(dst, a, a[0], by, 0, 0)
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
