package scan

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// Asker is the client side of a scan: it encrypts vectors for one table. It is safe for concurrent
// use.
type Asker struct {
	shape Shape
	// public is the public half of all questions.
	public *matrix
	// hint is the product of table and public half.
	hint *matrix
}

// NewAsker parses the hint of a table. A party that forges a hint can learn the question from how
// the client reacts to the answers, so the hint must come from a trusted source or from two sources
// that agree. It returns [ErrShape] and [ErrHint].
func NewAsker(s Shape, seed Seed, hint []byte) (*Asker, error) {
	path, err := kernel.Detect()
	if err != nil {
		return nil, fmt.Errorf("scan: %w", err)
	}
	return newAsker(path, s, seed, hint)
}

// newAsker takes the way to compute, for tests.
func newAsker(path kernel.Path, s Shape, seed Seed, hint []byte) (*Asker, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	if len(hint) != s.HintBytes() {
		return nil, fmt.Errorf("%w: %d bytes instead of %d", ErrHint, len(hint), s.HintBytes())
	}
	r, err := newRing(path, s.Together)
	if err != nil {
		return nil, err
	}
	a := &Asker{shape: s}
	if a.public, err = s.publicHalf(r, seed); err != nil {
		return nil, err
	}
	from := unpacker{from: hint, keep: s.precision().hint}
	if a.hint, err = from.matrix(r, s.rows(), s.parts()); err != nil {
		return nil, err
	}
	return a, nil
}

// Shape returns the shape of the table.
func (a *Asker) Shape() Shape { return a.shape }
