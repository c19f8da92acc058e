package lattigo

import (
	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// nativeRing has a client's tables for the native kernels. Only the conjugate-invariant ring has
// cosines.
type nativeRing struct {
	primes  []*kernel.Prime
	cosines *cosineTransform
}

func newNativeRing(p *fhe.Params) (*nativeRing, error) {
	moduli, newPrime := p.ModuliQP(), kernel.NewPrime
	r := new(nativeRing)
	if p.Invariant() {
		moduli, newPrime = moduli[:p.QCount()], kernel.NewInvariantPrime
		r.cosines = newCosineTransform(p.LogN())
	}
	r.primes = make([]*kernel.Prime, len(moduli))
	path, err := kernel.Detect()
	for i := 0; i < len(r.primes) && err == nil; i++ {
		r.primes[i], err = newPrime(path, moduli[i], p.LogN())
	}
	return r, err
}

// A nativeKey is a secret key that the native kernels have transformed.
type nativeKey struct {
	*nativeRing

	secret ring.Poly
}

// native returns the key modulo the primes of a level. The caller wipes its secret.
func (s *SecretKey) native(level int) (k nativeKey, err error) {
	if k.nativeRing, err = s.rings.native(); err == nil {
		k.secret, err = s.residuesIn(s.rings.q.AtLevel(level))
	}
	for i, limb := range k.secret.Coeffs {
		k.primes[i].Forward(limb, limb)
	}
	return k, err
}

// multiply sets dst to the coefficients of src times the key, modulo prime i.
func (k nativeKey) multiply(dst, src []uint64, i int) {
	p := k.primes[i]
	p.ForwardLazy(dst, src)
	p.Dot(dst, [][]uint64{dst}, k.secret.Coeffs[i:i+1])
	p.Inverse(dst, dst)
}

// decryptNative decrypts a checked ciphertext with coefficient packing.
func (s *SecretKey) decryptNative(out fhe.PlanOutput, ct fhe.Ciphertext) ([]float64, error) {
	k, err := s.native(out.Level)
	if err != nil {
		return nil, err
	}
	message := ring.NewPoly(s.Params().N(), out.Level)
	defer wipe(k.secret, message)
	for i, limb := range message.Coeffs {
		k.multiply(limb, ct.C[1].Limbs[i], i)
		k.primes[i].Add(limb, limb, ct.C[0].Limbs[i])
	}
	return s.decodeCoeffs(out, message)
}
