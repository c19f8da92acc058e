package squeeze

import (
	"math/big"
	"slices"
	"sort"

	"github.com/cerberus-host/cerberus/fhe"
)

// The frugal rules evaluate a Chebyshev series of t in the basis D_k = 2 r^k T_k(t), for a ratio r
// from 1/2 to 1. The constants that make the argument take the factor 2r. Every D_k is monic in
// D_1, and a smaller r makes the leading coefficient larger.
//
// That matters if the degree is one below a power of two. The innermost quotient is then a cubic
// that has no level left for its coefficients, so its leading term c D_3 needs a product of its
// own. If c is not too small, that term can stand for D_3 in all other terms, and D_3 is never
// computed.

// ratioBits is the number of fractional bits of r.
const ratioBits = 6

// A scaledSeries is the choice of how to evaluate a Chebyshev node.
type scaledSeries struct {
	// ratio is r in units of 2^-ratioBits.
	ratio int64
	// shared is set if the leading term of the innermost quotient stands for D_3.
	shared bool
	// pair holds this node and the one that it shares a ciphertext with, in the order of their lanes.
	// It is nil for a series that is alone.
	pair []fhe.NodeID
	// multiplied is set for a pair that is not separated, see [lowerer.multiplyLanes].
	multiplied bool
}

// scaleSeries chooses how to evaluate a Chebyshev node, together with the node before it if they
// make a pair. A series for which no ratio is precise enough is left as it is.
func (l *lowerer) scaleSeries(id fhe.NodeID, before []fhe.NodeID) error {
	if _, chosen := l.scaled[id]; chosen {
		return nil
	}

	if other := before[len(before)-1]; l.passes.paired && l.pairs(other, id) {
		if ok, err := l.scaleTogether(other, id); ok || err != nil {
			return err
		}
	}

	_, err := l.scaleTogether(id)

	return err
}

// scaleTogether chooses the ratios of one series or of a pair, and reports whether there are any.
func (l *lowerer) scaleTogether(ids ...fhe.NodeID) (bool, error) {
	var all []*series
	degree := 0
	for _, id := range ids {
		s, err := l.series(id)
		if err != nil {
			return false, err
		}

		// The ranges of the basis hold only if the interval's scale and shift keep enough bits.
		accurate := s.unit && s.scale.log2() > -absorbedBits
		if !accurate || s.degree() < 3 || !l.takes(l.prog.Nodes[id].A) {
			return false, nil
		}

		all, degree = append(all, s), max(degree, s.degree())
	}

	shared := degree >= 7 && degree&(degree+1) == 0
	ratios := bestRatios(all, degree, shared)
	if ratios == nil && shared {
		shared, ratios = false, bestRatios(all, degree, false)
	}
	if ratios == nil {
		return false, nil
	}

	choice := scaledSeries{shared: shared}
	if len(ids) == 2 {
		choice.pair = ids
		choice.multiplied = l.multiplyLanes(ids[0], ids[1], firstLane) ||
			l.multiplyLanes(ids[1], ids[0], secondLane)
	}

	for i, id := range ids {
		twice := fraction{mantissa: ratios[i], frac: ratioBits - 1}
		product, frac, err := twice.times([]int64{all[i].scale.mantissa}, all[i].scale.frac)
		if err != nil {
			return false, err
		}

		argument := l.prog.Nodes[id].A
		l.give(argument, fraction{mantissa: product[0], frac: frac})
		l.argument[id] = all[i].scale

		if choice.pair != nil {
			for _, term := range l.elementwiseSum(argument) {
				l.lane[term] = firstLane + lane(i)
			}
		}

		choice.ratio = ratios[i]
		l.scaled[id] = choice
	}

	return true, nil
}

