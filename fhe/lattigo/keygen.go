package lattigo

import (
	"context"
	"crypto/hmac"
	"crypto/sha512"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"github.com/tuneinsight/lattigo/v5/core/rlwe"
	"github.com/tuneinsight/lattigo/v5/ring"
	"github.com/tuneinsight/lattigo/v5/ring/ringqp"
	"github.com/tuneinsight/lattigo/v5/utils/sampling"

	"github.com/cerberus-host/cerberus/fhe"
)

// errorLabel separates the error polynomials of keys from every other use of the secret.
const errorLabel = "cerberus/evaluation-key-error/v1"

// GenerateKeys makes a key set with the relinearisation key, if relin says so, and the
// rotation keys of the Galois elements, in any order, for all levels, under a seed drawn from rand.
// progress, if not nil, is called after each key, by one goroutine at a time. All cores are
// used.
//
// Given secret and seed the keys are determined: their errors come from a generator keyed
// by the secret. A key made again under the same seed is therefore the same key, and
// nothing about the secret can be averaged out of repetitions.
//
// It returns [ErrSecret] for a wiped key, [fhe.ErrRange] for something that is no Galois
// element, [fhe.ErrLimit] for too many keys, [ErrRandom], or the context's error.
func GenerateKeys(ctx context.Context, s *SecretKey, relin bool, galois []uint64, rand io.Reader,
	progress func(done, total int),
) (*fhe.KeySet, error) {
	return GenerateKeysFor(ctx, s, fhe.KeyNeed{Relin: relin, Galois: galois}, rand, progress)
}

// GenerateKeysFor makes a key set with the keys of need for the levels of need, as [GenerateKeys]
// does for all levels: under the same seed it is [fhe.KeySet.UpTo] of that one.
func GenerateKeysFor(ctx context.Context, s *SecretKey, need fhe.KeyNeed, rand io.Reader,
	progress func(done, total int),
) (*fhe.KeySet, error) {
	have := &fhe.KeySet{Params: s.Params()}
	if _, err := io.ReadFull(rand, have.Seed[:]); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRandom, err)
	}
	return addKeys(ctx, s, have, need, need.Level(s.Params()), progress)
}

// ExtendKeys returns a key set with the keys of have and those of need, of which only the missing
// ones are made ([fhe.KeySet.Missing]). If need has higher levels than have, the keys of have are
// made again for those levels. have must belong to the same secret key; it is not changed. Errors
// are those of [GenerateKeys].
func ExtendKeys(ctx context.Context, s *SecretKey, have *fhe.KeySet, need fhe.KeyNeed,
	progress func(done, total int),
) (*fhe.KeySet, error) {
	if !have.Params.Equal(s.Params()) {
		return nil, fmt.Errorf("%w: key set for %s, secret key for %s", fhe.ErrParams, have.Params,
			s.Params())
	}
	level := have.Level()
	if top := need.Level(have.Params); top > level && !need.IsEmpty() {
		level = top
		for _, k := range have.Keys {
			if k.Galois == fhe.RelinElement {
				need.Relin = true
			} else {
				need.Galois = append(slices.Clone(need.Galois), k.Galois)
			}
		}
		have = &fhe.KeySet{Params: have.Params, Seed: have.Seed}
	}
	return addKeys(ctx, s, have, need, level, progress)
}

