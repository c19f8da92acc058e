package kernel

import "math"

// avx2Invariant merges the fold with the conversion to floats that starts a forward transform, and
// with the division that ends a biased inverse one.
type avx2Invariant struct {
	*invariant

	path     *avx2
	division uint64
	// ratios are those of -i, of the division, and of i times the division.
	ratios [6]float64
}

func (a *avx2) mergeFold(v *invariant, division uint64) arithmetic {
	if a.biased != nil && a.biased.room < 3*a.q { // A residue grows by up to 2q in the fold.
		return v
	}
	m := &avx2Invariant{invariant: v, path: a, division: division}
	for k, w := range []uint64{a.q - v.i, division, a.modulus.Mul(v.i, division)} {
		m.ratios[2*k], m.ratios[2*k+1] = ratio(w, a.q)
	}
	return m
}

func (v *avx2Invariant) forward(dst, src []uint64) {
	if v.forwardLazy(dst, src); v.path.biased != nil {
		v.centre(dst, dst, 0, 0)
	}
}

func (v *avx2Invariant) forwardLazy(dst, src []uint64) { v.forwardBefore(dst, src, nil) }

func (v *avx2Invariant) forwardCentred(dst, src []uint64, from, edge uint64, next []uint64) {
	v.centre(dst, src, from, edge)
	v.forwardBefore(dst, dst, next)
}

func (v *avx2Invariant) forwardConverted(dst []uint64, y [][]uint64, estimate, next []uint64,
	c *Conversion,
) {
	v.combine(dst, y, estimate, c.by, c.byD, c.plus)
	v.forwardBefore(dst, dst, next)
}

func (v *avx2Invariant) forwardBefore(dst, src, next []uint64) {
	a := v.path
	if b := a.biased; b != nil {
		dst[0] = src[0] + b.bias
		avx2BiasedFold(dst, src, &v.ratios, &b.constants)
		avx2BiasedStart2(dst, dst, &b.nodes[1], &b.constants, 0)
		b.descend(dst, len(dst)/2, 2, next)
		return
	}
	factor, quotient := centred(a.q-v.i, a.q)
	dst[0] = math.Float64bits(float64(int64(src[0]))) // Converting a uint64 would branch.
	avx2FoldToFloats(dst, src, factor, quotient, a.prime, a.reciprocal)
	a.descend(dst, len(dst), 1)
}

func (v *avx2Invariant) inverse(dst, src []uint64) {
	b := v.path.biasedUp
	if b == nil {
		v.invariant.inverse(dst, src)
		return
	}
	b.ascend(dst, src, 1)
	avx2BiasedUnfold(dst, dst, &v.ratios, &b.field.constants, b.quarter)
	dst[0] = v.modulus.Mul(uint64(math.Float64frombits(dst[0])), 2*v.division)
}
