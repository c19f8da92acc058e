package garble

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/forest"
)

const (
	// Version identifies the compilation and the garbling, byte for byte.
	Version = 1
	// InputName is the name of a request's only input, which holds the question.
	InputName = "garbled"

	// RowBytesMax bounds the answer to one row.
	RowBytesMax = 64 << 20
	// PartBytes is the size of the parts in which an answer is sent. A call has as many rows as fit
	// into one part, or a single row.
	PartBytes = 8 << 20

	// A score has from answerBitsMin to answerBitsMax bits, and a client tells grains values apart
	// within each of their steps.
	answerBitsMin, answerBitsMax = 8, 16
	grains                       = 8
)

var (
	// ErrInvalid is returned for malformed sizes, questions and answers. It never depends on a row.
	ErrInvalid = errors.New("invalid garbled data")
	// ErrTooLarge is returned if the answer to a row would exceed [RowBytesMax].
	ErrTooLarge = errors.New("a garbled answer would exceed 64 MiB")
)

// A Nonce makes the garbling of an answer unique.
type Nonce [32]byte

// Sizes are the public dimensions of a [Program], each rounded up to three significant bits.
type Sizes struct{ Wires, Nodes, Steps int }

// A Face is all that a client knows of a garbled forest. It is immutable.
type Face struct {
	Sizes

	module     abi.Digest
	columns    []forest.Column
	scores     int
	answerBits int

	// digits and comparators are those of all columns, and blocks is the length of a row's answer.
	digits, comparators, blocks int
	// offsets has the multiples of the point that stands for a digit of 1.
	offsets multiples
}

// NewFace checks the sizes that a module states for its forest. scores is the number of its
// outputs.
func NewFace(
	module abi.Digest, shape *forest.Shape, scores, answerBits int, sizes Sizes,
) (*Face, error) {
	// These sums are bounded before they become an int, which can have 32 bits.
	var keyBits, comparators, gates int64
	for _, c := range shape.Columns {
		n, width := int64(comparatorsOf(c)), int64(c.Bits)
		keyBits += width
		comparators += n
		gates += 2*width*(n+1) + n
	}

	switch {
	case scores < 1 || scores > forest.ScoresMax:
		return nil, fmt.Errorf("%w: %d outputs", ErrInvalid, scores)
	case answerBits < answerBitsMin || answerBits > answerBitsMax:
		return nil, fmt.Errorf("%w: scores of %d bits", ErrInvalid, answerBits)
	case int64(sizes.Wires) < max(2, comparators), sizes.Steps < 1,
		sizes.Steps > min(sizes.Nodes, sizes.Wires):
		return nil, fmt.Errorf("%w: no forest has %d wires, %d nodes and %d steps", ErrInvalid,
			sizes.Wires, sizes.Nodes, sizes.Steps)
	case max(gates, int64(sizes.Wires), int64(sizes.Nodes)) > blocksMax:
		return nil, ErrTooLarge
	}

	f := &Face{
		Sizes: sizes, module: module, columns: slices.Clone(shape.Columns), scores: scores,
		answerBits: answerBits, digits: int(keyBits+digitBits-1) / digitBits,
		comparators: int(comparators),
	}
	f.blocks = headerBlocks + f.digits*radix*digitBits + int(gates) + (2*f.Nodes+1)*f.edgeBlocks()
	for _, l := range slices.Concat(copyLayers(f.Wires), shuffleLayers(f.Wires)) {
		f.blocks += l.switches()
	}
	if f.blocks > blocksMax {
		return nil, fmt.Errorf("%w: it has %d MB", ErrTooLarge, int64(f.blocks)*blockBytes/1e6)
	}

	f.offsets.set(hashToPoint(module))
	return f, nil
}

// An answer begins with the nonce, the AES key and the point R, at these blocks.
const (
	nonceBlock, keyBlock, pointBlock, headerBlocks = 0, 2, 3, 5

	blocksMax = RowBytesMax / blockBytes
)

// An edge has words of 32 bits: the key of the next node, its slot, its wire, and a value for each
// score.
const slotWord, wireWord, valueWord = 4, 5, 6

// edgeBlocks returns the length of an edge.
func (f *Face) edgeBlocks() int { return (valueWord + f.scores + 3) / 4 }

// comparatorsOf returns the public number of a column's comparators.
func comparatorsOf(c forest.Column) int { return 1 << (2 * c.Weight) }

// QuestionBytes returns the length of the question for one row.
func (f *Face) QuestionBytes() int { return f.digits * pointBytes }

// AnswerBytes returns the length of the answer to one row.
func (f *Face) AnswerBytes() int { return f.blocks * blockBytes }

// RowsMax returns the most rows of a call.
func (f *Face) RowsMax() int { return max(1, PartBytes/f.AnswerBytes()) }

// WorkBytes bounds a member's memory for garbling a row, beside the answer and the Program.
func (f *Face) WorkBytes() int {
	const digitBytes, wireBytes, fixedBytes = 5 << 10, 128, 64 << 10
	nodeBytes := blockBytes*f.edgeBlocks() + 4
	return f.digits*digitBytes + f.Wires*wireBytes + f.Nodes*nodeBytes + fixedBytes
}

// MemberTime estimates a member's CPU time for one row, on the machine of the benchmarks. It
// includes hashing and sending the answer, but not the fixed costs of a call.
func (f *Face) MemberTime() time.Duration {
	const perDigit, perBlock = 60 * time.Microsecond, 50 * time.Nanosecond
	return time.Duration(f.digits)*perDigit + time.Duration(f.blocks)*perBlock
}

// WalkTime returns the budget to which a client pads [Walk.Run].
//
// A dishonest member chooses the walk's addresses, and can make only some rows miss the caches. The
// budget must therefore cover the worst answer, which BenchmarkWorstWalk measures.
func (f *Face) WalkTime() time.Duration {
	// A step can miss the caches for the page tables as well as for its edge. That happens in the
	// first steps of any answer, and in all steps of a large one.
	const start, smallBytesMax = 100 * time.Microsecond, 10 << 20

	perBlock := 500 * time.Nanosecond
	if f.AnswerBytes() > smallBytesMax {
		perBlock *= 2
	}
	return start + time.Duration(f.Steps*f.edgeBlocks())*perBlock
}

// step returns the range of a score's uniform error, in units of 2^-forest.Frac.
func (f *Face) step() int64 { return 2 << (forest.Frac - f.answerBits) }

// ErrorBound returns the largest difference between an opened score and the forest's.
func (f *Face) ErrorBound() float64 {
	return math.Ldexp(float64(f.step()/2+f.step()/grains/2), -forest.Frac)
}

// QuestionDigest returns the digest of a call's question, which is those of its rows in order.
func QuestionDigest(question []byte) abi.Digest {
	return abi.LabelledDigest("cerberus garbled question v1", question)
}

// Statement returns the digest that a member signs, from those of the seal's record, the question
// and the answer. The record names the module.
func Statement(record, question, answer abi.Digest) abi.Digest {
	return abi.LabelledDigest("cerberus garbled answer v1", record[:], question[:], answer[:])
}
