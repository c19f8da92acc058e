package prover

import "math"

// norms are upper bounds of the 1-norm, the 2-norm and the maximum norm of a polynomial's
// coefficients. They hold for a product before its division by X^N+1, and also for the remainder
// and each block of the quotient, whose coefficients are sums of some of the same terms.
//
// Norms only decide how many words a sum is computed in. Every sufficient number gives the same
// integers, so the rounding of floats cannot reach a proof.
type norms struct{ one, two, most float64 }

// normMargin covers the rounding errors of norms and the distance of the words from 2^50. Both are
// below 2^-16 in relative terms.
const normMargin = 1.001

// norms measures the coefficients. Residues are usually uniform, and their prime bounds them
// within a bit.
func (s source) norms() norms {
	if s.residues != nil {
		n, most := float64(len(s.residues)), float64(s.prime/2+1)
		return norms{n * most, math.Sqrt(n) * most, most}
	}
	var sum, squares float64
	var most uint64
	for _, c := range s.coeffs {
		x := float64(c)
		sum += math.Abs(x)
		squares += x * x
		most = max(most, uint64(c^c>>63-c>>63))
	}
	return norms{sum, math.Sqrt(squares), float64(most)}
}

// times bounds a product, by Young's inequality for convolutions.
func (a norms) times(b norms) norms {
	return norms{
		one:  a.one * b.one,
		two:  min(a.one*b.two, a.two*b.one),
		most: min(a.one*b.most, a.two*b.two, a.most*b.one),
	}
}

// bounds extends the norms of the factors by those of the sums, in the order of [terms.place].
func (t *terms) bounds(factors []norms) []norms {
	all := factors
	for _, list := range t.sums {
		var sum norms
		for _, s := range list {
			n, coef := all[t.place(s.a)], math.Abs(float64(s.coef))
			if s.b != 0 {
				n = n.times(all[t.place(s.b)])
			}
			sum = norms{sum.one + coef*n.one, sum.two + coef*n.two, sum.most + coef*n.most}
		}
		all = append(all, sum)
	}
	return all
}

// width returns the number of bits that suffices for the coefficients of some identities and of
// their combinations with the given weights.
func (t *terms) width(bounds []norms, identities []int, weights [][]uint64) int {
	most := 1.0
	for _, row := range weights {
		sum := 0.0
		for at, id := range identities {
			for _, p := range t.identities[id] {
				sum += float64(max(row[at], 1)) * bounds[t.place(p.sum)].most
			}
		}
		most = max(most, sum)
	}
	_, width := math.Frexp(most * normMargin)
	return width
}
