package lattigo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"runtime"

	"github.com/tuneinsight/lattigo/v5/ring"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/internal/keystream"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// messageMax bounds the coefficients that [WriteInput] encodes. It adds their errors modulo
	// messageModulus, and reduces the centred sums modulo each prime.
	messageMax, messageModulus = 1 << 47, 1 << 49
	// batchPerCore is the number of ciphertexts that a core encrypts between two writes.
	batchPerCore = 4
)

// EncryptInput appends the blob of [WriteInput] to dst.
func EncryptInput(ctx context.Context, dst []byte, s *SecretKey, in fhe.PlanInput,
	fill func(i int, slots []float64), rand io.Reader,
) ([]byte, error) {
	blob := bytes.NewBuffer(dst)
	if err := WriteInput(ctx, blob, s, in, fill, rand); err != nil {
		return nil, err
	}
	return blob.Bytes(), nil
}

// WriteInput writes the seeded blob of an input that fills all slots of its ciphertexts, in a set
// with [fhe.Params.Invariant]. It calls fill, on all cores at once, to set the N slots of
// ciphertext i, which are zero before the call. It holds only a few ciphertexts for each core.
//
// The blob depends only on the key, the input, its values and 64 bytes of rand. These bytes must be
// secret, and must never encrypt other values. The running time does not depend on valid values.
//
// It returns the errors of [EncryptVector], [fhe.ErrFormat] for an invalid input, or the error of
// w or the context. The input's bound times its scale must not exceed 2^47.
func WriteInput(ctx context.Context, w io.Writer, s *SecretKey, in fhe.PlanInput,
	fill func(i int, slots []float64), rand io.Reader,
) (err error) {
	defer guard(&err)

	e := &inputEncrypter{params: s.Params(), in: in, fill: fill}
	defer clear(e.errorSeed[:])
	if err := e.start(rand); err != nil {
		return err
	}

	header, err := fhe.AppendInputHeader(nil, e.params, in, e.seed)
	if err != nil {
		return err
	}

	e.key, err = s.native(in.Level)
	if err != nil {
		return err
	}
	defer wipe(e.key.secret)
	e.cosines = s.rings.cosines()

	if _, err := w.Write(header); err != nil {
		return fmt.Errorf("write input %q: %w", in.Name, err)
	}
	return e.writeCiphertexts(ctx, w)
}

// An inputEncrypter has the state that the ciphertexts of one input share.
type inputEncrypter struct {
	params          *fhe.Params
	key             nativeKey
	cosines         *cosineTransform
	in              fhe.PlanInput
	scale           float64
	fill            func(i int, slots []float64)
	seed, errorSeed [fhe.SeedBytes]byte
}

// start checks the input, and draws the seeds.
func (e *inputEncrypter) start(rand io.Reader) error {
	p, in := e.params, e.in
	if !p.Invariant() || in.Packing != abi.PackSlots || in.Length != in.Count*p.N() ||
		in.Spread != (fhe.Spread{}) {
		return fmt.Errorf("%w: input %q does not fill the slots of a conjugate-invariant ring",
			fhe.ErrOperand, in.Name)
	}

	e.scale, _ = in.Scale.Float().Float64()
	if in.Bound < 1 || e.scale*float64(in.Bound) > messageMax {
		return fmt.Errorf("%w: input %q has the bound %d at the scale %g", fhe.ErrRange, in.Name,
			in.Bound, e.scale)
	}

	for _, seed := range [][]byte{e.seed[:], e.errorSeed[:]} {
		if _, err := io.ReadFull(rand, seed); err != nil {
			return fmt.Errorf("%w: %w", ErrRandom, err)
		}
	}
	return nil
}

// inputScratch is the memory of one core. It holds plaintext.
type inputScratch struct {
	slots []float64
	work  []complex128
	// limbs has the message, and two limbs for its encryption.
	limbs ring.Poly
}

func (s *inputScratch) wipe() {
	clear(s.slots)
	clear(s.work)
	wipe(s.limbs)
}

// writeCiphertexts encrypts batches of ciphertexts on all cores, and writes them in order.
func (e *inputEncrypter) writeCiphertexts(ctx context.Context, w io.Writer) error {
	n, total := e.params.N(), e.in.Count
	size := fhe.PolyBytes(n, e.params.Moduli(e.in.Level))

	scratch := make([]inputScratch, min(total, runtime.GOMAXPROCS(0)))
	for i := range scratch {
		scratch[i] = inputScratch{make([]float64, n), make([]complex128, n/2), ring.NewPoly(n, 2)}
	}
	defer func() {
		for i := range scratch {
			scratch[i].wipe()
		}
	}()

	batch := min(total, batchPerCore*len(scratch))
	buffer := make([]byte, batch*size)
	for first := 0; first < total; first += batch {
		count := min(batch, total-first)
		err := forEach(ctx, len(scratch), func(core int) error {
			for k := core; k < count; k += len(scratch) {
				if err := e.encrypt(buffer[k*size:][:0:size], first+k, &scratch[core]); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}

		if _, err := w.Write(buffer[:count*size]); err != nil {
			return fmt.Errorf("write input %q: %w", e.in.Name, err)
		}
	}
	return nil
}

// encrypt writes message - c1*s for ciphertext i into the capacity of dst.
func (e *inputEncrypter) encrypt(dst []byte, i int, s *inputScratch) (err error) {
	message, c0, mask := s.limbs.Coeffs[0], s.limbs.Coeffs[1], s.limbs.Coeffs[2]
	if err := e.encode(message, i, s); err != nil {
		return err
	}

	for l, p := range e.key.primes {
		q := p.Modulus().Value()
		keystream.Uniform(mask, q, e.seed, i)
		p.Centre(c0, message, messageModulus, messageModulus/2)

		if e.params.TransformedInputs() {
			// The seed expands to the transform of c1, which saves one of the two transforms.
			p.Forward(c0, c0)
			p.Dot(mask, s.limbs.Coeffs[2:], e.key.secret.Coeffs[l:l+1])
		} else {
			e.key.multiply(mask, mask, l)
		}
		p.Sub(c0, c0, mask)

		dst, err = rns.AppendPacked(dst, c0, q)
		if err != nil {
			return fmt.Errorf("%w: %w", ErrLibrary, err)
		}
	}
	return nil
}

// encode sets message to the coefficients of ciphertext i with their errors.
func (e *inputEncrypter) encode(message []uint64, i int, s *inputScratch) error {
	slots := s.slots
	clear(slots)
	e.fill(i, slots)
	for r, v := range slots {
		if !(math.Abs(v) <= float64(e.in.Bound)) { // also true for NaN
			return fmt.Errorf("%w: value %d of input %q is not within its bound of %d", fhe.ErrRange,
				i*len(slots)+r, e.in.Name, e.in.Bound)
		}
	}
	e.cosines.apply(slots, s.work)

	if e.params.TransformedInputs() {
		keystream.Binomial(message, e.errorSeed, i)
	} else {
		keystream.Gaussian(message, e.errorSeed, i)
	}

	// A sum with rounder has the nearest integer in the low bits of its mantissa.
	const rounder = 3 << 51
	by := e.scale / float64(2*len(slots))
	for j, a := range slots {
		message[j] = (message[j] + math.Float64bits(float64(a*by)+rounder)) % messageModulus
	}
	return nil
}
