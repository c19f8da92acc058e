package identity

import (
	"math/big"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// Row names one of the combinations of a group.
type Row struct{ Group, Round int }

// Equation is the claim that remains to be proved about some combinations, over the integers and
// modulo X^N+1. With Q the product of their primes, which all differ: the sum of each combination
// times Q over its prime is Q times the quotient. Modulo one of the primes that leaves one
// combination, so each is a multiple of its own prime. In version 1 every equation has one
// combination.
type Equation struct {
	Rows []Row
	// Quotient are the parts in base 2^48 of the quotient: indices of Polys.
	Quotient []int
}

// Equations returns the equations in the order of their first combinations. Combinations are in
// one equation if their groups name the same quotient for them.
func (s *System) Equations() []Equation {
	var out []Equation
	places := make(map[int]int)
	for group, g := range s.Groups {
		for round, quotient := range g.Quotients {
			at, known := places[quotient[0]]
			if !known {
				at, places[quotient[0]] = len(out), len(out)
				out = append(out, Equation{Quotient: quotient})
			}
			out[at].Rows = append(out[at].Rows, Row{group, round})
		}
	}
	return out
}

// Modulus returns the product of the primes of some combinations.
func (s *System) Modulus(rows []Row) *big.Int {
	out := big.NewInt(1)
	for _, r := range rows {
		out.Mul(out, new(big.Int).SetUint64(s.Prime(s.Groups[r.Group].Prime)))
	}
	return out
}

// Cofactor returns the multiplier of combination i in an equation: the product of the other
// combinations' primes.
func (s *System) Cofactor(rows []Row, i int) *big.Int {
	return s.Modulus(slices.Delete(slices.Clone(rows), i, i+1))
}

// primesDiffer reports whether no two combinations have one prime. If two had, an error in one of
// them could make up for an error in the other.
func (s *System) primesDiffer(rows []Row) bool {
	seen := make(map[uint64]bool, len(rows))
	for _, r := range rows {
		seen[s.Prime(s.Groups[r.Group].Prime)] = true
	}
	return len(seen) == len(rows)
}

// groupBounds returns what bounds the combinations of each group.
func (s *System) groupBounds(proven bool) []*big.Int {
	out := make([]*big.Int, len(s.Groups))
	for i, g := range s.Groups {
		out[i] = s.combinationBound(g, proven)
	}
	return out
}

// equationBound is what both sides of an equation are proven to stay below together. groups has
// the proven bounds of all groups, quotient the honest ones of the quotient's parts.
func (s *System) equationBound(rows []Row, groups []*big.Int, quotient []int64) *big.Int {
	out := new(big.Int)
	for part, honest := range quotient {
		b := ProvenBound(s.Plan.Params.N(), big.NewInt(honest))
		out.Add(out, b.Lsh(b, uint(part*PartBits)))
	}
	out.Mul(out, s.Modulus(rows))
	for i, r := range rows {
		b := s.Cofactor(rows, i)
		out.Add(out, b.Mul(b, groups[r.Group]))
	}
	return out
}

// halfField is what no integer of an equation may reach: r/2.
func halfField() *big.Int { return new(big.Int).Rsh(fr.Modulus(), 1) }

// draft is an equation that may get more combinations, with the honest bound of its quotient.
type draft struct {
	rows  []Row
	bound *big.Int
}

// with returns one draft of two: its quotient is the sum of theirs.
func (d draft) with(other draft) draft {
	return draft{slices.Concat(d.rows, other.rows), new(big.Int).Add(d.bound, other.bound)}
}

// addQuotients gives every combination its quotient. From version 2 on, combinations share one
// where the field has room.
func (s *System) addQuotients() {
	var drafts []draft
	for group, bound := range s.groupBounds(false) {
		g := &s.Groups[group]
		bound.Div(bound, new(big.Int).SetUint64(s.Prime(g.Prime)))
		bound.Add(bound, big.NewInt(1))
		g.Quotients = make([][]int, g.Combinations())
		for round := range g.Quotients {
			drafts = append(drafts, draft{[]Row{{group, round}}, bound})
		}
	}
	if s.Options.Version >= Batched {
		drafts = s.share(drafts)
	}
	for _, d := range drafts {
		var quotient []int
		for part, b := range parts(d.bound) {
			quotient = append(quotient, len(s.Polys))
			s.Polys = append(s.Polys, Poly{
				Kind: KindQuotient, Step: d.rows[0].Group, Index: d.rows[0].Round, Limb: part, Bound: b,
				Committed: true,
			})
		}
		for _, r := range d.rows {
			s.Groups[r.Group].Quotients[r.Round] = quotient
		}
	}
}

// share goes through the combinations in order. Each joins the earlier equation where it saves
// most parts, the first of equal ones, or begins one of its own.
func (s *System) share(single []draft) (out []draft) {
	proven, half := s.groupBounds(true), halfField()
	for _, next := range single {
		best, most := -1, 0
		for i, d := range out {
			both := d.with(next)
			quotient := parts(both.bound)
			saved := len(parts(d.bound)) + len(parts(next.bound)) - len(quotient)
			if saved > most && s.primesDiffer(both.rows) &&
				s.equationBound(both.rows, proven, quotient).Cmp(half) < 0 {
				best, most = i, saved
			}
		}
		if best < 0 {
			out = append(out, next)
		} else {
			out[best] = out[best].with(next)
		}
	}
	return out
}
