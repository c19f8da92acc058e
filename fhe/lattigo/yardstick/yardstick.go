package yardstick

import (
	"fmt"

	"github.com/tuneinsight/lattigo/v5/core/rlwe"
	"github.com/tuneinsight/lattigo/v5/schemes/ckks"

	"github.com/cerberus-host/cerberus/fhe"
)

// Yardstick is Lattigo's evaluator with two ciphertexts at the top level, keys for a product
// and for a rotation by one, and memory for results. It is not safe for concurrent use.
type Yardstick struct {
	evaluator      *ckks.Evaluator
	secret         *rlwe.SecretKey
	x, y, product  *rlwe.Ciphertext
	out, shortened *rlwe.Ciphertext
	// last is the result of the latest operation.
	last *rlwe.Ciphertext
}

// New makes keys and operands. The randomness is Lattigo's own.
func New(p *fhe.Params) (*Yardstick, error) {
	params, err := ckks.NewParametersFromLiteral(ckks.ParametersLiteral{
		LogN: p.LogN(), Q: p.Moduli(p.MaxLevel()), P: p.ModuliQP()[p.QCount():],
		LogDefaultScale: p.ScaleBits(),
	})
	if err != nil {
		return nil, fmt.Errorf("parameters of Lattigo: %w", err)
	}
	keygen := rlwe.NewKeyGenerator(params)
	secret := keygen.GenSecretKeyNew()
	rotation := keygen.GenGaloisKeyNew(params.GaloisElement(1), secret)
	keys := rlwe.NewMemEvaluationKeySet(keygen.GenRelinearizationKeyNew(secret), rotation)
	level := params.MaxLevel()
	s := &Yardstick{
		evaluator: ckks.NewEvaluator(params, keys),
		secret:    secret,
		out:       ckks.NewCiphertext(params, 1, level),
		shortened: ckks.NewCiphertext(params, 1, level-1),
	}
	s.last = s.out
	zeros := make([]float64, p.Slots())
	if err := s.SetOperands(zeros, zeros); err != nil {
		return nil, err
	}
	return s, nil
}

// SetOperands encrypts two vectors of slots as the operands of the following operations.
func (s *Yardstick) SetOperands(x, y []float64) (err error) {
	if s.x, err = s.encrypt(x); err != nil {
		return err
	}
	if s.y, err = s.encrypt(y); err != nil {
		return err
	}
	if s.product, err = s.evaluator.MulRelinNew(s.x, s.y); err != nil {
		return fmt.Errorf("multiply with Lattigo: %w", err)
	}
	return nil
}

func (s *Yardstick) encrypt(values []float64) (*rlwe.Ciphertext, error) {
	params := *s.evaluator.GetParameters()
	plaintext := ckks.NewPlaintext(params, params.MaxLevel())
	if err := s.evaluator.Encode(values, plaintext); err != nil {
		return nil, fmt.Errorf("encode with Lattigo: %w", err)
	}
	ct, err := rlwe.NewEncryptor(params, s.secret).EncryptNew(plaintext)
	if err != nil {
		return nil, fmt.Errorf("encrypt with Lattigo: %w", err)
	}
	return ct, nil
}

// Result decrypts the result of the latest operation.
func (s *Yardstick) Result() ([]float64, error) {
	params := *s.evaluator.GetParameters()
	values := make([]float64, params.MaxSlots())
	plaintext := rlwe.NewDecryptor(params, s.secret).DecryptNew(s.last)
	if err := s.evaluator.Decode(plaintext, values); err != nil {
		return nil, fmt.Errorf("decode with Lattigo: %w", err)
	}
	return values, nil
}

// MulRelin multiplies the two ciphertexts and relinearises.
func (s *Yardstick) MulRelin() error {
	s.last = s.out
	if err := s.evaluator.MulRelin(s.x, s.y, s.out); err != nil {
		return fmt.Errorf("multiply with Lattigo: %w", err)
	}
	return nil
}

// Rotate rotates a ciphertext by one slot.
func (s *Yardstick) Rotate() error {
	s.last = s.out
	if err := s.evaluator.Rotate(s.x, 1, s.out); err != nil {
		return fmt.Errorf("rotate with Lattigo: %w", err)
	}
	return nil
}

// Rescale divides the product of the operands by the last prime.
func (s *Yardstick) Rescale() error {
	s.last = s.shortened
	if err := s.evaluator.Rescale(s.product, s.shortened); err != nil {
		return fmt.Errorf("rescale with Lattigo: %w", err)
	}
	return nil
}
