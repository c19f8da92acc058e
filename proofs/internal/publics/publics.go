package publics

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// Task is a System with the public polynomials of one run.
type Task struct {
	System *identity.System
	Public *identity.Publics
}

// Workers run a loop in parallel.
type Workers interface {
	// Cores bounds the seats.
	Cores() int
	// EachSeat calls do with 0 to n-1. Concurrent calls have different seats.
	EachSeat(n int, do func(seat, i int))
}

// AllCores are [Workers] that start a goroutine for each core.
type AllCores struct{ count int }

// NewAllCores returns as many workers as protocol.Workers.
func NewAllCores() AllCores { return AllCores{protocol.Workers()} }

// Cores implements [Workers].
func (a AllCores) Cores() int { return a.count }

// EachSeat implements [Workers].
func (a AllCores) EachSeat(n int, do func(seat, i int)) { protocol.Parallel(n, a.count, do) }

// valued is a public factor in an identity modulo a prime.
type valued struct {
	prime  int
	factor identity.Factor
}

// valuedOf leaves the prime out where the value does not depend on it.
func valuedOf(prime int, f identity.Factor) valued {
	if f.Scale == 1 {
		prime = 0
	}
	return valued{prime, f}
}

// evaluation is a public polynomial that is evaluated at gamma: a factor, or the sum of those
// terms of an identity that are nothing else.
type evaluation struct {
	of       valued
	identity int // of a sum, else -1
	// gap is more than 1 if the polynomial is one in X^gap.
	gap   int
	value fr.Element
	err   error
}

// view is the automorphism under which the polynomial is evaluated. Sums and scaled factors
// are turned before.
func (e *evaluation) view() uint64 {
	if e.identity >= 0 || e.of.factor.Scale != 1 {
		return 1
	}
	return e.of.factor.Galois
}

// order sorts by what polynomials are multiplied with.
func (e *evaluation) order(other *evaluation) int {
	return cmp.Or(cmp.Compare(e.gap, other.gap), cmp.Compare(e.view(), other.view()))
}

// findGap sets the gap. Only constants have one: everything else is as good as random.
func (c Task) findGap(e *evaluation) {
	s, f := c.System, e.of.factor
	if e.gap = 1; e.identity >= 0 || f.Scale != 1 || s.Polys[f.Poly].Kind != identity.KindConstant {
		return
	}
	if coeffs, prime, err := c.Public.Residues(s, f.Poly); err == nil { // else evaluate tells
		e.gap = protocol.Residues{Coeffs: coeffs, Prime: prime}.Gap()
	}
}

// Evaluate evaluates everything public at gamma, whose powers are given, one view after the other.
// It returns identity.ErrPublic if a polynomial is missing, and the context's error.
func Evaluate(
	ctx context.Context, c Task, powers []fr.Element, workers Workers,
) (protocol.Values, error) {
	list := c.evaluations()
	workers.EachSeat(len(list), func(_, i int) { c.findGap(list[i]) })
	slices.SortStableFunc(list, (*evaluation).order)
	whole := protocol.NewPoint(powers)
	scratch := make([][]uint64, workers.Cores())
	for from := 0; from < len(list); {
		to := from + 1
		for to < len(list) && list[to].order(list[from]) == 0 {
			to++
		}
		point := whole
		if list[from].gap > 1 {
			point = whole.Every(list[from].gap)
		}
		view := point.View(list[from].view())
		workers.EachSeat(to-from, func(seat, i int) {
			e := list[from+i]
			if e.err = ctx.Err(); e.err == nil {
				c.evaluate(view, e, &scratch[seat])
			}
		})
		from = to
	}
	factors := make(map[valued]fr.Element, len(list))
	sums := make(map[int]fr.Element)
	for _, e := range list {
		switch {
		case e.err != nil:
			return protocol.Values{}, e.err
		case e.identity >= 0:
			sums[e.identity] = e.value
		default:
			factors[e.of] = e.value
		}
	}
	return protocol.Values{
		Factor: func(prime int, f identity.Factor) fr.Element { return factors[valuedOf(prime, f)] },
		Sum:    func(identity int) (fr.Element, bool) { sum, ok := sums[identity]; return sum, ok },
	}, nil
}

// evaluations lists what a claim is made of, in the order of the System.
func (c Task) evaluations() []*evaluation {
	s := c.System
	seen := make(map[valued]bool)
	var list []*evaluation
	for i, id := range s.Identities {
		summed := s.Summed(id)
		if summed != nil {
			list = append(list, &evaluation{identity: i})
		}
		for at, t := range id.Terms {
			if len(summed) > 0 && summed[0] == at {
				summed = summed[1:]
				continue
			}
			for _, f := range t.Factors {
				v := valuedOf(id.Prime, f)
				if !s.Polys[f.Poly].Committed && !seen[v] {
					seen[v] = true
					list = append(list, &evaluation{of: v, identity: -1})
				}
			}
		}
	}
	return list
}

// evaluate evaluates one. Scratch is for polynomials that are made for it alone, and is made
// when one is.
func (c Task) evaluate(view *protocol.View, e *evaluation, scratch *[]uint64) {
	if *scratch == nil && (e.identity >= 0 || e.of.factor.Scale != 1) {
		*scratch = make([]uint64, c.System.Plan.Params.N())
	}
	var p protocol.Residues
	if p, e.err = c.residues(e, *scratch); e.err != nil {
		return
	}
	if e.gap > 1 {
		p = p.Every(e.gap)
	}
	e.value = view.Eval(p)
	if e.identity >= 0 {
		id := c.System.Identities[e.identity]
		var coef fr.Element
		coef.SetInt64(id.Terms[c.System.Summed(id)[0]].Coef)
		e.value.Mul(&e.value, &coef)
	}
}

// residues returns the polynomial that is evaluated. It may be in scratch.
func (c Task) residues(e *evaluation, scratch []uint64) (protocol.Residues, error) {
	s, public := c.System, c.Public
	if e.identity >= 0 {
		err := public.Sum(s, s.Identities[e.identity], scratch)
		return protocol.Residues{Coeffs: scratch, Prime: identity.SumPrime}, err
	}
	f := e.of.factor
	coeffs, prime, err := public.Residues(s, f.Poly)
	if err != nil || f.Scale == 1 {
		return protocol.Residues{Coeffs: coeffs, Prime: prime}, err
	}
	m, err := rns.NewModulus(s.Prime(e.of.prime))
	if err != nil {
		return protocol.Residues{}, fmt.Errorf("prime: %w", err)
	}
	identity.ScaleResidues(scratch, coeffs, prime, f.Galois, f.Scale, m)
	return protocol.Residues{Coeffs: scratch, Prime: m.Value()}, nil
}
