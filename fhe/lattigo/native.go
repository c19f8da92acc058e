package lattigo

import (
	"fmt"

	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// MultiplyBySecret multiplies polynomials by the key, and passes the products to use in their
// order. Polynomials and products are coefficients modulo the prime of level 0, so adding c0 to the
// product of c1 decrypts a ciphertext. The key is transformed only once.
//
// A product reveals the key. use may overwrite it and must not keep it; it is wiped at the end.
//
// It returns [fhe.ErrFormat] for a malformed polynomial and [ErrSecret] for a wiped key, before the
// first call of use. It supports all named parameter sets, and returns [kernel.ErrPrime] for
// another one that is outside the range of the native kernels.
func MultiplyBySecret(s *SecretKey, polys [][]uint64, use func(i int, product []uint64)) error {
	n, moduli := s.Params().N(), s.Params().Moduli(0)
	for i := range polys {
		if err := (fhe.Poly{Limbs: polys[i : i+1]}).Check(n, moduli); err != nil {
			return fmt.Errorf("polynomial %d: %w", i, err)
		}
	}

	key, err := s.native(0)
	if err != nil {
		return err
	}
	defer wipe(key.secret)

	product := make([]uint64, n)
	defer clear(product)
	for i, poly := range polys {
		key.multiply(product, poly, 0)
		use(i, product)
	}
	return nil
}

// A nativeKey is a secret key that the native kernels have transformed.
type nativeKey struct {
	// primes has the kernels of each limb of secret.
	primes []*kernel.Prime
	secret ring.Poly
}

// native returns the key modulo the primes of a level. The caller wipes its secret.
func (s *SecretKey) native(level int) (nativeKey, error) {
	var primes []*kernel.Prime
	for _, load := range s.rings.kernels[:level+1] {
		p, err := load()
		if err != nil {
			return nativeKey{}, err
		}
		primes = append(primes, p)
	}

	secret, err := s.residuesIn(s.rings.q.AtLevel(level))
	if err != nil {
		return nativeKey{}, err
	}
	for i, limb := range secret.Coeffs {
		primes[i].Forward(limb, limb)
	}
	return nativeKey{primes, secret}, nil
}

// multiply sets dst to the coefficients of src times the key, modulo prime i.
func (k nativeKey) multiply(dst, src []uint64, i int) {
	p := k.primes[i]
	p.ForwardLazy(dst, src)
	p.Dot(dst, [][]uint64{dst}, k.secret.Coeffs[i:i+1])
	p.Inverse(dst, dst)
}
