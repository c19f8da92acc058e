package kernel

import (
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// neonBiasedBits bounds the primes whose forward transform uses biased floats. Their range then has
// room for a centred integer of [PrimeBits] bits and three levels.
const neonBiasedBits = 47

// neonTree has the ratios of a transform: leaves those of the last two levels, and nodes the rest.
type neonTree struct {
	nodes  [][6]float64
	leaves [][24]float64
}

func newNEONTree(factors []uint64, q uint64, ratio ratioFunc) neonTree {
	return neonTree{nodeRatios(factors[:len(factors)/4], q, ratio), twigRatios(factors, q, ratio)}
}

// newNEONForward returns arithmetic without an inverse transform.
func newNEONForward(m rns.Modulus, factors []uint64) *neon {
	q := m.Value()
	n := &neon{modulus: m, field: newNEONField(q)}
	if q>>neonBiasedBits != 0 {
		n.down = newNEONTree(factors, q, signedRatio)
		return n
	}
	floor, half := biasedRange(q)
	n.half, n.field.floor, n.field.bias = half, float64(floor), float64(floor+half)
	n.down = newNEONTree(factors, q, ratio)
	return n
}

func newNEON(t *roots) *neon {
	m := t.modulus
	n := newNEONForward(m, t.down)
	n.division = t.division
	factors := slices.Clone(t.up)
	factors[1] = m.Mul(factors[1], n.division)
	n.up = newNEONTree(factors, m.Value(), signedRatio)
	return n
}

func (n *neon) forward(dst, src []uint64) {
	n.forwardLazy(dst, src)
	neonReduce(dst, &n.field)
}

func (n *neon) forwardLazy(dst, src []uint64) {
	if n.half != 0 {
		neonBiasedLoad(dst, src, &n.field)
	} else {
		neonSignedLoad(dst, src, &n.field)
	}
	n.evaluate(dst, n.field.q)
}

func (n *neon) forwardCentred(dst, src []uint64, from, edge uint64, _ []uint64) {
	if n.half != 0 {
		neonBiasedCentre(dst, src, from, edge, &n.field)
	} else {
		neonSignedCentre(dst, src, from, edge, &n.field)
	}
	n.evaluate(dst, max(edge, from-edge))
}

func (n *neon) forwardConverted(dst []uint64, y [][]uint64, v, _ []uint64, c *Conversion) {
	n.combine(dst, y, v, c.by, c.byD, c.plus)
	n.forwardLazy(dst, dst)
}

// evaluate transforms floats within reach of the bias into lazy residues.
func (n *neon) evaluate(x []uint64, reach uint64) {
	switch {
	case evenLevels(len(x)):
		n.descend(x, len(x), 1, reach)
		return
	case n.half != 0:
		neonBiasedHalves(x, len(x), &n.down.nodes[1], &n.field)
	default:
		neonSignedHalves(x, len(x), &n.down.nodes[1], &n.field)
	}
	n.descend(x, len(x)/2, 2, reach+2*n.field.q)
}

// descend finishes the transform of neighbouring blocks of one size, of which node is the first.
func (n *neon) descend(x []uint64, size, node int, reach uint64) {
	for ; size >= leafWords; size, node = size/4, 4*node {
		if len(x) > max(size, nearWords) {
			for i := range len(x) / size {
				n.descend(x[i*size:][:size], size, node+i, reach)
			}
			return
		}
		// Two levels move a biased float by at most 4q, and each pass leaves room for the next.
		pass, twigs, q := neonBiasedPass, neonBiasedTwigs, n.field.q
		switch reach += 4 * q; {
		case n.half == 0:
			pass, twigs = neonSignedPass, neonSignedTwigs
		case reach+4*q > n.half:
			pass, twigs, reach = neonBiasedReducingPass, neonBiasedReducingTwigs, 5*q
		}
		if size == leafWords {
			pass = twigs
		}
		pass(x, size, &n.down.nodes[node], &n.field)
	}
	if leaves := &n.down.leaves[node/4-len(n.down.leaves)]; n.half != 0 {
		neonBiasedLeaves(x, x, leaves, &n.field)
	} else {
		neonSignedLeaves(x, x, leaves, &n.field)
	}
}

func (n *neon) inverse(dst, src []uint64) {
	parts, end := 2, neonInverseEnd2
	if evenLevels(len(dst)) {
		parts, end = 4, neonInverseEnd4
	}
	n.ascend(dst, src, len(dst)/parts, parts)
	high, low := signedRatio(n.division, n.field.q)
	end(dst, len(dst), &n.up.nodes[1], &n.field, high, low)
}

// ascend undoes descend, but for the division. It returns a bound on the resulting signed floats.
func (n *neon) ascend(dst, src []uint64, size, node int) (reach uint64) {
	reduced := 2 * n.field.q
	switch {
	case len(dst) > max(size, nearWords):
		for i := range len(dst) / size {
			reach = n.ascend(dst[i*size:][:size], src[i*size:][:size], size, node+i)
		}
		return reach
	case size < leafWords:
		neonInverseLeaves(dst, src, &n.up.leaves[node/4-len(n.up.leaves)], &n.field)
		return reduced
	}
	pass, twigs := neonInverseLazyPass, neonInverseLazyTwigs
	if reach = 4 * n.ascend(dst, src, size/4, 4*node); reach > 3<<(PrimeBits-1) {
		pass, twigs, reach = neonInversePass, neonInverseTwigs, reduced
	}
	if size == leafWords {
		pass = twigs
	}
	pass(dst, size, &n.up.nodes[node], &n.field)
	return reach
}
