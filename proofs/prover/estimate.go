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
// the kernel path of this process, on one core of an AMD Zen 4.
//
// The estimate differs between machines and releases, so it must not decide a Plan, a price or
// the effect of a log entry. ProofTime returns [ErrConfig] if the environment names an unknown
// kernel path, and identity.ErrBound if the System's products have too many factors.
func ProofTime(s *identity.System, openingSize int) (time.Duration, error) {
	path, err := kernel.Detect()
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	phases, err := countWork(s, openingSize)
	if err != nil {
		return 0, err
	}
	var total time.Duration
	for _, phase := range phases {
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
	// perSummand is a value of a summand of [terms], on one coset modulo one word.
	perSummand
	// perResidue is a value of a combination, on one coset modulo one word.
	perResidue
	// perProjected is a coefficient of a projected polynomial.
	perProjected
	// perScalar is a coefficient of H or L.
	perScalar
	// perEvaluated is a coefficient that is multiplied by a field element and summed.
	perEvaluated
	// perView is an element of a public vector of the sum-check.
	perView
	// perOpened is an element of the opened vector.
	perOpened
	unitCount
)

// boundExcess is the usual number of bits by which the bound of a combination exceeds the width
// that the prover derives from the norms of its factors.
const boundExcess = 12

// work counts the units of one phase.
type work [unitCount]int64

// rates are the nanoseconds that each unit takes.
type rates [unitCount]float64

// ratesOf returns the rates of a kernel path. TestFitRates measures them and prints these lines.
func ratesOf(path kernel.Path) rates {
	switch path {
	case kernel.IFMA:
		return rates{5.1, 0.903, 0.475, 24.2, 6.72, 936, 13.4, 458, 53400}
	case kernel.AVX2:
		return rates{7.57, 0.675, 0.416, 35, 1.11, 2017, 8.75, 0, 54800}
	default:
		return rates{14.3, 3.73, 0.642, 44.2, 21.4, 3642, 10.5, 520, 59000}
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
func countWork(s *identity.System, openingSize int) ([5]work, error) {
	t, err := newTerms(s)
	if err != nil {
		return [5]work{}, err
	}
	n, blocks := int64(s.Plan.Params.N()), int64(s.HBlocks)
	wires, quotients := s.Polys[s.Wires:s.Quotients], s.Polys[s.Quotients:]
	polys := int64(len(wires) + len(quotients))
	words := make([]int64, len(s.Groups))
	var wordsMost, residues, summands int64
	for i, g := range s.Groups {
		words[i] = usualWords(s, g)
		wordsMost = max(wordsMost, words[i])
		residues += words[i] * int64(g.Combinations()) * n
	}
	for _, sum := range t.sums {
		summands += int64(len(sum))
	}

	project := work{perBit: widths(quotients) * n, perProjected: polys * n}
	combine := work{perScalar: blocks * n, perEvaluated: residues * blocks}
	folded := polys
	if s.Options.Version >= identity.Summed {
		project[perBit], folded = 0, int64(len(wires))
		combine[perScalar] += n
		combine[perEvaluated] += int64(len(quotients)) * n
	}
	return [...]work{
		{perBit: widths(wires) * n},
		{
			perButterfly: butterflies(s, words), perSummand: summands * wordsMost * (blocks + 1) * n,
			perResidue: residues * (blocks + 1),
		},
		project,
		combine,
		{
			perEvaluated: (int64(len(s.Claims)) + 2*folded) * n, perView: int64(len(s.Views)+1) * n,
			perOpened: int64(openingSize),
		},
	}, nil
}

// usualWords estimates the number of words in which a group's combinations are computed.
func usualWords(s *identity.System, g identity.Group) int64 {
	return int64(wordCount(max(0, s.CombinationBound(g).BitLen()-boundExcess)))
}

// widths returns the sum of the widths of the polynomials' coefficients, signs included.
func widths(polys []identity.Poly) (sum int64) {
	for _, p := range polys {
		sum += int64(bits.Len64(uint64(p.Bound))) + 1
	}
	return sum
}

// butterflies counts those of the NTTs of all factors, given the number of words of each group. A
// factor is transformed on as many cosets as its longest product has factors.
func butterflies(s *identity.System, words []int64) (total int64) {
	transforms := make(map[factorKey]int64)
	for i, g := range s.Groups {
		for _, id := range g.Identities {
			for _, t := range s.Identities[id].Terms {
				if len(t.Factors) == 1 {
					continue
				}
				for _, f := range t.Factors {
					key := keyOf(g.Prime, f)
					transforms[key] = max(transforms[key], words[i]*int64(len(t.Factors)))
				}
			}
		}
	}
	for key, count := range transforms {
		degree := transformDegree(s.Plan, s.Polys[key.factor.Poly])
		total += count * int64(degree/2*bits.TrailingZeros(uint(degree)))
	}
	return total
}

// transformDegree returns the length of a polynomial's NTT. A constant whose slots repeat is a
// polynomial in a power of X, and has a shorter one.
func transformDegree(plan *fhe.Plan, p identity.Poly) int {
	if p.Kind != identity.KindConstant || plan.Constants[p.Index].Arrangement != fhe.ArrangeSlots {
		return plan.Params.N()
	}
	return min(plan.Params.N(), max(kernel.ShortMin, 2*plan.Constants[p.Index].Period))
}
