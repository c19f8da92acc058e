package prover

import (
	"fmt"
	"math/bits"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// ProofTime estimates the CPU time of one proof of a System, under a setup whose openings have
// that many elements. It multiplies counts of each phase's work by rates that were measured for
// the kernel path of this process, on the machine that docs/benchmarks describes.
//
// The estimate differs between machines and releases, so it must not decide a Plan, a price or
// the effect of a log entry. ProofTime returns [ErrConfig] if the environment names an unknown
// kernel path.
func ProofTime(s *identity.System, openingSize int) (time.Duration, error) {
	path, err := kernel.Detect()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	var total time.Duration
	for _, phase := range countWork(s, openingSize) {
		total += phase.duration(ratesOf(path))
	}
	return total, nil
}

// The units of a prover's work.
const (
	// perBit is a committed bit of a wire or a quotient.
	perBit = iota
	// perButterfly is a butterfly in the NTT of a factor, on one coset modulo one word.
	perButterfly
	// perValue is a value of a factor, on one coset modulo one word.
	perValue
	// perResidue is a coefficient of a combination modulo one word.
	perResidue
	// perProjected is a coefficient of a projected polynomial.
	perProjected
	// perScalar is a coefficient of H.
	perScalar
	// perEvaluated is a coefficient that is multiplied by a field element and summed.
	perEvaluated
	// perView is an element of a public vector of the sum-check.
	perView
	// perOpened is an element of the opened vector.
	perOpened
	unitCount
)

// work counts the units of one phase.
type work [unitCount]int64

// rates are the nanoseconds that each unit takes.
type rates [unitCount]float64

// ratesOf returns the rates of a kernel path. TestFitRates measures them and prints these lines.
func ratesOf(path kernel.Path) rates {
	switch path {
	case kernel.IFMA:
		return rates{9, 0, 3.3, 20.3, 0, 1900, 8.73, 225, 45000}
	case kernel.AVX2:
		return rates{18, 0, 6.56, 20.3, 0, 3838, 8.73, 225, 69111}
	default:
		return rates{18, 0, 20, 20.3, 0, 3838, 8.73, 225, 69111}
	}
}

func (w work) duration(r rates) time.Duration {
	ns := 0.0
	for unit, count := range w {
		ns += float64(count) * r[unit]
	}
	return time.Duration(ns)
}

// countWork returns the work of the phases of a proof, in the order of their durations in [Stats].
func countWork(s *identity.System, openingSize int) [5]work {
	n, blocks := int64(s.Plan.Params.N()), int64(s.HBlocks)
	polys := int64(len(s.Polys) - s.Wires)
	var words, combinations int64
	for _, g := range s.Groups {
		words = max(words, int64(wordCount(s.CombinationBound(g).BitLen()+sumSlack)))
		combinations += int64(g.Combinations())
	}
	factors, butterflies := countFactors(s)
	passes := words * (blocks + 1)
	return [...]work{
		{perBit: n * widths(s.Polys[s.Wires:s.Quotients])},
		{
			perButterfly: passes * butterflies, perValue: passes * factors * n,
			perResidue: passes * combinations * n,
		},
		{perBit: n * widths(s.Polys[s.Quotients:]), perProjected: polys * n},
		{perScalar: blocks * n, perEvaluated: words * combinations * blocks * n},
		{
			perEvaluated: (factors + 2*polys) * n, perView: int64(len(s.Views)+1) * n,
			perOpened: int64(openingSize),
		},
	}
}

// widths returns the sum of the widths of the polynomials' coefficients, signs included.
func widths(polys []identity.Poly) (sum int64) {
	for _, p := range polys {
		sum += int64(bits.Len64(uint64(p.Bound))) + 1
	}
	return sum
}

// countFactors returns the number of distinct factors, and the butterflies of one NTT of each.
func countFactors(s *identity.System) (factors, butterflies int64) {
	seen := make(map[factorKey]bool)
	for _, id := range s.Identities {
		for _, t := range id.Terms {
			for _, f := range t.Factors {
				key := keyOf(id.Prime, f)
				if seen[key] {
					continue
				}
				seen[key] = true
				degree := s.Plan.Params.N()
				if p := s.Polys[f.Poly]; p.Kind == identity.KindConstant {
					// Slots that repeat make a polynomial in a power of X, whose NTT is shorter.
					if c := s.Plan.Constants[p.Index]; c.Arrangement == fhe.ArrangeSlots && c.Period > 0 {
						degree = min(degree, 2*c.Period)
					}
				}
				butterflies += int64(degree / 2 * bits.TrailingZeros(uint(degree)))
			}
		}
	}
	return int64(len(seen)), butterflies
}
