package blind

import (
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/fhe/rns"
)

// EncryptZero returns a new encryption of zero for one question. rand must be a cryptographic
// source.
func (s *Scheme) EncryptZero(secret *lattigo.SecretKey, rand io.Reader) ([]byte, error) {
	cts, err := lattigo.EncryptVector(secret, zeroInput(), []float64{0}, rand)
	if err != nil {
		return nil, fmt.Errorf("encrypt zero: %w", err)
	}
	return fhe.EncodeCiphertexts(s.params, cts)
}

// An Answer is a well-formed answer that has not been decrypted.
type Answer struct {
	// c1 and kept have an element for each piece.
	c1, kept [][]uint64
}

// Parse decodes the result of [Blinder.Blind]. Its errors wrap [ErrAnswer].
func (s *Scheme) Parse(data []byte) (*Answer, error) {
	if len(data) != s.AnswerBytes() {
		return nil, fmt.Errorf("%w: %d bytes instead of %d", ErrAnswer, len(data), s.AnswerBytes())
	}
	unpack := func(n int, q uint64) ([]uint64, error) {
		numbers, size := make([]uint64, n), rns.PackedBytes(n, q)
		err := rns.Unpack(data[:size], numbers, q)
		data = data[size:]
		return numbers, err
	}
	a := new(Answer)
	for _, p := range s.pieces {
		o := s.outputs[p.output]
		c1, err := unpack(s.params.N(), s.params.Q(0))
		if err != nil {
			return nil, fmt.Errorf("%w: output %q: %w", ErrAnswer, o.Name, err)
		}
		kept, err := unpack(len(p.kept), 1<<s.bits)
		if err != nil {
			return nil, fmt.Errorf("%w: output %q: %w", ErrAnswer, o.Name, err)
		}
		a.c1, a.kept = append(a.c1, c1), append(a.kept, kept)
	}
	return a, nil
}

// Open decrypts an answer that s has parsed, and returns the values of each output, row after row.
// It succeeds for every such answer unless the key was wiped.
//
// A decrypted coefficient is c0 + c1 s, and the member made c0 and c1, so all its digits would be a
// linear equation in the secret key. Open therefore rounds it to [Scheme.grain]. The noise that
// remains still depends on the key, and members that lie together can put more of the key into the
// values. They must never see the values, or anything that depends on them.
func (s *Scheme) Open(secret *lattigo.SecretKey, a *Answer) (map[string][]float64, error) {
	coeffs := make([][]float64, len(s.outputs))
	for i, p := range s.pieces {
		numbers, err := s.decrypt(secret, p, a.c1[i], a.kept[i])
		if err != nil {
			return nil, fmt.Errorf("decrypt output %s: %w", s.outputs[p.output].Name, err)
		}
		for _, v := range numbers {
			// The sign of a zero would be a further digit.
			grains := int64(math.Round(v / s.grain()))
			coeffs[p.output] = append(coeffs[p.output], float64(grains)*s.grain())
		}
		clear(numbers)
	}
	values := make(map[string][]float64, len(s.outputs))
	for i, o := range s.outputs {
		values[o.Name] = s.decode(o, coeffs[i])
	}
	return values, nil
}

// decrypt returns the released coefficients or slots of a piece, without rounding them.
func (s *Scheme) decrypt(secret *lattigo.SecretKey, p piece, c1, kept []uint64) ([]float64, error) {
	// The coefficients are read as part of a vector in coefficient packing.
	q, c0 := s.params.Q(0), fhe.NewPoly(s.params.N(), 1)
	shape := fhe.PlanOutput{Packing: abi.PackCoeffs, Length: s.params.N(), Scale: fhe.ScaleOfBits(0)}
	if s.projector == nil {
		shape.Length = slices.Max(p.kept) + 1
		for j, v := range kept {
			c0.Limbs[0][p.kept[j]] = rescale(v, 1<<s.bits, q)
		}
	}
	all, err := lattigo.DecryptVector(secret, shape, fhe.Ciphertext{
		Packing: shape.Packing, Length: shape.Length, Scale: shape.Scale,
		C: [2]fhe.Poly{c0, {Limbs: [][]uint64{c1}}},
	})
	if err != nil {
		return nil, err
	}
	defer clear(all) // The other coefficients are those of c1 times the secret key.
	numbers := make([]float64, len(kept))
	if s.projector == nil {
		for j, at := range p.kept {
			numbers[j] = all[at]
		}
		return numbers, nil
	}
	product := c0.Limbs[0]
	for j, v := range all {
		product[j] = uint64(int64(v)) + q
	}
	for j, v := range s.projector().project(product, p.kept) {
		numbers[j] = float64(int64(v+kept[j]<<(64-s.bits))) * 0x1p-64 * float64(q)
	}
	return numbers, nil
}
