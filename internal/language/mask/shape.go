package mask

import (
	"fmt"
	"math"
)

// Batch is the number of masks that one Prepare makes, and the most vectors that one Multiply
// takes.
const Batch = 64

const (
	rowsMax = 1 << 20
	colsMax = 1 << 15

	// tileSize is the number of weights in a tile, which is one polynomial in Z = X^Batch.
	tileSize = degree / Batch
	// tileRowLength bounds the Euclidean length of all weights in a row of tiles, and with it the
	// noise of a decryption.
	tileRowLength = 4480
)

// Shape is the size of a matrix: 1 to 2^20 rows and 1 to 2^15 columns.
type Shape struct{ Rows, Cols int }

// Check returns [ErrShape] if the shape is out of range. The results of the other methods are
// meaningless for such a shape.
func (s Shape) Check() error {
	if s.Rows < 1 || s.Rows > rowsMax || s.Cols < 1 || s.Cols > colsMax {
		return fmt.Errorf("%w: %d x %d is not within 1 x 1 and %d x %d",
			ErrShape, s.Rows, s.Cols, rowsMax, colsMax)
	}
	return nil
}

// RowSquareMax returns the bound on the sum of the squares of a row's weights.
func (s Shape) RowSquareMax() int64 {
	return tileRowLength * tileRowLength / int64(s.tiling().high)
}

// PrepareBytes returns the lengths of the request of a Prepare, of its result and of the hint.
func (s Shape) PrepareBytes() (request, result, hint int) {
	g := s.tiling()
	return g.ins * polyBytes, g.outs * g.resultBytes(), g.outs * polyBytes
}

// MultiplyBytes returns the lengths of the request and the response of a Multiply.
func (s Shape) MultiplyBytes(vectors int) (request, response int) {
	return vectors * vectorBytes(s.Cols), vectors * vectorBytes(s.Rows)
}

// NodeBytes returns the memory that a [Matrix] takes together with its weights and its hint.
func (s Shape) NodeBytes() int64 {
	_, _, hint := s.PrepareBytes()
	stride := int64(roundUp(s.Cols, blockCols))
	total := int64(hint) + int64(s.Rows)*int64(s.Cols)
	if stride != int64(s.Cols) {
		total += int64(s.Rows) * stride
	}
	if s.Rows%blockRows != 0 {
		total += blockRows * stride
	}
	return total
}

// InputLength returns the Euclidean length to which a vector is scaled before it is rounded to
// integers, for a matrix whose longest row has the given square. The products of such a vector are
// exact, even if the scaling is off by one part in 2^10, and its entries fit 16 bits. The result is
// an integer, and the same on every machine.
func InputLength(rowSquare int64, cols int) float32 {
	// Rounding moves a vector by at most sqrt(cols)/2, and each entry by at most 1/2.
	exact := t/2/ceilSqrt(max(rowSquare, 1)) - (ceilSqrt(int64(max(cols, 1)))+1)/2
	length := max(min(exact, math.MaxInt16-1), 0)
	return float32(length * 1024 / 1025)
}

// ceilSqrt returns the least integer whose square is at least x, for x up to 2^62.
func ceilSqrt(x int64) int64 {
	below := int64(0)
	for bit := int64(1) << 30; bit > 0; bit >>= 1 {
		if next := below + bit; next*next < x {
			below = next
		}
	}
	return below + 1
}

// tiling describes how a matrix is cut into tiles. Tiles at the edges are padded with zeros.
type tiling struct {
	// high and wide are the rows and columns of a tile; their product is tileSize.
	high, wide int
	// ins counts the columns of tiles, and so the polynomials of a request. outs counts the rows of
	// tiles, and so the polynomials of the hint.
	ins, outs int
}

// tiling returns the tiling with the least traffic, and of two such the one with the smaller hint.
func (s Shape) tiling() tiling {
	var best tiling
	for high := tileSize; high >= 1; high /= 2 {
		wide := tileSize / high
		g := tiling{high: high, wide: wide, ins: ceilDiv(s.Cols, wide), outs: ceilDiv(s.Rows, high)}
		if best.high == 0 || g.ins+g.outs < best.ins+best.outs {
			best = g
		}
	}
	return best
}

// power returns the power of Z at which the weight in row i and column j of a tile stands. Entry j
// of a mask stands at Z^j, so the product of row i stands at power(i, 0).
func (g tiling) power(i, j int) int { return g.wide*i + g.wide - 1 - j }

// resultBytes returns the length of the result of one row of tiles.
func (g tiling) resultBytes() int { return wideBytes(g.high * Batch) }

// checkRow returns [ErrLongRow] if the square of a row is beyond the bound.
func checkRow(row int, square, bound int64) error {
	if square > bound {
		return fmt.Errorf("%w: the squares of row %d sum to %d, and this shape allows %d",
			ErrLongRow, row, square, bound)
	}
	return nil
}

// rowSquare returns the sum of the squares of int8 weights.
func rowSquare(row []byte) int64 {
	sum := int64(0)
	for _, w := range row {
		sum += int64(int8(w)) * int64(int8(w))
	}
	return sum
}

func ceilDiv(n, d int) int { return (n + d - 1) / d }

func roundUp(n, d int) int { return ceilDiv(n, d) * d }
