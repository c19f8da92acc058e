package protocol

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Fold combines all commitments, those of keys, wires, quotients, H and L, to that of the vector
// which is opened. eq are the weights of the sum-check. The weight of a point is the sum over the
// vectors of the claim's coefficient and the sum-check's weight.
func (sh *Shape) Fold(
	c *Claim, eq []fr.Element, keys [][]bn254.G1Affine, p *Proof,
) (bn254.G1Affine, error) {
	weights := make(map[int][]fr.Element)
	for a, coefs := range c.Coefs {
		for poly, coef := range coefs {
			if weights[poly] == nil {
				weights[poly] = make([]fr.Element, sh.Blocks)
			}
			addWeighted(weights[poly], coef, eq[a*sh.Blocks:])
		}
	}
	var points []bn254.G1Affine
	var scalars []fr.Element
	for _, list := range []struct {
		polys       []int
		commitments [][]bn254.G1Affine
	}{{sh.Keys, keys}, {sh.Wires, p.Wires}, {sh.CommittedQuotients(), p.Quotients}} {
		for i, poly := range list.polys {
			if w := weights[poly]; w != nil {
				points = append(points, list.commitments[i]...)
				scalars = append(scalars, w...)
			}
		}
	}
	overField := make([]fr.Element, sh.HPoints())
	for a, coefs := range c.Field {
		for i := range coefs {
			addWeighted(overField[i*sh.Blocks:][:sh.Blocks], &coefs[i], eq[a*sh.Blocks:])
		}
	}
	points, scalars = append(points, p.H...), append(scalars, overField...)
	var out bn254.G1Affine
	if _, err := out.MultiExp(points, scalars, ecc.MultiExpConfig{}); err != nil {
		return out, fmt.Errorf("fold commitments: %w", err)
	}
	return out, nil
}

// addWeighted adds coef times the first weights to out.
func addWeighted(out []fr.Element, coef *fr.Element, weights []fr.Element) {
	for i := range out {
		var x fr.Element
		x.Mul(coef, &weights[i])
		out[i].Add(&out[i], &x)
	}
}
