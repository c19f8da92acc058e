package kernel

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// NarrowBits bounds narrow primes: they lie less than 1/16 below 2^NarrowBits.
	NarrowBits = 30
	// NarrowLanes is how many positions a narrow vector has for each term.
	NarrowLanes = 8
	// narrowChunk is how many products of two residues, and one folded sum, a word holds.
	narrowChunk = 15
)

// Narrow sums products modulo a prime whose residues take 32 bits each. A table that is too large
// for any cache is read in half the time, and the products need no reduction one by one.
type Narrow struct {
	// q is the prime, one its Shoup companion of 1.
	q, one uint64
	// carry is 2^32 modulo the prime: folding a sum adds its upper half times that to the lower one.
	carry uint64
	sum   func(n *Narrow, dst []uint64, x []uint32, y [][]uint32)
}

// NewNarrow makes the constants of a prime between 15/16 of 2^[NarrowBits] and that. It returns
// [ErrPrime] for others and [ErrPath].
func NewNarrow(path Path, q uint64) (*Narrow, error) {
	if err := path.Check(); err != nil {
		return nil, err
	}
	m, err := rns.NewModulus(q)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPrime, err)
	}
	const above = 1 << NarrowBits
	if q > above || q < above/16*15 {
		return nil, fmt.Errorf("%w: %d is not just below 2^%d", ErrPrime, q, NarrowBits)
	}
	return &Narrow{q: q, one: m.Shoup(1), carry: m.Reduce(1 << 32), sum: narrowSums(path)}, nil
}

// Dot multiplies a vector with one or several others. A vector has [NarrowLanes] reduced residues
// for each term. dst gets as many for each of the others: at every position, the sum over all terms
// of the products there.
func (n *Narrow) Dot(dst []uint64, x []uint32, y ...[]uint32) {
	bad := len(x) == 0 || len(x)%NarrowLanes != 0 || len(dst) != len(y)*NarrowLanes
	for _, v := range y {
		bad = bad || len(v) != len(x)
	}
	if bad {
		broken("narrow vectors of unequal or invalid length")
	}
	n.sum(n, dst, x, y)
}

// reduce returns x modulo the prime.
func (n *Narrow) reduce(x uint64) uint64 { return below(shoup(x, 1, n.one, n.q), n.q) }

// fold returns a number below 2^60 that is x modulo the prime: carry is below 2^28.
func (n *Narrow) fold(x uint64) uint64 { return x>>32*n.carry + x&(1<<32-1) }

// narrowPortable is [Narrow.Dot] in Go.
func narrowPortable(n *Narrow, dst []uint64, x []uint32, y [][]uint32) {
	for i, v := range y {
		n.dot((*[NarrowLanes]uint64)(dst[i*NarrowLanes:]), x, v)
	}
}

func (n *Narrow) dot(dst *[NarrowLanes]uint64, x, y []uint32) {
	var s0, s1, s2, s3, s4, s5, s6, s7 uint64
	for len(x) > 0 {
		part := min(len(x), narrowChunk*NarrowLanes)
		a, b := x[:part], y[:part]
		x, y = x[part:], y[part:]
		for len(a) >= NarrowLanes && len(b) >= NarrowLanes {
			s0 += uint64(a[0]) * uint64(b[0])
			s1 += uint64(a[1]) * uint64(b[1])
			s2 += uint64(a[2]) * uint64(b[2])
			s3 += uint64(a[3]) * uint64(b[3])
			s4 += uint64(a[4]) * uint64(b[4])
			s5 += uint64(a[5]) * uint64(b[5])
			s6 += uint64(a[6]) * uint64(b[6])
			s7 += uint64(a[7]) * uint64(b[7])
			a, b = a[NarrowLanes:], b[NarrowLanes:]
		}
		s0, s1, s2, s3 = n.fold(s0), n.fold(s1), n.fold(s2), n.fold(s3)
		s4, s5, s6, s7 = n.fold(s4), n.fold(s5), n.fold(s6), n.fold(s7)
	}
	*dst = [...]uint64{
		n.reduce(s0), n.reduce(s1), n.reduce(s2), n.reduce(s3),
		n.reduce(s4), n.reduce(s5), n.reduce(s6), n.reduce(s7),
	}
}
