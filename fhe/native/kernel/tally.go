package kernel

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// Op is an operation of this package.
type Op string

// The operations. OpAdd stands for [Prime.Sub], too.
const (
	OpForward          Op = "forward"
	OpForwardLazy      Op = "forward lazy"
	OpForwardCentred   Op = "forward centred"
	OpForwardConverted Op = "forward converted"
	OpInverse          Op = "inverse"
	OpAdd              Op = "add"
	OpMul              Op = "mul"
	OpScale            Op = "scale"
	OpDot              Op = "dot"
	OpDotTwo           Op = "dot two"
	OpSubScale         Op = "subscale"
	OpSubScaleAdd      Op = "subscale add"
	OpCentre           Op = "centre"
	OpSplit            Op = "split"
	OpConvert          Op = "convert"
	OpPermute          Op = "permute"
)

// Call is a kind of call. Terms are those of an inner product, or the primes of a [Basis] that is
// split or converted; 1 for other operations.
type Call struct {
	Op    Op
	Terms int
}

// Tally counts, for each kind of call, the residues of a vector that it sets: a transform of degree
// N counts N, and so does an inner product with two results. Primes that it makes compute nothing,
// so that work can be counted without doing it. It is not safe for concurrent use.
type Tally map[Call]int64

// Prime returns a prime that counts its calls and leaves destinations as they are.
func (t Tally) Prime(q uint64, logN int) (*Prime, error) {
	m, err := rns.NewModulus(q)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPrime, err)
	}
	return &Prime{modulus: m, logN: logN, do: counting{t}}, nil
}

// Automorphism returns one that counts.
func (t Tally) Automorphism(logN int) *Automorphism {
	return &Automorphism{blocks: make([]uint32, 1<<(logN-3)), tally: t}
}

// Transforms returns the residues of all transforms.
func (t Tally) Transforms() int64 {
	sum := int64(0)
	for c, count := range t {
		switch c.Op {
		case OpForward, OpForwardLazy, OpForwardCentred, OpForwardConverted, OpInverse:
			sum += count
		default:
		}
	}
	return sum
}

// Products returns the products of two residues outside transforms. Those that prepare a change of
// basis or end a division are left out, as in the closed forms of package squeeze; carrying a
// residue from one prime to another counts as one.
func (t Tally) Products() int64 {
	sum := int64(0)
	for c, count := range t {
		switch c.Op {
		case OpMul, OpScale, OpDot, OpCentre, OpForwardCentred, OpConvert, OpForwardConverted:
			sum += count * int64(c.Terms)
		case OpDotTwo:
			sum += 2 * count * int64(c.Terms)
		default:
		}
	}
	return sum
}

// counting is arithmetic that counts and does nothing.
type counting struct{ tally Tally }

func (c counting) note(op Op, terms int, dst []uint64) {
	c.tally[Call{op, terms}] += int64(len(dst))
}

func (c counting) forward(dst, _ []uint64)     { c.note(OpForward, 1, dst) }
func (c counting) forwardLazy(dst, _ []uint64) { c.note(OpForwardLazy, 1, dst) }
func (c counting) inverse(dst, _ []uint64)     { c.note(OpInverse, 1, dst) }

func (c counting) forwardConverted(dst []uint64, y [][]uint64, _, _ []uint64, _ *Conversion) {
	c.note(OpForwardConverted, len(y), dst)
}

func (c counting) forwardCentred(dst, _ []uint64, _, _ uint64, _ []uint64) {
	c.note(OpForwardCentred, 1, dst)
}

func (c counting) add(dst, _, _ []uint64)                { c.note(OpAdd, 1, dst) }
func (c counting) sub(dst, _, _ []uint64)                { c.note(OpAdd, 1, dst) }
func (c counting) mul(dst, _, _ []uint64)                { c.note(OpMul, 1, dst) }
func (c counting) scale(dst, _ []uint64, _ uint64)       { c.note(OpScale, 1, dst) }
func (c counting) dot(dst []uint64, a, _ [][]uint64)     { c.note(OpDot, len(a), dst) }
func (c counting) subScale(dst, _, _ []uint64, _ uint64) { c.note(OpSubScale, 1, dst) }

func (c counting) dotTwo(dst0, _ []uint64, a, _, _ [][]uint64) {
	c.note(OpDotTwo, len(a), dst0)
}

func (c counting) dotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	c.dotTwo(dst0, dst1, a, b0, b1)
}

func (c counting) subScaleAdd(dst, _, _ []uint64, _ uint64, _ []uint64) {
	c.note(OpSubScaleAdd, 1, dst)
}

func (c counting) centre(dst, _ []uint64, _, _ uint64) { c.note(OpCentre, 1, dst) }

func (c counting) combine(dst []uint64, y [][]uint64, _, _ []uint64, _, _ uint64) {
	c.note(OpConvert, len(y), dst)
}

func (c counting) split(y [][]uint64, v []uint64, _ [][]uint64, _ *Basis) {
	c.note(OpSplit, len(y), v)
}
