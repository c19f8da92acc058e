package identity

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// cacheBytes bounds the memory of the transformed factors that are kept.
const cacheBytes = 256 << 20

// waveBytes bounds the memory of the values that are computed side by side, with their factors.
const waveBytes = cacheBytes / 4

// evaluation computes identities modulo their primes, in transformed form.
type evaluation struct {
	system *System
	public *Publics
	wires  *Witness
	cores  *cores.Pool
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
	s *System, public *Publics, w *Witness, pool *cores.Pool,
	fast func(q uint64, logN int) (Arithmetic, bool),
) *evaluation {
	return &evaluation{
		system: s, public: public, wires: w, cores: pool, fast: fast,
		fields: make(map[int]*field), cache: make(map[evaluated][]uint64),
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

// define returns the coefficients of the first few of some values: as many as can be computed side
// by side, and at least one. All wires before the first must be there.
func (v *evaluation) define(values []int) ([][]int64, error) {
	wave, factors := v.wave(values)
	for _, at := range wave {
		if _, err := v.field(v.definition(at).Prime); err != nil {
			return nil, err
		}
	}
	if err := v.prepare(factors); err != nil {
		return nil, err
	}

	out := make([][]int64, len(wave))
	v.cores.Each(len(wave), func(i int) { out[i] = v.solve(wave[i]) })
	for i, at := range wave {
		if p := v.system.Polys[at]; !p.holds(out[i]) {
			return nil, fmt.Errorf("%w: a coefficient of %s exceeds its bound", ErrWitness, p)
		}
	}
	return out, nil
}

// definition returns the identity that defines a value. The value stands in it once, by itself.
func (v *evaluation) definition(at int) Identity {
	return v.system.Identities[v.system.defined[at]]
}

// wave returns the first values that do not depend on each other and fit the memory, and their
// factors, each once.
func (v *evaluation) wave(values []int) (wave []int, factors []evaluated) {
	seen := make(map[evaluated]bool)
	for count, at := range values {
		own := v.factors(at)
		inWave := func(e evaluated) bool { return slices.Contains(values[:count], e.poly) }
		full := (count+len(factors)+len(own))*8*v.system.Plan.Params.N() > waveBytes
		if count > 0 && (full || slices.ContainsFunc(own, inWave)) {
			return values[:count], factors
		}

		for _, e := range own {
			if !seen[e] {
				seen[e] = true
				factors = append(factors, e)
			}
		}
	}
	return values, factors
}

// factors lists the factors of a value's definition, apart from the value.
func (v *evaluation) factors(at int) []evaluated {
	id := v.definition(at)
	var out []evaluated
	for _, t := range id.Terms {
		if isAtom(t, at) {
			continue
		}
		for _, f := range t.Factors {
			out = append(out, evaluated{f.Poly, f.Galois, id.Prime})
		}
	}
	return out
}

// solve returns the lifted polynomial with which a value's definition holds. Its factors must have
// been prepared.
func (v *evaluation) solve(at int) []int64 {
	id := v.definition(at)
	f := v.fields[id.Prime]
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
	return out
}

// isAtom reports whether a term is one polynomial.
func isAtom(t Term, poly int) bool { return len(t.Factors) == 1 && t.Factors[0].Poly == poly }

// prepare transforms the factors that the cache lacks.
func (v *evaluation) prepare(factors []evaluated) error {
	if (len(v.cache)+len(factors))*8*v.system.Plan.Params.N() > cacheBytes {
		clear(v.cache)
	}
	factors = slices.DeleteFunc(factors, func(e evaluated) bool { return v.cache[e] != nil })

	results := make([][]uint64, len(factors))
	failures := make([]error, len(factors))
	v.cores.Each(len(factors), func(i int) { results[i], failures[i] = v.transformed(factors[i]) })
	for i, e := range factors {
		v.cache[e] = results[i]
	}
	return cmp.Or(failures...)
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
