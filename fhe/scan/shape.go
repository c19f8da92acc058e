package scan

import (
	"fmt"
	"math/bits"
)

const (
	// PassageLength bounds the Euclidean length of a vector of a table to search.
	PassageLength = 640
	// QuestionLength bounds that of the numbers to search with. Scores are the exacter the nearer a
	// question comes to it.
	QuestionLength = 800_000
	// SearchNumbers is how many numbers a vector of a table to search has.
	SearchNumbers = 256
)

const (
	// maxVectors, maxNumbers and maxEntries bound a table, and maxHint the coefficients of a hint.
	maxVectors = 1 << 20
	maxNumbers = 1 << 12
	maxEntries = 1 << 29
	maxHint    = 1 << 24
	// maxTogether divides the size of a secret.
	maxTogether = 512
	// manyVectors is from how many on it pays to send more for a question and less for the hint.
	manyVectors = 1 << 18
)

// Shape describes how a table is packed into polynomials and how precise the answers are. Client
// and node must use the same Shape.
type Shape struct {
	// Vectors is how many the table has: passages, or bytes of a row.
	Vectors int
	// Numbers is how many each vector has, and a question: dimensions, or rows.
	Numbers int
	// Together is how many vectors lie in one polynomial, a power of two. Doubling it doubles the
	// size of a question and halves the hint.
	Together int
	// Exact tells a fetch, whose answer is exactly one column of the table, from a search.
	Exact bool
}

// Search returns the shape of a table with a vector of [SearchNumbers] numbers for every passage.
func Search(vectors int) Shape {
	together := 128
	if vectors > manyVectors {
		together = 256
	}
	return Shape{Vectors: vectors, Numbers: SearchNumbers, Together: together}
}

// Fetch returns the shape of a table of rows with equal numbers of bytes, of which a question
// fetches one.
func Fetch(rowBytes, rows int) Shape {
	// A question grows with the rows, a hint does not: near the root of the rows they balance.
	together := 1024 >> (bits.Len(uint(max(rows, 1)-1)) / 2)
	return Shape{
		Vectors: rowBytes, Numbers: rows, Together: min(max(together, lanes), maxTogether), Exact: true,
	}
}

// Check returns [ErrShape] unless there can be a table of that shape.
func (s Shape) Check() error {
	switch {
	case s.Vectors < 1 || s.Vectors > maxVectors:
		return fmt.Errorf("%w: %d vectors, not 1 to %d", ErrShape, s.Vectors, maxVectors)
	case s.Numbers < 1 || s.Numbers > maxNumbers:
		return fmt.Errorf("%w: %d numbers, not 1 to %d", ErrShape, s.Numbers, maxNumbers)
	case s.Vectors*s.Numbers > maxEntries:
		return fmt.Errorf("%w: %d vectors of %d numbers exceed %d entries", ErrShape,
			s.Vectors, s.Numbers, maxEntries)
	case s.Together < lanes || s.Together > maxTogether || s.Together&(s.Together-1) != 0:
		return fmt.Errorf("%w: %d vectors per group, not a power of two from %d to %d", ErrShape,
			s.Together, lanes, maxTogether)
	case s.rows()*secretSize > maxHint:
		return fmt.Errorf("%w: with groups of %d of %d vectors the hint is too long", ErrShape,
			s.Together, s.Vectors)
	case s.Exact && !s.exact():
		return fmt.Errorf("%w: with groups of %d vectors of %d numbers the answers are not exact",
			ErrShape, s.Together, s.Numbers)
	}
	return nil
}

// rows is how many polynomials hold one number each of all vectors. Shapes that nobody has checked
// may have none.
func (s Shape) rows() int {
	if s.Together < 1 {
		return 0
	}
	return (s.Vectors + s.Together - 1) / s.Together
}

// held is how many vectors a row of polynomials has.
func (s Shape) held(row int) int { return min(s.Together, s.Vectors-row*s.Together) }

// parts is how many polynomials a secret has.
func (s Shape) parts() int { return secretSize / s.Together }

// QuestionBytes returns the exact length of a question.
func (s Shape) QuestionBytes() int {
	return packedBytes(s.Numbers*s.Together, s.precision().question)
}

// HintBytes returns the exact length of the hint.
func (s Shape) HintBytes() int { return packedBytes(s.rows()*secretSize, s.precision().hint) }

// AnswerBytes returns the exact length of an answer.
func (s Shape) AnswerBytes() int { return packedBytes(s.Vectors, s.precision().answer) }

// TableBytes returns how much memory a node needs to make the table with its hint. Nearly all of it
// is needed as long as there is the table.
func (s Shape) TableBytes() int64 {
	table, hint := s.rows()*s.Together*s.Numbers, (s.rows()+s.Numbers)*secretSize
	return 4*int64(table+hint) + int64(s.HintBytes())
}
