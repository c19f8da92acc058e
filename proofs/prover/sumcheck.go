package prover

import (
	"maps"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// sumCheck reduces the sum of the inner products of pairs of vectors, a public one and one
// of committed polynomials, to the inner product of one pair. The vectors are made when
// those that are left fit the memory; before that, a round makes them two by two.
type sumCheck struct {
	job   *job
	claim *protocol.Claim
	// powers are those of gamma, last is the projection vector.
	powers, last []fr.Element
	// eq are the weights with which neighbours are already bound.
	eq []fr.Element
	xs []fr.Element
	// y and w are the pairs that are left, once they are made; nil stands for zeros.
	y, w [][]fr.Element
}

// pair returns pair k of those that are left: vectors and blocks [k*len(eq), (k+1)*len(eq)),
// weighed. One pair has all wires, so the cores share each pair instead of taking one each.
func (c *sumCheck) pair(k int) (y, w []fr.Element, err error) {
	sh := c.job.shape
	for m := range c.eq {
		at := k*len(c.eq) + m
		a, b := at/sh.Blocks, at%sh.Blocks
		if a >= sh.Vectors {
			break
		}
		if y == nil {
			y, w = make([]fr.Element, sh.Size), make([]fr.Element, sh.Size)
		}

		c.addPublic(y, a, b, &c.eq[m])
		if err := c.addCommitted(w, a, b, &c.eq[m]); err != nil {
			return nil, nil, err
		}
	}
	return y, w, nil
}

// addCommitted adds block b of everything that is claimed under public vector a.
func (c *sumCheck) addCommitted(w []fr.Element, a, b int, weight *fr.Element) error {
	j, coefs := c.job, c.claim.Coefs[a]
	for polys := range slices.Chunk(slices.Sorted(maps.Keys(coefs)), foldMax) {
		list := make([]weighed, len(polys))
		for i, poly := range polys {
			coeffs, err := j.coeffs(poly)
			if err != nil {
				return err
			}
			list[i].w = block(j, coeffs, b)
			list[i].weight.Mul(coefs[poly], weight)
		}
		if err := j.foldAll(w[:len(list[0].w)], list); err != nil {
			return err
		}
	}

	for i, coef := range c.claim.Field[a] {
		addScaled(w, block(j, j.overField[i], b), coef.Mul(&coef, weight))
	}
	return nil
}

// addPublic adds block b of public vector a.
func (c *sumCheck) addPublic(y []fr.Element, a, b int, weight *fr.Element) {
	v := c.last
	if views := c.job.request.System.Views; a < len(views) {
		v = protocol.Turned(c.powers, views[a])
	}
	addScaled(y, block(c.job, v, b), weight)
}

// addScaled adds weight*x to the beginning of out.
func addScaled(out, x fr.Vector, weight *fr.Element) {
	var room [stretch]fr.Element
	for at := 0; at < len(x); at += stretch {
		part := x[at:min(at+stretch, len(x))]
		scaled, sum := fr.Vector(room[:len(part)]), out[at:][:len(part)]
		scaled.ScalarMul(part, weight)
		sum.Add(sum, scaled)
	}
}

// make makes the pairs that are left.
func (c *sumCheck) make(left int) error {
	if c.y != nil {
		return nil
	}
	c.y, c.w = make([][]fr.Element, left), make([][]fr.Element, left)
	for k := range left {
		c.job.tell(PhaseOpen, k, left)
		var err error
		c.y[k], c.w[k], err = c.pair(k)
		if err != nil {
			return err
		}
	}
	return nil
}

// round returns the values at 0 and 2 of the polynomial that is the sum over pairs of
// neighbours of the inner product of what they are when bound to its argument.
func (c *sumCheck) round(left int) ([2]fr.Element, error) {
	size := int64(c.job.shape.Size * 2 * fr.Bytes)
	if int64(left) <= c.job.memory()/size {
		if err := c.make(left); err != nil {
			return [2]fr.Element{}, err
		}
	}
	parts := make([][2]fr.Element, left/2)
	err := c.job.parallel(PhaseOpen, left/2, func(_, k int) error {
		var y, w [2][]fr.Element
		for i := range y {
			if c.y != nil {
				y[i], w[i] = c.y[2*k+i], c.w[2*k+i]
				continue
			}
			var err error
			if y[i], w[i], err = c.pair(2*k + i); err != nil {
				return err
			}
		}
		parts[k] = roundOf(&y, &w)
		return nil
	})
	var out [2]fr.Element
	for k := range parts {
		out[0].Add(&out[0], &parts[k][0])
		out[1].Add(&out[1], &parts[k][1])
	}
	return out, err
}

// roundOf is a round's share of two neighbours.
func roundOf(y, w *[2][]fr.Element) (out [2]fr.Element) {
	if y[0] == nil {
		return out
	}
	first := fr.Vector(y[0])
	if out[0] = first.InnerProduct(w[0]); y[1] == nil { // the vectors at 2 are the negated ones
		return [2]fr.Element{out[0], out[0]}
	}
	a, b := atTwo(y[0], y[1]), atTwo(w[0], w[1])
	out[1] = a.InnerProduct(b)
	return out
}

// atTwo returns two neighbours bound to 2.
func atTwo(first, second fr.Vector) fr.Vector {
	out := make(fr.Vector, len(first))
	out.Add(second, second)
	out.Sub(out, first)
	return out
}

// bind binds neighbours: (1-x) times the first, x times the second.
func (c *sumCheck) bind(x fr.Element) {
	if c.y == nil {
		c.xs = append(c.xs, x)
		c.eq = protocol.EqWeights(c.xs)
		return
	}
	y, w := make([][]fr.Element, len(c.y)/2), make([][]fr.Element, len(c.w)/2)
	c.job.prover.cfg.Cores.Each(len(y), func(k int) {
		y[k] = bindPair(c.y[2*k], c.y[2*k+1], &x)
		w[k] = bindPair(c.w[2*k], c.w[2*k+1], &x)
	})
	c.y, c.w = y, w
}

// bindPair binds two vectors in place of the first; the second is gone.
func bindPair(first, second fr.Vector, x *fr.Element) fr.Vector {
	if second == nil {
		second = make(fr.Vector, len(first))
	}
	second.Sub(second, first)
	addScaled(first, second, x)
	return first
}
