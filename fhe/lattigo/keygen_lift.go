package lattigo

import (
	"crypto/subtle"
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"

	"github.com/tuneinsight/lattigo/v5/ring/ringqp"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// sparseLabel separates the sparse secret from every other use of the secret. Neither the label
// nor the derivation may ever change: keys are made again under the same seed, and two lift keys
// with the same randomness would reveal the difference of their sparse secrets.
const sparseLabel = "cerberus/sparse-secret/v1"

// sparseSecret derives the sparse secret of a key set. The caller wipes it.
func (m *keyMaker) sparseSecret() (*SecretKey, error) {
	prng, err := m.generator(sparseLabel, 0)
	if err != nil {
		return nil, err
	}
	var random [8 * rns.SparseWeight]byte
	var places [rns.SparseWeight]int32
	defer clear(random[:])
	defer clear(places[:])
	if _, err := io.ReadFull(prng, random[:]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRandom, err)
	}
	// This is Floyd's algorithm for a uniform subset, with a bias below 2^-46 in each draw. No branch
	// or address depends on a place or a sign.
	coeffs := make([]int8, m.secret.Params().N())
	for i := range places {
		word, last := binary.LittleEndian.Uint64(random[8*i:]), len(coeffs)-len(places)+i
		drawn, _ := bits.Mul64(word&^1, uint64(last+1))
		taken, sign := 0, 1-2*int8(word&1)
		for _, place := range places[:i] {
			taken |= subtle.ConstantTimeEq(place, int32(drawn))
		}
		places[i] = int32(subtle.ConstantTimeSelect(taken, last, int(drawn)))
		for k := range coeffs {
			coeffs[k] |= sign & -int8(subtle.ConstantTimeEq(places[i], int32(k)))
		}
	}
	return &SecretKey{keyTables: m.secret.keyTables, coeffs: coeffs, onCopy: m.secret.onCopy}, nil
}

// makeLift makes the key of [fhe.LiftDownElement] or [fhe.LiftUpElement].
func (m *keyMaker) makeLift(element uint64) (fhe.EvalKey, error) {
	r := m.secret.rings
	secret, err := m.sparseSecret()
	if err != nil {
		return fhe.EvalKey{}, err
	}
	defer secret.Wipe()
	sparse, err := secret.transformedIn(r.q)
	if err != nil {
		return fhe.EvalKey{}, err
	}
	defer wipe(sparse)
	prng, err := m.generator(errorLabel, element)
	if err != nil {
		return fhe.EvalKey{}, err
	}
	a, err := fhe.ExpandEvalKey(r.params, m.seed, element, 0)
	if err != nil {
		return fhe.EvalKey{}, err
	}
	at, from, to, factors := m.ring, sparse, m.key, r.p.ModuliChain()
	if element == fhe.LiftDownElement {
		at = ringqp.Ring{RingQ: r.q.AtLevel(rns.SparsePrimes - 1)}
		from, to, factors = m.key.Q, ringqp.Poly{Q: sparse}, r.params.Moduli(at.LevelQ())[1:]
	}
	b, message, e := split(a, at.LevelQ()+1), at.RingQ.NewPoly(), r.errorPoly(m.ring, prng)
	defer wipe(message, e.Q, e.P)
	at.RingQ.IMForm(from, message)
	for _, f := range factors {
		at.RingQ.MulScalar(message, f, message)
	}
	at.NTT(b, b)
	at.MulCoeffsMontgomery(b, to, b)
	at.Neg(b, b)
	at.RingQ.Add(b.Q, message, b.Q)
	at.INTT(b, b)
	at.Add(b, e, b)
	return fhe.EvalKey{Galois: element, B: []fhe.Poly{a}}, nil // b has overwritten the limbs of a
}
