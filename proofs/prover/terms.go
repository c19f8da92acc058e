package prover

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/proofs/identity"
)

// factorsMax is the number of factors that a term may have.
const factorsMax = 8

// factorKey names a factor; the prime counts only if it is scaled.
type factorKey struct {
	factor identity.Factor
	prime  int
}

func keyOf(prime int, f identity.Factor) factorKey {
	if f.Scale == 1 {
		prime = 0
	}
	return factorKey{f, prime}
}

// product names the factors of a term by their numbers in [terms], counted from 1; 0 is
// none.
type product [factorsMax]int32

// size is the number of factors.
func (p *product) size() int {
	for i, f := range p {
		if f == 0 {
			return i
		}
	}
	return len(p)
}

// without leaves a factor out.
func (p *product) without(at int) (out product) {
	copy(out[:], p[:at])
	copy(out[at:], p[at+1:])
	return out
}

// monomial is a product with a coefficient.
type monomial struct {
	coef    int64
	product product
}

// summand is a product of two polynomials, or one alone, with a coefficient. The polynomials are
// factors of the [terms], counted from 1, or sums, counted from -1 down; 0 is none.
type summand struct {
	coef int64
	a, b int32
}

// terms are the identities of a System as sums of products of which what they have in common is
// there once: an output of a matrix has the same rotated inputs as the others, each multiplied by
// a constant of its own.
type terms struct {
	system  *identity.System
	factors []factorKey
	// sums are in the order in which they can be computed; the summands in that of their
	// coefficients. degrees has the largest number of factors in a product of each.
	sums    [][]summand
	degrees []int
	// identities are the parts that each identity is the sum of.
	identities [][]part
}

// part is the summands of an identity whose longest products have the same number of factors. Each
// part is evaluated only on as many cosets as it needs.
type part struct {
	sum     int32
	factors int
}

func newTerms(s *identity.System) (*terms, error) {
	out := &terms{system: s}
	numbers, known := make(map[factorKey]int32), make(map[string]int32)
	for _, id := range s.Identities {
		list := make([]monomial, len(id.Terms))
		for i, t := range id.Terms {
			if len(t.Factors) > factorsMax || len(t.Factors) > s.HBlocks+1 {
				return nil, fmt.Errorf("%w: a product of %d polynomials", identity.ErrBound,
					len(t.Factors))
			}
			list[i].coef = t.Coef
			for k, f := range t.Factors {
				key := keyOf(id.Prime, f)
				if numbers[key] == 0 {
					out.factors = append(out.factors, key)
					numbers[key] = int32(len(out.factors))
				}
				list[i].product[k] = numbers[key]
			}
		}
		out.identities = append(out.identities, out.parts(out.summands(list, known)))
	}
	return out, nil
}

// sum returns the number of a sum, which is written down if it is not known.
func (t *terms) sum(list []monomial, known map[string]int32) int32 {
	name := make([]byte, 0, len(list)*(8+4*factorsMax))
	for i := range list {
		name = binary.LittleEndian.AppendUint64(name, uint64(list[i].coef))
		for _, f := range list[i].product {
			name = binary.LittleEndian.AppendUint32(name, uint32(f))
		}
	}
	if at, ok := known[string(name)]; ok {
		return at
	}
	at := t.add(t.summands(list, known))
	known[string(name)] = at
	return at
}

// add appends a sum and returns its number.
func (t *terms) add(sum []summand) int32 {
	degree := 0
	for _, s := range sum {
		degree = max(degree, t.degree(s))
	}
	t.sums, t.degrees = append(t.sums, sum), append(t.degrees, degree)
	return -int32(len(t.sums))
}

// degree returns the largest number of factors in a product of a summand, multiplied out.
func (t *terms) degree(s summand) int {
	degree := 0
	for _, number := range [2]int32{s.a, s.b} {
		if number > 0 {
			degree++
		} else if number < 0 {
			degree += t.degrees[-number-1]
		}
	}
	return degree
}

// parts splits the summands of an identity by their degree.
func (t *terms) parts(sum []summand) []part {
	var byDegree [factorsMax + 1][]summand
	for _, s := range sum {
		byDegree[t.degree(s)] = append(byDegree[t.degree(s)], s)
	}
	var out []part
	for degree, list := range byDegree {
		if list != nil {
			out = append(out, part{t.add(list), degree})
		}
	}
	return out
}

// summands factors out what the monomials of a sum have in common.
func (t *terms) summands(list []monomial, known map[string]int32) []summand {
	var out []summand
	var common []int32
	rests := make(map[int32][]monomial)
	for _, mono := range list {
		p := &mono.product
		at := t.common(p)
		if at < 0 {
			out = append(out, summand{mono.coef, p[0], p[1]})
			continue
		}
		f := p[at]
		if rests[f] == nil {
			common = append(common, f)
		}
		rests[f] = append(rests[f], monomial{mono.coef, p.without(at)})
	}
	for _, f := range common {
		rest := rests[f]
		if len(rest) == 1 && rest[0].product.size() == 1 {
			out = append(out, summand{rest[0].coef, f, rest[0].product[0]})
			continue
		}
		coef := rest[0].coef
		if slices.ContainsFunc(rest, func(m monomial) bool { return m.coef != coef }) {
			coef = 1
		} else {
			for i := range rest {
				rest[i].coef = 1
			}
		}
		out = append(out, summand{coef, f, t.sum(rest, known)})
	}
	slices.SortStableFunc(out, func(a, b summand) int { return cmp.Compare(a.coef, b.coef) })
	return out
}

// common returns which factor of a product others are looked for with, or -1: a constant, because
// it multiplies what a rotation or a product has come to, else the first if more than two would
// remain.
func (t *terms) common(p *product) int {
	size := p.size()
	if size == 1 {
		return -1
	}
	for i, f := range p[:size] {
		if t.system.Polys[t.factors[f-1].factor.Poly].Kind == identity.KindConstant {
			return i
		}
	}
	if size == 2 {
		return -1
	}
	return 0
}

// place returns the index of a polynomial in a list of all factors, followed by all sums.
func (t *terms) place(number int32) int {
	if number > 0 {
		return int(number - 1)
	}
	return len(t.factors) - int(number+1)
}

// count adds one use of a factor or a sum to uses. The first use of a sum also counts its operands.
func (t *terms) count(uses []int32, number int32) {
	at := t.place(number)
	if uses[at]++; number > 0 || uses[at] > 1 {
		return
	}
	for _, s := range t.sums[-number-1] {
		if t.count(uses, s.a); s.b != 0 {
			t.count(uses, s.b)
		}
	}
}