// addKeys returns a key set with the keys of have, which are made for the levels up to one, and the
// missing ones of need.
func addKeys(ctx context.Context, s *SecretKey, have *fhe.KeySet, need fhe.KeyNeed, level int,
	progress func(done, total int),
) (out *fhe.KeySet, err error) {
	defer guard(&err)
	elements := have.Missing(need).Elements()
	if len(have.Keys)+len(elements) > fhe.KeySetKeysMax {
		return nil, fmt.Errorf("%w: %d keys, at most %d", fhe.ErrLimit,
			len(have.Keys)+len(elements), fhe.KeySetKeysMax)
	}
	for _, g := range need.Galois {
		if s.Params().Bootstraps() && fhe.IsLiftElement(g) {
			continue
		}
		if err := s.Params().CheckGalois(g); err != nil {
			return nil, err
		}
	}
	secret, err := s.transformed()
	if err != nil {
		return nil, err
	}
	defer wipe(secret.Q, secret.P)
	m := &keyMaker{
		secret: s, key: secret, seed: have.Seed, level: level,
		ring: ringqp.Ring{RingQ: s.rings.q.AtLevel(level), RingP: s.rings.p},
	}
	made := make([]fhe.EvalKey, len(elements))
	var done progressCounter
	err = forEach(ctx, len(elements), func(i int) error {
		var err error
		if made[i], err = m.make(elements[i]); err != nil {
			return fmt.Errorf("generate key %d: %w", elements[i], err)
		}
		done.add(func(n int) {
			if progress != nil {
				progress(n, len(elements))
			}
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	out = &fhe.KeySet{Params: s.Params(), Seed: have.Seed, Keys: slices.Concat(have.Keys, made)}
	slices.SortFunc(out.Keys, func(a, b fhe.EvalKey) int {
		if a.Galois < b.Galois {
			return -1
		}
		return 1
	})
	return out, nil
}

// keyMaker makes the evaluation keys of one set.
type keyMaker struct {
	secret *SecretKey
	// key is the secret, transformed and in Montgomery form.
	key  ringqp.Poly
	seed [fhe.SeedBytes]byte
	// level is the highest that the keys are made for, ring that modulo its primes and the special
	// ones.
	level int
	ring  ringqp.Ring
}

// make makes the key of an element: B = -A*t + e + P*g_d*s' for each digit d.
func (m *keyMaker) make(galois uint64) (fhe.EvalKey, error) {
	if fhe.IsLiftElement(galois) {
		return m.makeLift(galois)
	}
	r, at := m.secret.rings, m.ring
	from, to, err := m.ends(galois)
	if err != nil {
		return fhe.EvalKey{}, err
	}
	defer wipe(from)
	if galois != fhe.RelinElement {
		defer wipe(to.Q, to.P)
	}
	prng, err := m.generator(errorLabel, galois)
	if err != nil {
		return fhe.EvalKey{}, err
	}
	key := fhe.EvalKey{Galois: galois}
	for d := range r.params.Digits(m.level) {
		a, err := fhe.ExpandEvalKeyUpTo(r.params, m.level, m.seed, galois, d)
		if err != nil {
			return fhe.EvalKey{}, err
		}
		b := split(a, m.level+1)
		lo, hi := r.params.DigitRange(d, m.level)
		for place, factor := range slices.Concat(to.Q.Coeffs[:m.level+1], to.P.Coeffs) {
			limb, i := a.Limbs[place], place
			if place > m.level {
				i += r.params.MaxLevel() - m.level
			}
			forward, inverse := r.transforms(i)
			forward(limb)
			if r.subRing(i).MulCoeffsMontgomery(limb, factor, limb); i >= lo && i < hi {
				r.subRing(i).Sub(limb, from.Coeffs[i], limb)
			}
			inverse(limb)
		}
		e := r.errorPoly(at, prng)
		at.Reduce(e, e) // Lattigo writes a negative zero as q.
		at.Sub(e, b, b)
		wipe(e.Q, e.P)
		// The limbs of a were overwritten.
		key.B = append(key.B, a)
	}
	return key, nil
}

// ends returns P*s' modulo Q, transformed but not in Montgomery form, and t, transformed and
// in Montgomery form.
func (m *keyMaker) ends(galois uint64) (from ring.Poly, to ringqp.Poly, err error) {
	r, q := m.secret.rings, m.ring.RingQ
	from = q.NewPoly()
	if galois == fhe.RelinElement {
		to = m.key
		q.MulCoeffsMontgomery(m.key.Q, m.key.Q, from)
	} else {
		to = m.ring.NewPoly()
		n := r.params.N()
		inverse := r.ckks.ModInvGaloisElement(galois)
		index, err := ring.AutomorphismNTTIndex(n, 2*uint64(n), inverse)
		if err != nil {
			return from, to, fmt.Errorf("%w: %w", ErrLibrary, err)
		}
		m.ring.AutomorphismNTTWithIndex(m.key, index, to)
		from.CopyLvl(m.level, m.key.Q)
	}
	q.IMForm(from, from)
	q.MulScalarBigint(from, r.p.Modulus(), from)
	return from, to, nil
}

// generator returns the random stream that the secret, the seed, a label and a key's name select.
func (m *keyMaker) generator(label string, galois uint64) (sampling.PRNG, error) {
	raw := m.secret.Bytes()
	defer clear(raw)
	if raw == nil {
		return nil, fmt.Errorf("%w: it was wiped", ErrSecret)
	}
	mac := hmac.New(sha512.New, raw)
	// Neither write can fail.
	_, _ = io.WriteString(mac, label)
	_, _ = mac.Write(binary.LittleEndian.AppendUint64(m.seed[:], galois))
	return newPRNG(mac.Sum(nil))
}

// newPRNG returns Lattigo's generator under a key, which it clears.
func newPRNG(key []byte) (sampling.PRNG, error) {
	defer clear(key)
	prng, err := sampling.NewKeyedPRNG(key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRandom, err)
	}
	return prng, nil
}

// errorPoly draws an error polynomial of a ring, coefficients.
func (r *rings) errorPoly(at ringqp.Ring, prng sampling.PRNG) ringqp.Poly {
	e := at.NewPoly()
	// Of one draw Lattigo writes the same small integers to every limb, however many there are.
	ring.NewGaussianSampler(prng, at.RingQ, rlwe.DefaultXe, false).Read(e.Q)
	at.ExtendBasisSmallNormAndCenter(e.Q, r.levelP(), e.Q, e.P)
	return e
}

// split shares the limbs of a polynomial modulo Q and P in Lattigo's type.
func split(p fhe.Poly, qCount int) ringqp.Poly {
	return ringqp.Poly{
		Q: ring.Poly{Coeffs: p.Limbs[:qCount]}, P: ring.Poly{Coeffs: p.Limbs[qCount:]},
	}
}