// bestRatios returns the ratio with the smallest error for each series, when it is evaluated as one
// of that degree. It returns nil unless all of them are [precise].
func bestRatios(all []*series, degree int, shared bool) []int64 {
	const lowest, count = 1 << (ratioBits - 1), 1 << (ratioBits - 1)

	var ratios []int64
	for _, s := range all {
		if shared && s.degree() < degree {
			return nil
		}

		errorAt := func(step int) *big.Float {
			return s.roundings(basisSizes(int64(lowest+step), degree), shared)
		}

		// The error is convex in the logarithm of the ratio.
		step := sort.Search(count, func(step int) bool {
			return errorAt(step).Cmp(errorAt(step+1)) < 0
		})

		if !precise(errorAt(step), s.usualRoundings()) {
			return nil
		}

		ratios = append(ratios, int64(lowest+step))
	}

	return ratios
}

// precise reports whether an estimated error is at most a quarter above the usual one.
func precise(estimate, usual *big.Float) bool {
	return estimate.Cmp(times(usual, number(5, 2))) <= 0
}

// usualRoundings is [series.roundings] for the basis T_k.
func (s *series) usualRoundings() *big.Float {
	return s.roundings(slices.Repeat([]*big.Float{number(1, 0)}, max(s.degree(), 2)+1), false)
}

// basisSizes returns 2 r^k, the largest value of D_k, for k up to the degree.
func basisSizes(ratio int64, degree int) []*big.Float {
	sizes := []*big.Float{number(2, 0)}
	for k := range degree {
		sizes = append(sizes, times(sizes[k], number(ratio, ratioBits)))
	}

	return sizes
}

// roundings estimates the proven error of an evaluation, in units of one rescale's error, if T_k is
// held multiplied by sizes[k]. It follows the noise bound, but only chooses a Plan: the bound that
// is stated comes from that Plan's steps.
func (s *series) roundings(sizes []*big.Float, shared bool) *big.Float {
	one, two, d := number(1, 0), number(2, 0), s.degree()
	size := func(k int) *big.Float { return new(big.Float).Abs(s.coefficient(k)) }

	// errs[k] is the error of T_k, which is 2 T_a T_b - T_(a-b).
	errs := []*big.Float{number(0, 0), over(one, sizes[1])}
	total := times(size(1), errs[1])
	for k := 2; k <= d; k++ {
		a := 1 << (ceilLog2(k) - 1)
		e := plus(times(two, plus(errs[a], errs[k-a])), errs[2*a-k])

		switch {
		case k == 3 && shared: // Its users divide it by the leading coefficient.
			leading := over(size(d), sizes[d])
			e = plus(e, over(plus(one, sizes[2]), times(leading, sizes[3])))
		case k == 3 || k == 2*a:
			e = plus(e, over(one, sizes[k]))
		}

		errs, total = append(errs, e), plus(total, times(size(k), e))
	}

	// The rounding of a quotient is multiplied by the giant steps that follow it.
	quotients, innermost := one, sizes[2]
	for m := 4; m < len(sizes); m *= 2 {
		quotients, innermost = times(quotients, plus(one, sizes[m])), times(innermost, sizes[m])
	}

	return plus(total, plus(quotients, innermost))
}

// coefficient returns that of T_k, which is 0 above the degree.
func (s *series) coefficient(k int) *big.Float {
	if k >= len(s.coeffs) {
		return number(0, 0)
	}

	return number(s.coeffs[k].Int64(), s.frac)
}

// numberBits is the precision of the numbers below. They are computed in software and rounded
// correctly, so they are the same on every machine.
const numberBits = 128

// number returns mantissa * 2^-frac.
func number(mantissa int64, frac int) *big.Float {
	x := new(big.Float).SetPrec(numberBits).SetInt64(mantissa)

	return x.SetMantExp(x, -frac)
}

func plus(x, y *big.Float) *big.Float  { return new(big.Float).Add(x, y) }
func minus(x, y *big.Float) *big.Float { return new(big.Float).Sub(x, y) }
func times(x, y *big.Float) *big.Float { return new(big.Float).Mul(x, y) }
func over(x, y *big.Float) *big.Float  { return new(big.Float).Quo(x, y) }
