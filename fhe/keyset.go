package fhe

import (
	"fmt"
	"slices"
)

// KeySetKeysMax bounds the keys of a key set.
const KeySetKeysMax = 4096

// evalKeyDomain separates the polynomials of keys from those of ciphertexts.
const evalKeyDomain = "cerberus/evaluation-key/v1"

// RelinElement stands for the relinearisation key where Galois elements name keys.
const RelinElement uint64 = 0

// EvalKey is a gadget ciphertext, the key-switching key from s' to t: for digit d,
// B[d] = -A[d]*t + e + P*g_d*s' over all primes of Q and P, where g_d is 1 modulo the
// primes of digit d and 0 modulo the other primes of Q. The relinearisation key switches
// from s' = s^2 to t = s. The key of Galois element g switches from s' = s to the image t
// of s under X -> X^(1/g): a rotation switches keys first and applies X -> X^g last, so that
// the rotations of one ciphertext share its digits. A[d] is not stored: it is expanded from
// the key set's seed ([KeySet.ExpandA]).
type EvalKey struct {
	// Galois names the key; [RelinElement] stands for the relinearisation key. The keys of
	// [StepLift] have another form, see [LiftDownElement].
	Galois uint64
	// B has one polynomial per digit, limbs ordered q_0..q_L, p_0..p_k, L being the set's level
	// ([KeySet.Level]).
	B []Poly
}

// KeySet is a client's public evaluation keys for one parameter set: content-addressed,
// never containing a secret. Keys are sorted by Galois element, the relinearisation key
// (element 0) first if present.
//
// All keys are made for the levels from 0 up to the same one, which is the highest unless limbs
// are left out ([KeySet.UpTo]): a key switch at a level reads the digits and limbs of that level
// alone, so its result does not depend on those above.
type KeySet struct {
	Params *Params
	Seed   [SeedBytes]byte
	Keys   []EvalKey
}

// Level returns the highest level at which the keys can be used. A set without keys has that of
// its parameters.
func (k *KeySet) Level() int {
	if len(k.Keys) == 0 || len(k.Keys[0].B) == 0 || k.lifts() {
		return k.Params.MaxLevel()
	}
	return len(k.Keys[0].B[0].Limbs) - k.Params.PCount() - 1
}

// lifts reports whether the set has a key of [StepLift]. It is then made for all levels.
func (k *KeySet) lifts() bool {
	_, down := k.Key(LiftDownElement)
	_, up := k.Key(LiftUpElement)
	return down || up
}

// UpTo returns the set truncated to the levels up to level, which must not be negative. The result
// equals the set generated for those levels from the same seed. It shares the polynomials' limbs.
func (k *KeySet) UpTo(level int) *KeySet {
	own := k.Level()
	if level >= own {
		return k
	}
	out := &KeySet{Params: k.Params, Seed: k.Seed, Keys: slices.Clone(k.Keys)}
	out.Keys = slices.DeleteFunc(out.Keys, func(key EvalKey) bool { return IsLiftElement(key.Galois) })
	for i, key := range out.Keys {
		out.Keys[i].B = nil
		for _, b := range key.B[:k.Params.Digits(level)] {
			out.Keys[i].B = append(out.Keys[i].B, Poly{
				Limbs: slices.Concat(b.Limbs[:level+1], b.Limbs[own+1:]),
			})
		}
	}
	return out
}

// Key returns the key of that Galois element (0: relinearisation).
func (k *KeySet) Key(galois uint64) (EvalKey, bool) {
	i, ok := slices.BinarySearchFunc(k.Keys, galois, func(e EvalKey, g uint64) int {
		switch {
		case e.Galois < g:
			return -1
		case e.Galois > g:
			return 1
		default:
			return 0
		}
	})
	if !ok {
		return EvalKey{}, false
	}
	return k.Keys[i], true
}

// ExpandA returns the polynomial A of a digit of the key of that Galois element, limbs
// ordered as in [EvalKey.B].
func (k *KeySet) ExpandA(galois uint64, digit int) (Poly, error) {
	return ExpandEvalKeyUpTo(k.Params, k.Level(), k.Seed, galois, digit)
}

// ExpandEvalKey returns the polynomial A of a digit of a key in a key set with that seed, made for
// all levels.
func ExpandEvalKey(p *Params, seed [SeedBytes]byte, galois uint64, digit int) (Poly, error) {
	return ExpandEvalKeyUpTo(p, p.MaxLevel(), seed, galois, digit)
}

// ExpandEvalKeyUpTo is [ExpandEvalKey] for a key set that is made for the levels up to one, 0 <=
// level <= MaxLevel. It has the same limbs, without those of higher levels.
func ExpandEvalKeyUpTo(
	p *Params, level int, seed [SeedBytes]byte, galois uint64, digit int,
) (Poly, error) {
	if level < 0 || level > p.MaxLevel() {
		return Poly{}, fmt.Errorf("%w: level %d", ErrRange, level)
	}
	digits, moduli := p.KeyShape(galois, level)
	if digit < 0 || digit >= digits {
		return Poly{}, fmt.Errorf("%w: digit %d", ErrRange, digit)
	}
	return expandPoly(p.N(), moduli, seed, evalKeyDomain, galois, uint64(digit))
}

// Check returns nil if the set is complete and canonical: known parameters, keys ascending
// without repetition, every polynomial of the right shape with reduced residues.
func (k *KeySet) Check() error {
	if err := k.checkHeader(); err != nil {
		return err
	}
	for _, key := range k.Keys {
		_, moduli := k.Params.KeyShape(key.Galois, k.Level())
		for d, b := range key.B {
			if err := b.Check(k.Params.N(), moduli); err != nil {
				return fmt.Errorf("key %d, digit %d: %w", key.Galois, d, err)
			}
		}
	}
	return nil
}

func (k *KeySet) checkHeader() error {
	if k.Params == nil {
		return fmt.Errorf("%w: the key set has none", ErrParams)
	}
	level := k.Level()
	if level < 0 || level > k.Params.MaxLevel() {
		return formatError("keys", "limbs for level %d, %s has levels 0 to %d", level, k.Params,
			k.Params.MaxLevel())
	}
	elements := make([]uint64, len(k.Keys))
	for i, key := range k.Keys {
		elements[i] = key.Galois
		if digits, _ := k.Params.KeyShape(key.Galois, level); len(key.B) != digits {
			return formatError("keys", "key %d has %d digits instead of %d", key.Galois,
				len(key.B), digits)
		}
	}
	return checkElements(k.Params, elements)
}

// checkElements holds the list of keys of a set to its rules.
func checkElements(p *Params, elements []uint64) error {
	if len(elements) > KeySetKeysMax {
		return formatError("count", "%d keys, at most %d", len(elements), KeySetKeysMax)
	}
	for i, g := range elements {
		if i > 0 && g <= elements[i-1] {
			return formatError("elements", "%d follows %d, but the order must be ascending",
				g, elements[i-1])
		}
		if g == RelinElement || p.Bootstraps() && IsLiftElement(g) {
			continue
		}
		if err := p.CheckGalois(g); err != nil {
			return formatError("elements", "%d is not a Galois element of %s", g, p)
		}
	}
	return nil
}

// Missing returns the keys of need that the set lacks. A nil set lacks all of them, and so does one
// that was made for fewer levels than need has.
func (k *KeySet) Missing(need KeyNeed) KeyNeed {
	if k == nil || k.Params == nil {
		return need.Without(func(uint64) bool { return false })
	}
	return need.WithoutUpTo(k.Params, k.Level(), func(g uint64) bool {
		_, ok := k.Key(g)
		return ok
	})
}
