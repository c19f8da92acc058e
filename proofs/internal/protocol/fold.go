package protocol

import (
	"fmt"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Fold combines all commitments, those of keys, wires, quotients and H, to that of the vector which
// is opened. eq are the weights of the sum-check. The weight of a point is the sum over the vectors
// of the claim's coefficient and the sum-check's weight.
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
	}{{sh.Keys, keys}, {sh.Wires, p.Wires}, {sh.Quotients, p.Quotients}} {
		for i, poly := range list.polys {
			if w := weights[poly]; w != nil {
				points = append(points, list.commitments[i]...)
				scalars = append(scalars, w...)
			}
		}
	}
	for h := range c.H {
		w := make([]fr.Element, sh.Blocks)
		addWeighted(w, &c.H[h], eq) // the first view is 1
		points = append(points, p.H[h*sh.Blocks:(h+1)*sh.Blocks]...)
		scalars = append(scalars, w...)
	}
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
