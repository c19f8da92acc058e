package squeeze

import (
	"fmt"
	"math/big"
	"math/bits"
	"sort"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/arrange"
)

const (
	// digitBaby and countBaby are the baby steps of the matrices that look up a digit, and that count
	// failed conditions.
	digitBaby, countBaby = 8, 16
	// Digits and the results of probes are rotated, which adds noise of a fixed size, and then only
	// multiplied by constants. So they have larger scales than the primes.
	digitScaleBits, probeScaleBits = 33, 32
	// shrinkFrac is the number of fractional bits of [selector.shrink].
	shrinkFrac = 30
	// wideBytesMax is the memory of constants above which the Plan for one row makes them narrow.
	wideBytesMax = 1 << 30
)

// row writes the Plan for one row, and returns the scores. Each is the mean of a ciphertext's
// slots, which is the coefficient that a member releases.
//
// Every slot makes a comparison of its own, and every slot holds a leaf of its own. A round has
// three stages: compare the digits with the slots' thresholds; count, for each leaf, the conditions
// on its path that fail; and multiply the leaf's value by a polynomial of the count that is 1 at 0
// and 0 at all other counts. Further rounds apply other constants to the same input.
func (c *forestCompiler) row(scores []int) ([]*operand, error) {
	layout, err := c.shape.RowLayout(c.params.Slots())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fhe.ErrLimit, err)
	}
	placed, err := arrange.Leaves(c.shape, c.trees, layout, c.params.Slots())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fhe.ErrLimit, err)
	}
	sel := newSelector(placed.Depth)
	digits, err := c.inputs(layout.Inputs(), sel.levels+1, fhe.ScaleOfBits(digitScaleBits))
	if err != nil {
		return nil, err
	}
	turned := make([][]*operand, len(digits))
	for d, x := range digits {
		turned[d] = c.rotations(x, len(layout.Columns), min(layout.Radix, digitBaby))
	}
	totals := make([]*operand, len(scores))
	for _, r := range placed.Rounds {
		tests := c.compareRow(r, layout, turned, sel.levels+1)
		parts := sel.factors(c.assembler, c.countFailures(r, len(layout.Columns), tests, sel.shrink))
		for i, score := range scores {
			values := r.Collect(func(l *arrange.Leaf) int64 {
				return l.Values[score] * int64(c.params.Slots())
			})
			totals[i] = c.add(totals[i], c.weigh(parts, c.slots(forest.Frac, values...), c.outputScale()))
		}
		if c.failed() {
			break
		}
	}
	for i, score := range scores {
		totals[i] = c.plus(totals[i], c.slots(forest.Frac, placed.Offsets[score]))
	}
	if c.constantBytes() > wideBytesMax {
		c.narrow(0)
	}
	return totals, nil
}

// compareRow returns the result of each slot's probe at a level. The rotations of a digit by
// multiples of the lanes bring the indicator of each of its values to every slot, where a mask
// selects those that are equal to the threshold's digit, or beyond it.
func (c *forestCompiler) compareRow(
	r *arrange.Round, layout *forest.RowLayout, turned [][]*operand, level int,
) *operand {
	lanes, cmp := len(layout.Columns), newComparison(c.assembler, turned[0][0].level)
	cmp.lookup = func(d int, equal bool, level int, scale fhe.Scale) *operand {
		digits := make([]int, len(r.Probes))
		for i, p := range r.Probes {
			digits[i] = layout.Digit(p.Threshold, d)
		}
		entry := func(i, j int) int64 {
			if r.Probes[i].Selects((i/lanes+j)%layout.Radix, digits[i], d == layout.Digits-1, equal) {
				return 1
			}
			return 0
		}
		masks := band{count: layout.Radix, stride: lanes, entry: entry}
		return c.timesBand(turned[d], masks, level, scale)
	}
	return cmp.beyond(0, layout.Digits, level, fhe.ScaleOfBits(probeScaleBits))
}

