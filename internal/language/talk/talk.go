// Package talk implements LanguageService.Talk for client and node: its frames and the price of a
// call.
//
// One token takes a round trip for each matrix, so the package encodes the messages TalkRequest and
// TalkResponse itself. A frame is one write, and its data is read straight into the caller's
// buffer. A node can also check the header of a call before it reads any of its data. The bytes are
// those that a generated client sends and expects.
package talk

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// FrameBytes bounds the data of one frame.
const FrameBytes = 704 << 10

// block is the number of slots whose work is one unit, and of the masks of one preparation.
const block = 64

// Work returns the cost of a call with a matrix of g, in 2^-32 units and rounded up. vectors is the
// number of multiplied vectors, or 0 for a preparation. A unit is the work for 64 slots with their
// outputs, of which preparation is three quarters.
func Work(g *graph.Graph, matrix, vectors int) uint64 {
	m := g.Matrices[matrix]
	quarters := uint64(vectors)
	if vectors == 0 {
		quarters = 3 * block
	}
	unit := 4 * block * uint64(g.Weights())
	hi, lo := bits.Mul64(quarters*uint64(m.Rows)*uint64(m.Cols), 1<<32)
	work, rest := bits.Div64(hi, lo, unit)
	return work + min(rest, 1)
}
