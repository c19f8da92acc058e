package mask

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/cores"
)

const (
	// A narrow residue is multiplied as two limbs of limbBits. The sum of limbCols products of a
	// weight and a limb fits an int32.
	limbBits = tBits / 2
	limbCols = 2048

	// Work is counted in products of a weight and a pair of int16. Less than sharedWork, about 0.1
	// ms, is not worth waking a worker for; more is cut into pieces of pieceWork.
	sharedWork = 1 << 20
	pieceWork  = 1 << 18
)

// operands are the right-hand side of a product.
type operands struct {
	// x has an even number of vectors, padded like the rows of the matrix.
	x        []int16
	residues []uint32
}

// blockScratch is the memory for the product of one block of rows.
type blockScratch struct {
	sums   [2 * Batch * blockRows]int32
	totals [Batch * blockRows]int64
	panel  panel
}

//nolint:gochecknoglobals // All matrices share their scratch memory, which carries no state.
var (
	operandCache cache[operands]
	blockCache   cache[blockScratch]
)

// Product sets y to the products of the matrix and the vectors in x, which lie one after the other.
// The products are exact for vectors that were scaled to [InputLength] and rounded, and are
// unspecified for longer ones. The time does not depend on x.
func (m *Matrix) Product(pool *cores.Pool, y, x []int32) {
	rows, cols := m.shape.Rows, m.shape.Cols
	in := operandCache.get()
	defer operandCache.put(in)
	for len(x) >= cols {
		vectors := min(len(x)/cols, 2*Batch)
		padded := resize(&in.x, roundUp(vectors, 2)*m.stride)
		for v := range vectors {
			m.engine.narrow(padded[v*m.stride:][:cols], x[v*cols:][:cols])
		}
		m.productBlocks(pool, y[:vectors*rows], padded)
		clear(padded)
		x, y = x[vectors*cols:], y[vectors*rows:]
	}
}

// productBlocks multiplies up to 2*Batch padded vectors. The padding meets weights of zero, so its
// contents do not matter.
func (m *Matrix) productBlocks(pool *cores.Pool, y []int32, x []int16) {
	rows, vectors := m.shape.Rows, len(x)/m.stride
	m.eachPiece(pool, vectors/2, func(s *blockScratch, from, to int) {
		sums := s.sums[:vectors*blockRows]
		for first := from; first < to; first += blockRows {
			m.engine.dot(sums, m.rows(first, blockRows), x, m.stride, m.stride, &s.panel)
			for v := range len(y) / rows {
				copy(y[v*rows:][first:rows], sums[v*blockRows:][:blockRows])
			}
		}
		clear(sums)
	})
}

// Multiply answers a request with 1 to [Batch] masked vectors, and appends the response to dst. It
// returns [ErrMessage] for a malformed request.
func (m *Matrix) Multiply(pool *cores.Pool, dst, request []byte, vectors int) ([]byte, error) {
	if vectors < 1 || vectors > Batch {
		return dst, fmt.Errorf("%w: %d vectors instead of 1 to %d", ErrMessage, vectors, Batch)
	}
	requestBytes, responseBytes := m.shape.MultiplyBytes(vectors)
	if err := checkLength(request, requestBytes); err != nil {
		return dst, err
	}
	in := operandCache.get()
	defer operandCache.put(in)
	limbs, residues := resize(&in.x, 2*vectors*m.stride), resize(&in.residues, m.shape.Cols)
	for v := range vectors {
		if unpackVector(residues, request[v*vectorBytes(len(residues)):]) != 0 {
			return dst, errResidue
		}
		low, high := limbs[2*v*m.stride:][:len(residues)], limbs[(2*v+1)*m.stride:][:len(residues)]
		for j, u := range residues {
			low[j], high[j] = int16(u&(1<<limbBits-1)), int16(u>>limbBits)
		}
	}
	dst, response := extend(dst, responseBytes)
	m.eachPiece(pool, vectors, func(s *blockScratch, from, to int) {
		for first := from; first < to; first += blockRows {
			m.multiplyBlock(s, response, limbs, first)
		}
	})
	return dst, nil
}

// multiplyBlock writes the part of a response that comes from one block of rows.
func (m *Matrix) multiplyBlock(s *blockScratch, response []byte, limbs []int16, first int) {
	vectors, block := len(limbs)/m.stride/2, m.rows(first, blockRows)
	sums, totals := s.sums[:2*vectors*blockRows], s.totals[:vectors*blockRows]
	clear(totals)
	for col := 0; col < m.stride; col += limbCols {
		m.engine.dot(sums, block[col:], limbs[col:], m.stride, min(limbCols, m.stride-col), &s.panel)
		for v := range vectors {
			total, sum := (*[blockRows]int64)(totals[v*blockRows:]), sums[2*v*blockRows:][:2*blockRows]
			for i := range total {
				total[i] += int64(sum[i]) + int64(sum[blockRows+i])<<limbBits
			}
		}
	}
	var residues [blockRows]uint32
	for v := range vectors {
		for i, total := range (*[blockRows]int64)(totals[v*blockRows:]) {
			residues[i] = signedT(total)
		}
		packVector(response[v*vectorBytes(m.shape.Rows)+vectorBytes(first):],
			residues[:min(blockRows, m.shape.Rows-first)])
	}
}

// eachPiece calls do for ranges of rows that start at a block and together cover the matrix.
func (m *Matrix) eachPiece(pool *cores.Pool, pairs int, do func(s *blockScratch, from, to int)) {
	rows, step := m.shape.Rows, m.shape.Rows
	if pool.Cores() > 1 && rows >= sharedWork/(pairs*m.stride) {
		step = roundUp(ceilDiv(pieceWork, pairs*m.stride), blockRows)
	}
	pool.EachSeat(ceilDiv(rows, step), func(_, i int) {
		s := blockCache.get()
		defer blockCache.put(s)
		do(s, i*step, min((i+1)*step, rows))
	})
}
