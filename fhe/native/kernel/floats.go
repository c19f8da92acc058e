//go:build amd64 || arm64

package kernel

import (
	"math"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// This file has the tables and constants of the paths that compute with floats: AVX2 and NEON.

// binade is the start of the range of biased floats, in which every float is an integer.
const binade = 1 << 52

// biasedRange returns multiples of q such that floor to floor+2*half are biased floats.
func biasedRange(q uint64) (floor, half uint64) {
	floor = (binade + q - 1) / q * q
	return floor, (2*binade - 1 - floor) / (2 * q) * q
}

// nearWords is how many words a transform works on until they are done, before it turns to others:
// they fit into the nearest cache together with their factors.
const nearWords = 1 << 11

// evenLevels reports whether the number of levels of a transform is even.
func evenLevels(degree int) bool { return bits.Len(uint(degree))%2 == 1 }

// centred returns a residue as a number in [-q/2, q/2], the form in which kernels take factors, and
// its quotient by q.
func centred(w, q uint64) (value, quotient float64) {
	value = float64(w)
	if w > q/2 {
		value = -float64(q - w)
	}
	return value, value / float64(q)
}

// A ratioFunc returns w/q plus an integer as the sum of two floats.
type ratioFunc func(w, q uint64) (high, low float64)

// nodeRatios returns the ratios of each inner node of a tree, with those of its children.
func nodeRatios(factors []uint64, q uint64, ratio ratioFunc) [][6]float64 {
	nodes := make([][6]float64, len(factors)/2)
	for i := range nodes {
		for k, node := range [...]int{i, 2 * i, 2*i + 1} {
			nodes[i][2*k], nodes[i][2*k+1] = ratio(factors[node], q)
		}
	}
	return nodes
}

// twigRatios returns the ratios of the last two levels of a tree, with a subtree in each lane.
func twigRatios(factors []uint64, q uint64, ratio ratioFunc) [][24]float64 {
	twigs := make([][24]float64, len(factors)/16)
	for block := range len(factors) / 4 {
		twig, root := twigs[block/4][block%4:], len(factors)/4+block
		for k, node := range [...]int{root, 2 * root, 2*root + 1} {
			twig[8*k], twig[8*k+4] = ratio(factors[node], q)
		}
	}
	return twigs
}

// ratio returns w/q+1 or w/q-2, whichever is closer to zero, as the sum of two floats.
func ratio(w, q uint64) (high, low float64) {
	value := float64(int64(w + q - 3*q*((q/2-w)>>63)))
	high = value / float64(q)
	return high, math.FMA(-high, float64(q), value) / float64(q)
}

// biasedCombines reports whether a [combination] is exact for a number of terms.
//
// In units of 2^-53, the sum starts with an error of up to terms+2: v, which is at most terms,
// multiplies that of its ratio, and the start and plus are rounded. Each term adds less than 2 of
// its own, and the rounding of a sum below 2*terms+1 adds less than that bound. Taking the
// fractional part adds 1. The total must stay below 1/(4q). The sum has that bound because the
// operands are below 2^50, so that a term is at most 9/8.
func biasedCombines(q uint64, terms int) bool {
	return uint64(terms+2+terms*(2*terms+3)+1)*q < 1<<(53-2)
}

// combination holds the constants of [converter.combine] as ratios, for biased operands.
type combination struct {
	by   [BasisMax + 1][2]float64
	plus float64
}

func (c *combination) set(m rns.Modulus, by []uint64, byV, plus uint64) {
	q, sum := m.Value(), uint64(0)
	_, c.by[0][0] = centred(byV, q)
	for i, w := range by {
		c.by[i+1][0], c.by[i+1][1] = ratio(w, q)
		sum += w
	}
	start := m.Reduce(plus + m.Neg(m.Mul(m.Reduce(sum), m.Reduce(1<<52))))
	c.plus = (float64(start) + 0.25) / float64(q)
}
