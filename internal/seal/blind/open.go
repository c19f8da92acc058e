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
		o := s.outputs[p.output]
		// The kept coefficients are read as part of a vector in coefficient packing.
		shape := fhe.PlanOutput{
			Name: o.Name, Packing: abi.PackCoeffs, Length: slices.Max(p.kept) + 1,
			Scale: fhe.ScaleOfBits(0),
		}
		ct := fhe.Ciphertext{
			Packing: shape.Packing, Length: shape.Length, Scale: shape.Scale,
			C: [2]fhe.Poly{fhe.NewPoly(s.params.N(), 1), {Limbs: [][]uint64{a.c1[i]}}},
		}
		for j, v := range a.kept[i] {
			ct.C[0].Limbs[0][p.kept[j]] = rescale(v, 1<<s.bits, s.params.Q(0))
		}
		all, err := lattigo.DecryptVector(secret, shape, ct)
		if err != nil {
			return nil, fmt.Errorf("decrypt output %s: %w", o.Name, err)
		}
		for _, at := range p.kept {
			// The sign of a zero would be a further digit.
			grains := int64(math.Round(all[at] / s.grain()))
			coeffs[p.output] = append(coeffs[p.output], float64(grains)*s.grain())
		}
		clear(all) // the other coefficients are those of c1 times the secret key
	}
	values := make(map[string][]float64, len(s.outputs))
	for i, o := range s.outputs {
		values[o.Name] = s.decode(o, coeffs[i])
	}
	return values, nil
}
