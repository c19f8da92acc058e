package lattigo

import (
	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/fhe"
)

// lift executes [fhe.StepLift].
func (r *run) lift(s fhe.Step) (value, error) {
	a, set, at := &r.regs[s.A], r.plan.set.rings, r.ring(s.Level)
	r.restore(a)
	key := r.keys.keys[s.Galois].Value[0][0]
	c0, c1, special := r.raise(at, a.polys[0]), r.raise(at, a.polys[1]), r.raise(set.p, a.polys[1])
	defer r.arena.give(c0, c1, special)
	out := value{level: s.Level, transformed: true}
	for c := range key {
		product := r.arena.polyQP(s.Level)
		at.MulCoeffsMontgomery(c1, key[c].Q, product.Q)
		if s.Galois == fhe.LiftDownElement {
			out.polys = append(out.polys, product.Q)
			r.arena.give(product.P)
			continue
		}
		set.p.MulCoeffsMontgomery(special, key[c].P, product.P)
		quotient, err := r.modDown(s.Level, c, product)
		if err != nil {
			return value{}, err
		}
		out.polys = append(out.polys, quotient)
		r.arena.giveQP(product)
	}
	if s.Galois == fhe.LiftDownElement {
		at.MulScalar(c0, set.params.Q(1), c0)
		at.MulScalar(c0, set.params.Q(2), c0)
	}
	at.Add(out.polys[0], c0, out.polys[0])
	return out, nil
}

// raise returns the transform, in another ring, of the centred coefficients of a level-0
// polynomial. It belongs to the arena.
func (r *run) raise(to *ring.Ring, p ring.Poly) ring.Poly {
	out, q := r.arena.poly(to.Level()), r.plan.plan.Params.Q(0)
	for i, c := range p.Coeffs[0] {
		if c > q/2 {
			c -= q
		}
		for l, limb := range out.Coeffs {
			limb[i] = residue(int64(c), to.SubRings[l].Modulus)
		}
	}
	to.NTT(out, out)
	return out
}
