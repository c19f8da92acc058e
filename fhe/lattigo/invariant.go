package lattigo

import (
	"context"
	"fmt"
	"io"
	"math"
	"runtime"
	"slices"

	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/internal/keystream"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// messageMax bounds the coefficients that [EncryptInput] encodes. It adds their errors modulo
// messageModulus, and reduces the centred sums modulo each prime.
const messageMax, messageModulus = 1 << 47, 1 << 49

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

// EncryptInput appends to dst the seeded blob of an input that fills all slots of its ciphertexts,
// in a set with [fhe.Params.Invariant]. It calls fill, on all cores at once, to set the N slots of
// ciphertext i, which are zero before the call.
//
// The blob depends only on the key, the input, its values and 64 bytes of rand. These bytes must be
// secret, and must never encrypt other values. The running time does not depend on valid values.
//
// It returns the errors of [EncryptVector], [fhe.ErrFormat] for an invalid input, or the context's
// error. The input's bound times its scale must not exceed 2^47.
func EncryptInput(ctx context.Context, dst []byte, s *SecretKey, in fhe.PlanInput,
	fill func(i int, slots []float64), rand io.Reader,
) (out []byte, err error) {
	defer guard(&err)
	p, e := s.Params(), &inputEncrypter{in: in, fill: fill}
	if !p.Invariant() || in.Packing != abi.PackSlots || in.Length != in.Count*p.N() ||
		in.Spread != (fhe.Spread{}) {
		return nil, fmt.Errorf("%w: input %q does not fill the slots of a conjugate-invariant ring",
			fhe.ErrOperand, in.Name)
	}
	e.scale, _ = in.Scale.Float().Float64()
	if in.Bound < 1 || e.scale*float64(in.Bound) > messageMax {
		return nil, fmt.Errorf("%w: input %q has the bound %d at the scale %g", fhe.ErrRange, in.Name,
			in.Bound, e.scale)
	}
	defer clear(e.errorSeed[:])
	for _, b := range [][]byte{e.seed[:], e.errorSeed[:]} {
		if _, err := io.ReadFull(rand, b); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrRandom, err)
		}
	}
	if dst, err = fhe.AppendInputHeader(dst, p, in, e.seed); err != nil {
		return nil, err
	}
	if e.key, err = s.native(in.Level); err != nil {
		return nil, err
	}
	defer wipe(e.key.secret)
	size, workers := fhe.PolyBytes(p.N(), p.Moduli(in.Level)), min(in.Count, runtime.GOMAXPROCS(0))
	out = slices.Grow(dst, in.Count*size)[:len(dst)+in.Count*size]
	err = forEach(ctx, workers, func(first int) (err error) {
		slots, work, limbs := make([]float64, p.N()), make([]complex128, p.N()/2), ring.NewPoly(p.N(), 2)
		defer clear(slots)
		defer clear(work)
		defer wipe(limbs)
		for i := first; i < in.Count && err == nil && ctx.Err() == nil; i += workers {
			if err = e.encode(limbs.Coeffs[0], i, slots, work); err == nil {
				err = e.encrypt(out[len(dst)+i*size:][:0:size], i, limbs.Coeffs[0], limbs.Coeffs[1:])
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// An inputEncrypter has the state that the ciphertexts of one input share.
type inputEncrypter struct {
	key             nativeKey
	in              fhe.PlanInput
	scale           float64
	fill            func(i int, slots []float64)
	seed, errorSeed [fhe.SeedBytes]byte
}

// encode sets message to the coefficients of ciphertext i with their errors.
func (e *inputEncrypter) encode(message []uint64, i int, slots []float64, work []complex128) error {
	clear(slots)
	e.fill(i, slots)
	for r, v := range slots {
		if !(math.Abs(v) <= float64(e.in.Bound)) { // also true for NaN
			return fmt.Errorf("%w: value %d of input %q is not within its bound of %d", fhe.ErrRange,
				i*len(slots)+r, e.in.Name, e.in.Bound)
		}
	}
	e.key.cosines.apply(slots, work)
	keystream.Gaussian(message, e.errorSeed, i)
	// A sum with rounder has the nearest integer in the low bits of its mantissa.
	const rounder = 3 << 51
	by := e.scale / float64(2*len(slots))
	for j, a := range slots {
		message[j] = (message[j] + math.Float64bits(float64(a*by)+rounder)) % messageModulus
	}
	return nil
}

// encrypt writes message - c1*s for ciphertext i into the capacity of dst. work has two limbs.
func (e *inputEncrypter) encrypt(dst []byte, i int, message []uint64, work [][]uint64) (err error) {
	c0, mask := work[0], work[1]
	for l, p := range e.key.primes[:e.in.Level+1] {
		q := p.Modulus().Value()
		keystream.Uniform(mask, q, e.seed, i)
		e.key.multiply(mask, mask, l)
		p.Centre(c0, message, messageModulus, messageModulus/2)
		p.Sub(c0, c0, mask)
		if dst, err = rns.AppendPacked(dst, c0, q); err != nil {
			return fmt.Errorf("%w: %w", ErrLibrary, err)
		}
	}
	return nil
}
