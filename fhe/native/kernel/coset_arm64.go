package kernel

func newCosetArithmetic(p *Prime, factors []uint64) cosetArithmetic {
	if _, ok := p.do.(*neon); ok {
		return neonCoset{newNEONForward(p.modulus, factors), newPortableCoset(p.modulus, nil)}
	}
	return newPortableCoset(p.modulus, factors)
}

// neonCoset has reduced residues as its elements.
type neonCoset struct {
	*neon

	scalar *portable
}

func (c neonCoset) forwardSigned(dst []uint64, src []int64) {
	c.reduceSigned(dst, src)
	c.forward(dst, dst)
}

func (c neonCoset) forwardLifted(dst, src []uint64, from uint64) {
	c.forwardCentred(dst, src, from, from>>1, nil)
	neonReduce(dst, &c.field)
}

func (c neonCoset) reduceSigned(dst []uint64, src []int64) { c.scalar.reduceSigned(dst, src) }

func (c neonCoset) reduceLifted(dst, src []uint64, from uint64) {
	c.scalar.reduceLifted(dst, src, from)
}

func (neonCoset) residues(dst, src []uint64) { copy(dst, src) }

func (c neonCoset) dotRepeated(dst []uint64, a, b [][]uint64) {
	neonDotRepeated(dst, a, b, &c.field)
}

func (c neonCoset) combineElements(dst []uint64, a [][]uint64, by []uint64) {
	neonCombine(dst, by, a, 0, &c.field)
}
