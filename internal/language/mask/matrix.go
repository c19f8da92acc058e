package mask

import (
	"fmt"
	"slices"
)

// Matrix is a matrix of int8 weights. Its methods are safe for concurrent use.
type Matrix struct {
	shape     Shape
	tiling    tiling
	engine    *engine
	rowSquare int64

	// stride is the length of a padded row. body has the whole blocks of rows, and tail the
	// remaining rows, padded to a block.
	stride     int
	body, tail []byte
}

// NewMatrix returns the matrix whose weights, row after row, are the given bytes. It keeps the
// slice, which must not change afterwards; it copies the slice only if the number of columns is
// not a multiple of 32. It returns [ErrShape] or [ErrLongRow] for a matrix that it cannot serve.
func NewMatrix(s Shape, weights []byte) (*Matrix, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	if int64(len(weights)) != int64(s.Rows)*int64(s.Cols) {
		return nil, fmt.Errorf("%w: %d weights for %d x %d", ErrShape, len(weights), s.Rows, s.Cols)
	}
	e, err := detectedEngine()
	if err != nil {
		return nil, err
	}
	m := &Matrix{shape: s, tiling: s.tiling(), engine: e, stride: roundUp(s.Cols, blockCols)}
	bound := s.RowSquareMax()
	for i := range s.Rows {
		square := e.square(weights[i*s.Cols:][:s.Cols])
		if err := checkRow(i, square, bound); err != nil {
			return nil, err
		}
		m.rowSquare = max(m.rowSquare, square)
	}
	if m.stride != s.Cols {
		padded := make([]byte, s.Rows*m.stride)
		for i := range s.Rows {
			copy(padded[i*m.stride:], weights[i*s.Cols:][:s.Cols])
		}
		weights = padded
	}
	m.body = weights[:s.Rows/blockRows*blockRows*m.stride]
	if rest := weights[len(m.body):]; len(rest) > 0 {
		m.tail = make([]byte, blockRows*m.stride)
		copy(m.tail, rest)
	}
	return m, nil
}

// RowSquare returns the sum of the squares of the longest row.
func (m *Matrix) RowSquare() int64 { return m.rowSquare }

// rows returns padded rows, which must lie in one block.
func (m *Matrix) rows(first, count int) []byte {
	from, at := m.body, first*m.stride
	if at >= len(m.body) {
		from, at = m.tail, at-len(m.body)
	}
	return from[at:][:count*m.stride]
}

// extend appends n unspecified bytes to dst, and returns the whole and the new part.
func extend(dst []byte, n int) (whole, added []byte) {
	whole = slices.Grow(dst, n)[:len(dst)+n]
	return whole, whole[len(dst):]
}

// errResidue is returned for a request with a number that is not canonical.
var errResidue = fmt.Errorf("%w: a residue is not reduced, or its padding is not zero", ErrMessage)

// checkLength returns [ErrMessage] unless a request has the given length.
func checkLength(request []byte, want int) error {
	if len(request) != want {
		return fmt.Errorf("%w: it has %d bytes instead of %d", ErrMessage, len(request), want)
	}
	return nil
}