// countFailures returns the number of each leaf's conditions that fail, times shrink.
func (c *forestCompiler) countFailures(
	r *arrange.Round, lanes int, tests *operand, shrink int64,
) *operand {
	signs := make([]int8, len(r.Leaves)*lanes)
	for i, l := range r.Leaves {
		for _, t := range l.Terms {
			signs[t.Distance*len(r.Leaves)+i] = t.Sign
		}
	}
	m := band{count: lanes, stride: 1, frac: shrinkFrac, entry: func(i, j int) int64 {
		return int64(signs[j*len(r.Leaves)+i]) * shrink
	}}
	scale := c.above(c.params.DefaultScale(), tests.level)
	count := c.rescale(c.timesBand(c.rotations(tests, 1, countBaby), m, tests.level, scale))
	offsets := r.Collect(func(l *arrange.Leaf) int64 { return l.Offset * shrink })
	return c.plus(count, c.slots(shrinkFrac, offsets...))
}

// weigh returns the product of the parts of a [selector] and an interned constant, at the given
// scale. The constant goes into the last part, which has a level to spare.
func (c *forestCompiler) weigh(parts []*operand, konst int, scale fhe.Scale) *operand {
	wide := c.above(scale, parts[0].level)
	if len(parts) == 1 {
		return c.rescale(c.times(parts[0], konst, wide))
	}
	return c.product(parts[0], c.weigh(parts[1:], konst, c.over(wide, parts[0].scale)))
}

// A selector is the polynomial (1-s)(2-s)…(d-s)/d! for an even degree d, which is 1 for the count
// s = 0 and 0 for the counts 1 to d.
//
// The factors for j and d+1-j multiply to j(d+1-j) + u with the same u = s(s-d-1), so one product
// yields all d/2 quadratic factors. Instead of dividing by d! at the end, s is multiplied by the
// d-th root of 1/d!, which keeps all partial products near 1.
type selector struct {
	// The degree is 2^levels - 2, so that the product with the leaves' values takes levels in all.
	degree, levels int
	// shrink is that root, with shrinkFrac fractional bits.
	shrink int64
}

// newSelector returns the selector for counts up to depth.
func newSelector(depth int) selector {
	s := selector{levels: bits.Len(uint(max(depth, 1) + 1))}
	s.degree = 1<<s.levels - 2
	degree := big.NewInt(int64(s.degree))
	one := new(big.Int).Lsh(big.NewInt(1), uint(shrinkFrac*s.degree))
	factorial := new(big.Int).MulRange(1, int64(s.degree))
	s.shrink = int64(sort.Search(1<<shrinkFrac, func(root int) bool {
		power := new(big.Int).Exp(big.NewInt(int64(root)), degree, nil)
		return power.Mul(power, factorial).Cmp(one) >= 0
	}))
	return s
}

// factors returns the polynomial at a shrunken count, as parts at the levels 1, 2 and so on. The
// parts have 2^k, …, 2 and 1 quadratic factors. Each takes every other factor that is left, which
// mixes large and small ones.
func (s selector) factors(a *assembler, count *operand) (parts []*operand) {
	u := a.product(count, a.plus(count, a.slots(shrinkFrac, -int64(s.degree+1)*s.shrink)))
	factors := make([]*operand, s.degree/2)
	for i := range factors {
		factors[i] = a.plus(u, a.slots(2*shrinkFrac, int64((i+1)*(s.degree-i))*s.shrink*s.shrink))
	}
	// multiply returns the product of the factors first, first+stride and so on.
	var multiply func(first, stride int) *operand
	multiply = func(first, stride int) *operand {
		if first+stride >= len(factors) {
			return factors[first]
		}
		return a.product(multiply(first, 2*stride), multiply(first+stride, 2*stride))
	}
	for stride := 2; stride/2 <= len(factors); stride *= 2 {
		parts = append(parts, multiply(stride/2-1, stride))
	}
	return parts
}
