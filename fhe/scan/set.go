package scan

import (
	"crypto/sha256"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// prime is the modulus: the largest prime below 2^30 that is 1 modulo twice maxTogether, which
	// transforms need.
	prime = 1073738753
	// primeBits is the width of a residue.
	primeBits = 30
	// secretSize is how many coefficients a secret has, whatever the ring is.
	secretSize = 1536
	// domain keeps the public half apart from other numbers that are made from seeds.
	domain = "scan"
)

// Seed is the seed from which the public half of questions is expanded.
type Seed [rns.SeedBytes]byte

// NewSeed returns the seed for a label, which names the subject of the questions, and the digest of
// the embedding that makes the numbers. All questions with the same two share their public half.
func NewSeed(label string, embedding [32]byte) Seed {
	prefix := sha256.Sum256([]byte("cerberus/scan/seed/v1"))
	text := sha256.Sum256([]byte(label))
	return sha256.Sum256(append(append(prefix[:], text[:]...), embedding[:]...))
}

// publicHalf returns the fixed random matrix: a row for each number of a question, as long as a
// secret. Its polynomials are uniform, so they are drawn as transformed ones.
func (s Shape) publicHalf(r *ring, seed Seed) (*matrix, error) {
	m, row := newMatrix(r, s.Numbers, s.parts()), make([]uint64, secretSize)
	for number := range s.Numbers {
		err := rns.ExpandUniform(row, prime, seed, domain, uint64(s.Together), uint64(number))
		if err != nil {
			return nil, fmt.Errorf("public half of questions: %w", err)
		}
		for part := range m.terms {
			m.put(number, part, row[part*s.Together:][:s.Together])
		}
	}
	return m, nil
}
