package scan

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
)

// Question is an encrypted vector with the secret that decrypts its answers. Every vector has its
// own secret, because a node could subtract two vectors encrypted under the same one.
type Question struct {
	shape  Shape
	hint   *matrix
	secret *matrix
	bytes  []byte
}

// Ask encrypts a vector. To search, its Euclidean length must be at most [QuestionLength]. To
// fetch, one number is 1 and all others are 0. It returns [ErrQuestion] otherwise.
func (a *Asker) Ask(numbers []int32) (*Question, error) {
	scale, err := a.shape.checkNumbers(numbers)
	if err != nil {
		return nil, err
	}
	return a.encrypt(numbers, scale, rand.Reader)
}

// checkNumbers returns what the numbers are multiplied with.
func (s Shape) checkNumbers(numbers []int32) (scale int64, err error) {
	if len(numbers) != s.Numbers {
		return 0, fmt.Errorf("%w: %d numbers instead of %d", ErrQuestion, len(numbers), s.Numbers)
	}
	// Floats hold these sums exactly as far as they matter, and none overflows.
	sum, squares := 0.0, 0.0
	for _, x := range numbers {
		sum += float64(x)
		squares += float64(x) * float64(x)
	}
	switch {
	case !s.Exact && squares <= QuestionLength*QuestionLength:
		return 1, nil
	case !s.Exact:
		return 0, fmt.Errorf("%w: the vector is longer than %d", ErrQuestion, QuestionLength)
	case sum != 1 || squares != 1:
		return 0, fmt.Errorf("%w: a fetch vector must have a single 1 and otherwise 0", ErrQuestion)
	}
	return unit, nil
}

// encrypt makes a secret and hides the numbers times scale with it. Only tests give it another
// source of randomness than that of crypto/rand.
func (a *Asker) encrypt(numbers []int32, scale int64, random io.Reader) (*Question, error) {
	secret, err := a.newSecret(random)
	if err != nil {
		return nil, err
	}
	together := a.shape.Together
	noise := make([]uint64, len(numbers)*together)
	defer clear(noise)
	if err := gaussian(noise, random); err != nil {
		return nil, err
	}
	p := newPacker(len(noise), a.shape.precision().question)
	use := func(number, _ int, poly []uint64) error {
		hidden := noise[number*together:][:together]
		hidden[0] += residue(int64(numbers[number]) * scale)
		for i, x := range poly {
			p.put(uint32((x + hidden[i]) % prime))
		}
		return nil
	}
	if err := a.public.times(context.Background(), []*matrix{secret}, use); err != nil {
		return nil, err
	}
	return &Question{shape: a.shape, hint: a.hint, secret: secret, bytes: p.end()}, nil
}

// newSecret returns uniform ternary polynomials.
func (a *Asker) newSecret(random io.Reader) (*matrix, error) {
	secret := make([]uint64, secretSize)
	defer clear(secret)
	if err := ternary(secret, random); err != nil {
		return nil, err
	}
	m := newMatrix(a.hint.ring, 1, a.hint.terms)
	for term := range m.terms {
		poly := secret[term*a.shape.Together:][:a.shape.Together]
		if err := m.transform(0, term, poly); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// Forget removes the secret from memory. The question opens no answers after that.
func (q *Question) Forget() { clear(q.secret.data) }

// Bytes returns the encoded question. The caller must not change it. It may be sent again, to
// others too.
func (q *Question) Bytes() []byte { return q.bytes }

// Open decrypts an answer: for each vector of the table its product with the numbers that were
// asked with. To search, that is nearly right; to fetch, exactly. It returns [ErrAnswer] for bytes
// that answer no question of that shape. Other wrong answers give wrong numbers.
func (q *Question) Open(answer []byte) ([]int32, error) {
	numbers, err := q.open(answer)
	if q.shape.Exact {
		for i, x := range numbers {
			// 128 units are -128 of them.
			numbers[i] = int32(int8((x + unit*256 + unit/2) / unit))
		}
	}
	return numbers, err
}

// open returns the products, between -prime/2 and prime/2.
func (q *Question) open(answer []byte) ([]int32, error) {
	s := q.shape
	if len(answer) != s.AnswerBytes() {
		return nil, fmt.Errorf("%w: %d bytes instead of %d", ErrAnswer, len(answer),
			s.AnswerBytes())
	}
	from, out := unpacker{from: answer, keep: s.precision().answer}, make([]int32, 0, s.Vectors)
	use := func(row, _ int, poly []uint64) error {
		for _, mask := range poly[:s.held(row)] {
			x := int32((uint64(from.next()) + prime - mask) % prime)
			// A branch would let the signs of the scores decide when the next call is made.
			out = append(out, x-(prime/2-x)>>31&prime)
		}
		return nil
	}
	if err := q.hint.times(context.Background(), []*matrix{q.secret}, use); err != nil {
		return nil, err
	}
	if from.pending != 0 {
		return nil, fmt.Errorf("%w: unused bits of the last byte are not 0", ErrAnswer)
	}
	return out, nil
}
