package identity

import (
	"fmt"
	"math/big"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// combinationBits is what the random coefficients of one prime's combinations have
	// together: identities of which one is false pass with probability 2^-135.
	combinationBits = 135
	// identitiesMin is the number of identities of a prime from which on they are combined.
	identitiesMin = 7
	// boundBits is the width of the largest committed coefficient.
	boundBits = 60
)

// liftBound is the largest absolute value of [Lift].
func liftBound(q uint64) int64 { return int64((q + 1) / 2) }

// PolyBound returns the largest absolute value that a coefficient can have in an honest run.
func (s *System) PolyBound(poly int) *big.Int { return big.NewInt(s.Polys[poly].Bound) }

// ProvenSup returns the bound on a polynomial's coefficients that an accepted proof establishes.
// For a public polynomial it is the honest bound, which any verifier can check; for a wire it is
// the bound from the projections ([ProvenBound]).
func (s *System) ProvenSup(poly int) *big.Int {
	b := s.PolyBound(poly)
	if s.Polys[poly].Kind.Public() {
		return b
	}
	return ProvenBound(s.Plan.Params.N(), b)
}

// bound is the one or the other.
func (s *System) bound(poly int, proven bool) *big.Int {
	if proven {
		return s.ProvenSup(poly)
	}
	return s.PolyBound(poly)
}

// productBound bounds the coefficients of a product modulo X^N+1 by those of the factors:
// N^(k-1) times the product of k bounds.
func productBound(logN int, bounds ...*big.Int) *big.Int {
	out := big.NewInt(1)
	for i, b := range bounds {
		out.Mul(out, b)
		if i > 0 {
			out.Lsh(out, uint(logN))
		}
	}
	return out
}

// termBound bounds the coefficients of a term.
func (s *System) termBound(prime int, t Term, proven bool) *big.Int {
	bounds := make([]*big.Int, len(t.Factors))
	for i, f := range t.Factors {
		if bounds[i] = s.bound(f.Poly, proven); f.Scale != 1 {
			bounds[i] = big.NewInt(liftBound(s.Prime(prime)))
		}
	}
	out := new(big.Int).Abs(big.NewInt(t.Coef))
	return out.Mul(out, productBound(s.Plan.Params.LogN(), bounds...))
}

// identityBound bounds the coefficients of an identity's left side.
func (s *System) identityBound(id Identity, proven bool) *big.Int {
	sum := new(big.Int)
	for _, t := range id.Terms {
		sum.Add(sum, s.termBound(id.Prime, t, proven))
	}
	return sum
}

// combinationBound bounds the coefficients of each of a group's combinations before the
// quotient is taken off.
func (s *System) combinationBound(g Group, proven bool) *big.Int {
	sum := new(big.Int)
	for _, id := range g.Identities {
		sum.Add(sum, s.identityBound(s.Identities[id], proven))
	}
	if g.Rounds > 0 {
		sum.Lsh(sum, uint(g.Bits))
	}
	return sum
}

// CombinationBound bounds the coefficients of a group's combinations in honest runs.
func (s *System) CombinationBound(g Group) *big.Int { return s.combinationBound(g, false) }

// Check returns [ErrBound] if an identity could wrap around modulo the field: for every [Equation],
// the proven bounds of its terms and its quotient must together stay under r/2. A verifier calls
// it, too: it uses no input from the prover.
func (s *System) Check() error {
	for i, p := range s.Polys {
		if p.Bound < 1 || bits.Len64(uint64(p.Bound)) > boundBits {
			return fmt.Errorf("%w: polynomial %d, %s: bound above %d bits", ErrBound, i, p,
				boundBits)
		}
	}
	proven, half := s.groupBounds(true), halfField()
	for _, e := range s.Equations() {
		group := e.Rows[0].Group
		if !s.primesDiffer(e.Rows) {
			return fmt.Errorf("%w: group %d shares a quotient with another combination of the same prime",
				ErrBound, group)
		}
		quotient := make([]int64, len(e.Quotient))
		for part, poly := range e.Quotient {
			quotient[part] = s.Polys[poly].Bound
		}
		if b := s.equationBound(e.Rows, proven, quotient); b.Cmp(half) >= 0 {
			return fmt.Errorf("%w: group %d, modulo %d: %d bits of %d", ErrBound, group,
				s.Modulus(e.Rows), b.BitLen(), half.BitLen())
		}
	}
	return nil
}

// parts returns the honest bounds of the parts in base 2^48 of an integer of absolute value
// at most b.
func parts(b *big.Int) []int64 {
	if b.BitLen() < boundBits {
		return []int64{max(1, b.Int64())}
	}
	count := (b.BitLen() + PartBits - 1) / PartBits
	// What would be a part of few bits joins the part below it.
	if b.BitLen()-(count-1)*PartBits < boundBits-PartBits {
		count--
	}
	out := make([]int64, count)
	for i := range out {
		out[i] = 1 << (PartBits - 1)
	}
	top := new(big.Int).Rsh(b, uint((count-1)*PartBits))
	// One for what the shift cut off, one for what the balanced parts below carry up.
	out[count-1] = top.Int64() + 2
	return out
}

// Split writes the integers that have the given residues as the balanced parts of some polynomials,
// the lowest first. It reports whether all parts are within their bounds.
func (s *System) Split(out [][]int64, polys []int, radix *rns.Radix, limbs [][]uint64) bool {
	if !radix.Parts(out, limbs, PartBits) {
		return false
	}

	for k, poly := range polys {
		if !s.Polys[poly].holds(out[k]) {
			return false
		}
	}
	return true
}

// holds reports whether some coefficients are within the polynomial's bound.
func (p Poly) holds(coeffs []int64) bool {
	beyond := func(c int64) bool { return uint64(c+p.Bound) > uint64(2*p.Bound) }
	return !slices.ContainsFunc(coeffs, beyond)
}

// SplitParts is the reference for [System.Split]. It cuts an integer into count balanced parts in
// base 2^48: all but the last in [-2^47, 2^47). It returns [ErrWitness] if the last part does not
// fit 60 bits.
func SplitParts(x *big.Int, count int) ([]int64, error) {
	out := make([]int64, count)
	rest := new(big.Int).Set(x)
	low, base := new(big.Int), new(big.Int).Lsh(big.NewInt(1), PartBits)
	half := int64(1) << (PartBits - 1)
	for i := range count - 1 {
		low.Mod(rest, base)
		d := low.Int64()
		if d >= half {
			d -= 1 << PartBits
		}
		out[i] = d
		rest.Sub(rest, big.NewInt(d)).Rsh(rest, PartBits)
	}
	if rest.BitLen() > boundBits {
		return nil, fmt.Errorf("%w: an integer of %d bits in %d parts", ErrWitness, x.BitLen(),
			count)
	}
	out[count-1] = rest.Int64()
	return out, nil
}
