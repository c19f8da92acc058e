package blind

import (
	"fmt"
	"io"
	"math"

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
// It succeeds for every such answer unless the key was wiped or is for other parameters.
//
// A decrypted coefficient is c0 + c1 s, and the member made c0 and c1, so all its digits would be a
// linear equation in the secret key. Open therefore rounds it to [Scheme.grain]. The noise that
// remains still depends on the key, and members that lie together can put more of the key into the
// values. They must never see the values, or anything that depends on them.
func (s *Scheme) Open(secret *lattigo.SecretKey, a *Answer) (map[string][]float64, error) {
	if !secret.Params().Equal(s.params) {
		return nil, fmt.Errorf("%w: it is for %s, and the answer for %s", lattigo.ErrSecret,
			secret.Params(), s.params)
	}

	coeffs := make([][]float64, len(s.outputs))
	err := lattigo.MultiplyBySecret(secret, a.c1, func(i int, product []uint64) {
		p := s.pieces[i]
		numbers := s.decrypt(p, product, a.kept[i])
		defer clear(numbers)

		for _, v := range numbers {
			// The sign of a zero would be a further digit.
			grains := int64(math.Round(v / s.grain()))
			coeffs[p.output] = append(coeffs[p.output], float64(grains)*s.grain())
		}
	})
	if err != nil {
		return nil, fmt.Errorf("decrypt the answer: %w", err)
	}

	values := make(map[string][]float64, len(s.outputs))
	for i, o := range s.outputs {
		values[o.Name] = s.decode(o, coeffs[i])
	}
	return values, nil
}

// decrypt returns the released coefficients or slots of a piece, without rounding them. product is
// the piece's c1 times the secret key, and may be overwritten.
func (s *Scheme) decrypt(p piece, product, kept []uint64) []float64 {
	q := s.params.Q(0)
	numbers := make([]float64, len(kept))

	if s.projector == nil {
		for j, at := range p.kept {
			sum := centre(product[at], q) + int64(rescale(kept[j], 1<<s.bits, q))
			sum += int64(q) & (sum >> 63)
			numbers[j] = float64(centre(uint64(sum), q))
		}
		return numbers
	}

	for j, v := range product {
		product[j] = uint64(centre(v, q)) + q
	}
	slots := s.projector().project(product, p.kept)
	defer clear(slots)
	for j, v := range slots {
		numbers[j] = float64(int64(v+kept[j]<<(64-s.bits))) * 0x1p-64 * float64(q)
	}
	return numbers
}

// centre returns the integer nearest to zero that equals v modulo q, without a branch. v must be
// below 3q/2.
func centre(v, q uint64) int64 {
	above := (q/2 - v) >> 63
	return int64(v - above*q)
}
