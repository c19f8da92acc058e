package blind

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cosine"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// longPieceBits replaces [AnswerBitsMax] as the bound on a piece of a long block, whose ring has
// about twice the security of the smallest other one.
const longPieceBits = 768

// A projector computes single slots of a polynomial of a conjugate-invariant ring.
//
// Slot r is a_0 + 2 Σ a_j cos(π 5^r j/2N). With the factors scaled by 2^forest.LongGainBits and
// rounded to integers, that sum is linear modulo q. So a member can apply it to c0 and the client
// to c1*s, although each of them looks random, and the two results add up to the slot.
type projector struct {
	// factors has the rounded multiples of the 4N cosines, and roots has 5^r modulo 4N.
	factors []int32
	roots   []int
	// whole and part are the two words of 2^128/q.
	whole, part uint64
}

func newProjector(params *fhe.Params) *projector {
	p := new(projector)
	for _, twice := range cosine.Table(params.N(), forest.LongGainBits+2) {
		p.factors = append(p.factors, int32((twice+1)>>1))
	}
	for root := 1; len(p.roots) < params.N(); root = root * 5 % len(p.factors) {
		p.roots = append(p.roots, root)
	}
	whole, rest := bits.Div64(1, 0, params.Q(0))
	p.part, _ = bits.Div64(rest, 0, params.Q(0))
	p.whole = whole
	return p
}

// project returns some slots of a polynomial as fractions of q, in units of 2^-64, so that
// overflow performs the reduction. It clears the coefficients.
func (p *projector) project(coeffs []uint64, slots []int) []uint64 {
	defer clear(coeffs)
	for j, v := range coeffs {
		high, _ := bits.Mul64(v, p.part)
		coeffs[j] = v*p.whole + high
	}
	out, factors := make([]uint64, len(slots)), p.factors
	for i, slot := range slots {
		sum, at, root := coeffs[0]<<forest.LongGainBits, 0, p.roots[slot]
		for _, v := range coeffs[1:] {
			at += root
			sum += v * uint64(factors[at&(len(factors)-1)])
		}
		out[i] = sum
	}
	return out
}

// leadingBits rounds a fraction in units of 2^-64 to n bits.
func leadingBits(fraction uint64, n int) uint64 { return (fraction + 1<<(63-n)) >> (64 - n) }

// slotNoise bounds the error of a released slot before it is rounded. It has three uncorrelated
// parts, whose squares add up.
//
// The first is the noise of the Plan. The second is that of rerandomisation, two products of an
// error and a ternary polynomial. In a real slot, both are products of normal variables, which
// exceed 21 deviations about once in 10^10 times. The third is the rounding of the factors, through
// which every other slot contributes a little. If the rows are in a random order, that sum is close
// to normal.
func (s *Scheme) slotNoise(o output) float64 {
	const productDeviations, normalDeviations = 21, 7
	n := float64(s.params.N())
	masks := 2 * n * math.Sqrt(2*(errorCoins/2.0)*(2.0/3)) * float64(o.gain) / o.unit()
	mixing := 1 / math.Sqrt(24) / float64(o.gain)
	return math.Hypot(s.noise, math.Hypot(productDeviations*masks, normalDeviations*mixing))
}
