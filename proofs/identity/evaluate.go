package identity

import (
	"fmt"
	"math/bits"
	"runtime"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// cacheBytes bounds the memory of the transformed factors that are kept.
const cacheBytes = 256 << 20

// evaluation computes identities modulo their primes, in transformed form.
type evaluation struct {
	system *System
	public *Publics
	wires  *Witness
	fast   func(q uint64, logN int) (Arithmetic, bool)
	fields map[int]*field
	cache  map[evaluated][]uint64
}

// field is a prime with its arithmetic on numbers and on vectors.
type field struct {
	ring    ring
	vectors Arithmetic
}

// evaluated names a factor modulo a prime. Its scale is 1: scales are multiplied into coefficients.
type evaluated struct {
	poly   int
	galois uint64
	prime  int
}

func newEvaluation(
	s *System, public *Publics, w *Witness, fast func(q uint64, logN int) (Arithmetic, bool),
) *evaluation {
	return &evaluation{
		system: s, public: public, wires: w, fast: fast, fields: make(map[int]*field),
		cache: make(map[evaluated][]uint64),
	}
}

// field returns the arithmetic modulo a prime.
func (v *evaluation) field(prime int) (*field, error) {
	if f, ok := v.fields[prime]; ok {
		return f, nil
	}
	m, err := rns.NewModulus(v.system.Prime(prime))
	if err != nil {
		return nil, fmt.Errorf("prime %d: %w", prime, err)
	}
	logN := v.system.Plan.Params.LogN()
	f, ok := &field{ring: ring{m, logN}}, false
	if v.fast != nil {
		f.vectors, ok = v.fast(m.Value(), logN)
	}
	if !ok {
		if f.vectors, err = newReference(m, logN); err != nil {
			return nil, fmt.Errorf("prime %d: %w", prime, err)
		}
	}
	v.fields[prime] = f
	return f, nil
}

// define returns the lifted polynomial with which the identity holds. It stands in the
// identity once, by itself.
func (v *evaluation) define(id Identity, at int) ([]int64, error) {
	f, err := v.field(id.Prime)
	if err != nil {
		return nil, err
	}
	if err := v.prepare(id, at); err != nil {
		return nil, err
	}
	r, n := f.ring, v.system.Plan.Params.N()
	sum, term := make([]uint64, n), make([]uint64, n)
	var own uint64
	for _, t := range id.Terms {
		coef := r.residue(t.Coef)
		if isAtom(t, at) {
			own = coef
			continue
		}
		var product []uint64
		for _, factor := range t.Factors {
			coef = r.Mul(coef, factor.Scale)
			values := v.cache[evaluated{factor.Poly, factor.Galois, id.Prime}]
			if product != nil {
				f.vectors.Mul(term, product, values)
				values = term
			}
			product = values
		}
		f.vectors.Scale(term, product, coef)
		f.vectors.Add(sum, sum, term)
	}
	f.vectors.Scale(sum, sum, r.Neg(r.inverse(own))) // to the other side of the identity
	f.vectors.Inverse(sum, sum)
	out := make([]int64, n)
	for i, x := range sum {
		out[i] = Lift(x, r.Value())
	}
	return out, nil
}

// isAtom reports whether a term is one polynomial.
func isAtom(t Term, poly int) bool { return len(t.Factors) == 1 && t.Factors[0].Poly == poly }

// prepare transforms the factors of an identity but the polynomial at, on all processors.
func (v *evaluation) prepare(id Identity, at int) error {
	need := make(map[evaluated]bool)
	var order []evaluated
	for _, t := range id.Terms {
		for _, f := range t.Factors {
			if e := (evaluated{f.Poly, f.Galois, id.Prime}); !need[e] && !isAtom(t, at) {
				need[e] = true
				order = append(order, e)
			}
		}
	}
	if (len(v.cache)+len(order))*8*v.system.Plan.Params.N() > cacheBytes {
		clear(v.cache)
	}
	order = slices.DeleteFunc(order, func(e evaluated) bool { return v.cache[e] != nil })
	results := make([][]uint64, len(order))
	failures := make([]error, len(order))
	var group sync.WaitGroup
	workers := min(runtime.GOMAXPROCS(0), len(order))
	for w := range workers {
		group.Go(func() {
			for i := w; i < len(order); i += workers {
				results[i], failures[i] = v.transformed(order[i])
			}
		})
	}
	group.Wait()
	for i, e := range order {
		if failures[i] != nil {
			return failures[i]
		}
		v.cache[e] = results[i]
	}
	return nil
}

// transformed returns a factor in transformed form.
func (v *evaluation) transformed(e evaluated) ([]uint64, error) {
	f, out := v.fields[e.prime], make([]uint64, v.system.Plan.Params.N())
	if v.system.Polys[e.poly].Kind.Public() {
		in, prime, err := v.public.Residues(v.system, e.poly)
		if err != nil {
			return nil, err
		}
		if prime == f.ring.Value() && e.galois == 1 {
			f.vectors.Forward(out, in)
			return out, nil
		}
		ScaleResidues(out, in, prime, e.galois, 1, f.ring.Modulus)
	} else {
		in, err := v.wires.Read(e.poly)
		if err != nil {
			return nil, err
		}
		rotatedResidues(out, in, e.galois, f.ring.Modulus)
	}
	f.vectors.Forward(out, out)
	return out, nil
}

// rotatedResidues writes the residues of a polynomial's image under X -> X^galois. Signs are
// random, so it does not branch on them.
func rotatedResidues(out []uint64, in []int64, galois uint64, m rns.Modulus) {
	n, q, one := uint64(len(in)), m.Value(), m.Shoup(1)
	beyond := bits.LeadingZeros64(n) // shifts N to the sign
	at := uint64(0)
	for _, c := range in {
		negative := (c ^ int64(at<<beyond)) >> 63
		r := int64(m.MulShoup(uint64(max(c, -c)), 1, one))
		r = (r ^ negative) - negative
		out[at&(n-1)] = uint64(r) + q&uint64(r>>63)
		at += galois
	}
}
