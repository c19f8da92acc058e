//go:build linux

package driver

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// wordBytes is the memory of one residue.
const wordBytes = 8

// tables are the constants of a parameter set on a device: the primes and their roots. Primes are
// numbered as in [fhe.Params.ModuliQP].
type tables struct {
	params     *fhe.Params
	arithmetic kernels.Arithmetic
	moduli     []rns.Modulus
	// shrink[i] is the inverse of 2^logDegree modulo prime i.
	shrink []uint64
	primes region
	roots  []region
}

// newConstants returns the tables without what is on the device.
func newConstants(p *fhe.Params, a kernels.Arithmetic) (*tables, error) {
	t := &tables{params: p, arithmetic: a}
	for _, q := range p.ModuliQP() {
		m, err := rns.NewModulus(q)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", fhe.ErrUnsupported, err)
		}
		inverse, err := m.Inv(1 << t.logDegree())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", fhe.ErrUnsupported, err)
		}
		t.moduli, t.shrink = append(t.moduli, m), append(t.shrink, inverse)
	}
	return t, nil
}

func (d *device) newTables(p *fhe.Params) (_ *tables, err error) {
	t, err := newConstants(p, d.arithmetic)
	if err != nil {
		return nil, err
	}
	defer func(t *tables) {
		if err != nil {
			d.free(append(t.roots, t.primes)...)
		}
	}(t)
	var words []uint64
	for _, m := range t.moduli {
		q := m.Value()
		psi, err := m.RootOfUnity(t.logDegree())
		if err != nil {
			return nil, fmt.Errorf("%w: %w", fhe.ErrUnsupported, err)
		}
		inverse := m.Pow(psi, q-2)
		roots, err := d.place(append(t.powers(m, psi), t.powers(m, inverse)...))
		if err != nil {
			return nil, err
		}
		t.roots = append(t.roots, roots)
		// floor(2^128 / q) in two words.
		high, rest := bits.Div64(1, 0, q)
		low, _ := bits.Div64(rest, 0, q)
		// The order is that of Prime in modular.h.
		words = append(words, q, high, low, m.Shoup(1), math.Float64bits(1/float64(q)),
			uint64(roots.address), uint64(roots.at(2*wordBytes*int64(p.N()))))
	}
	t.primes, err = d.place(words)
	return t, err
}

// logDegree returns log2 of the degree of the cyclotomic polynomial, which is 2N in the
// conjugate-invariant ring.
func (t *tables) logDegree() int {
	if t.params.Invariant() {
		return t.params.LogN() + 1
	}
	return t.params.LogN()
}

// powers returns base^rev(i) and its companion for all i below N. In the conjugate-invariant ring,
// it returns the left subtree of the roots for degree 2N, with the fold's factor in entry 0.
func (t *tables) powers(m rns.Modulus, base uint64) []uint64 {
	logN := t.logDegree()
	out := make([]uint64, 2<<logN)
	power := uint64(1)
	for i := range uint64(1) << logN {
		at := bits.Reverse64(i) >> (64 - logN)
		out[2*at], out[2*at+1] = t.root(m, power)
		power = m.Mul(power, base)
	}
	if t.params.Invariant() {
		for width := 2; width < len(out)/2; width *= 2 {
			copy(out[width:], out[2*width:3*width])
		}
		w := m.Neg(m.Pow(base, uint64(t.params.N())))
		out[0], out[1] = w, m.Shoup(w)
	}
	return out[:2*t.params.N()]
}

// root returns the two words of a Root of the transforms; see modular.h.
func (t *tables) root(m rns.Modulus, w uint64) (factor, companion uint64) {
	if t.arithmetic == kernels.Words {
		return w, m.Shoup(w)
	}
	signed := int64(w)
	if w > m.Value()/2 {
		signed -= int64(m.Value())
	}
	return math.Float64bits(float64(signed)), math.Float64bits(float64(signed) / float64(m.Value()))
}

// product returns the product of the primes that define some integers.
func (t *tables) product(x native.Integers) *big.Int {
	d := big.NewInt(1)
	for _, m := range t.moduli[x.Lo:x.Hi] {
		d.Mul(d, new(big.Int).SetUint64(m.Value()))
	}
	return d
}

// residue returns x modulo a prime.
func residue(x *big.Int, m rns.Modulus) uint64 {
	return new(big.Int).Mod(x, new(big.Int).SetUint64(m.Value())).Uint64()
}

// preparation returns the factor and the term with which residues x modulo a prime q of some
// integers are prepared for other primes: (x + floor(D/2)) / (D/q), where D is the product of all.
func (t *tables) preparation(x native.Integers, prime int) (factor, term uint64, err error) {
	d, m := t.product(x), t.moduli[prime]
	rest := new(big.Int).Div(d, new(big.Int).SetUint64(m.Value()))
	if factor, err = m.Inv(residue(rest, m)); err != nil {
		return 0, 0, fmt.Errorf("%w: %w", fhe.ErrUnsupported, err)
	}
	return factor, m.Mul(residue(d.Rsh(d, 1), m), factor), nil
}

// extendWords are the words with which forward_first carries integers to a prime: as roots D/q for
// each q and -D, then -floor(D/2). All words begin at an even place, where a root can be read.
func (t *tables) extendWords(x native.Integers, prime int) []uint64 {
	d, m := t.product(x), t.moduli[prime]
	var words []uint64
	add := func(w uint64) {
		factor, companion := t.root(m, w)
		if t.params.Invariant() { // The fold extends the integers, and computes with words.
			factor, companion = w, m.Shoup(w)
		}
		words = append(words, factor, companion)
	}
	for _, q := range t.moduli[x.Lo:x.Hi] {
		add(residue(new(big.Int).Div(d, new(big.Int).SetUint64(q.Value())), m))
	}
	add(m.Neg(residue(d, m)))
	return append(words, m.Neg(residue(new(big.Int).Rsh(d, 1), m)), 0)
}

// centredWords are the edge from which on the residues modulo a single prime stand for negative
// integers, and minus that prime modulo the target.
func (t *tables) centredWords(x native.Integers, prime int) []uint64 {
	m := t.moduli[prime]
	return []uint64{x.Edge, m.Neg(m.Reduce(t.moduli[x.Lo].Value()))}
}
