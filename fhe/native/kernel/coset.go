package kernel

import (
	"fmt"
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// Coset evaluates integer polynomials modulo a prime at the roots of X^N + x^N: position i holds
// the value at x*psi^(2*rev(i)+1). The shift x is part of the twiddle factors and the reduction of
// the integers is part of the first pass, so that both cost next to nothing.
//
// A polynomial in X^gap has runs of gap equal values. It can be given by its N/gap coefficients, at
// least [ShortMin], and then gets one value for each run from a transform of that length.
//
// The vectors of a Coset hold elements: residues in the form that its path multiplies fastest.
// Elements may be copied and rearranged, and the word 0 is the element 0; [Coset.Residues] converts
// them for all other uses. Cosets of one [Prime] have the same elements.
type Coset struct {
	// byGap[k] transforms polynomials in X^(2^k).
	byGap []cosetArithmetic
	prime *Prime
}

// ShortMin is the length of the shortest transform of a [Coset].
const ShortMin = 1 << minLogDegree

// cosetArithmetic is a path's implementation of a [Coset] for one length of transforms.
type cosetArithmetic interface {
	forwardSigned(dst []uint64, src []int64)
	forwardLifted(dst, src []uint64, from uint64)
	reduceSigned(dst []uint64, src []int64)
	reduceLifted(dst, src []uint64, from uint64)
	residues(dst, src []uint64)
	dot(dst []uint64, a, b [][]uint64)
	dotRepeated(dst []uint64, a, b [][]uint64)
	combineElements(dst []uint64, a [][]uint64, by []uint64)
}

// NewCoset computes the tables for the shift x, with the path and the ring degree of p. It returns
// [ErrPrime] unless the prime has exactly [PrimeBits] bits.
func NewCoset(p *Prime, x uint64) (*Coset, error) {
	m := p.modulus
	if bits.Len64(m.Value()) != PrimeBits {
		return nil, fmt.Errorf("%w: a coset modulo %d", ErrPrime, m.Value())
	}
	table, err := rns.NewTable(m, p.logN)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPrime, err)
	}
	// A node that splits a block into halves of n coefficients also multiplies by x^n.
	factors, power := twiddles(table, table.Psi()), m.Reduce(x)
	for first := len(factors) / 2; first > 0; first /= 2 {
		for i := first; i < 2*first; i++ {
			factors[i] = m.Mul(factors[i], power)
		}
		power = m.Mul(power, power)
	}
	// A short transform consists of the upper levels of the same tree.
	c := &Coset{prime: p}
	for n := len(factors); n >= ShortMin; n /= 2 {
		c.byGap = append(c.byGap, newCosetArithmetic(p, factors[:n]))
	}
	return c, nil
}

// Forward transforms coefficients of any size.
func (c *Coset) Forward(dst []uint64, src []int64) {
	c.transform(len(dst), len(src)).forwardSigned(dst, src)
}

// ForwardLifted transforms coefficients that are given as residues modulo from, which is below
// 2^[PrimeBits]: a residue r stands for itself below floor(from/2), and otherwise for r-from.
func (c *Coset) ForwardLifted(dst, src []uint64, from uint64) {
	checkSource(from)
	c.transform(len(dst), len(src)).forwardLifted(dst, src, from)
}

// Reduce sets dst to the elements of integers of any size, without a transform.
func (c *Coset) Reduce(dst []uint64, src []int64) {
	check(dst)
	if len(src) != len(dst) {
		broken("vectors of unequal length")
	}
	c.byGap[0].reduceSigned(dst, src)
}

// ReduceLifted is Reduce for integers that are given as for [Coset.ForwardLifted].
func (c *Coset) ReduceLifted(dst, src []uint64, from uint64) {
	check(dst, src)
	checkSource(from)
	c.byGap[0].reduceLifted(dst, src, from)
}

// Residues converts elements to reduced residues.
func (c *Coset) Residues(dst, src []uint64) {
	check(dst, src)
	c.byGap[0].residues(dst, src)
}

// Combine is [Prime.Combine] for elements. The constants are reduced residues.
func (c *Coset) Combine(dst []uint64, a [][]uint64, by []uint64) {
	if len(a) == 0 || len(a) != len(by) || len(a) > BasisMax {
		broken("a combination has too few or too many terms")
	}
	check(dst, a...)
	for _, x := range by {
		c.prime.checkReduced(x)
	}
	c.byGap[0].combineElements(dst, a, by)
}

// Dot is [Prime.Dot] for elements.
func (c *Coset) Dot(dst []uint64, a, b [][]uint64) {
	checkTerms(a, b)
	check(dst, a...)
	check(dst, b...)
	c.byGap[0].dot(dst, a, b)
}

// DotRepeated is [Coset.Dot] for repeated vectors a, such as the values of polynomials in
// X^[Repeats]: entry i of one stands for the [Repeats] entries from i*[Repeats] on.
func (c *Coset) DotRepeated(dst []uint64, a, b [][]uint64) {
	checkTerms(a, b)
	check(dst, b...)
	for _, v := range a {
		if len(v) != len(dst)/Repeats {
			broken("a repeated vector's length does not match the destination")
		}
	}
	c.byGap[0].dotRepeated(dst, a, b)
}

// transform returns the transform for vectors of the given lengths, and panics if there is none.
func (c *Coset) transform(dst, src int) cosetArithmetic {
	degree := 1 << c.prime.logN
	if dst != src || dst < ShortMin || dst > degree || dst&(dst-1) != 0 {
		broken("no transform has the length of a vector")
	}
	return c.byGap[bits.TrailingZeros(uint(degree/dst))]
}

func checkSource(from uint64) {
	if from>>PrimeBits != 0 {
		broken("the source modulus is out of range")
	}
}

// newPortableCoset returns the portable path, whose elements are reduced residues.
func newPortableCoset(m rns.Modulus, factors []uint64) *portable {
	q := m.Value()
	return &portable{
		q: q, one: m.Shoup(1), modulus: m, wide: newWideReducer(q), down: newNodes(m, factors),
	}
}

func (p *portable) forwardSigned(dst []uint64, src []int64) {
	p.reduceSigned(dst, src)
	p.forward(dst, dst)
}

func (p *portable) forwardLifted(dst, src []uint64, from uint64) {
	p.reduceLifted(dst, src, from)
	p.forward(dst, dst)
}

func (p *portable) residues(dst, src []uint64) { copy(dst, src) }

func (p *portable) combineElements(dst []uint64, a [][]uint64, by []uint64) {
	p.combine(dst, a, a[0], by, 0, 0)
}

func (p *portable) reduceLifted(dst, src []uint64, from uint64) {
	src, shift := src[:len(dst)], p.q-from
	for i, x := range src {
		dst[i] = x + shift&uint64(int64(from>>1-1-x)>>63)
	}
}

func (p *portable) reduceSigned(dst []uint64, src []int64) {
	// The least multiple of q above 2^63 makes a negative word positive.
	src, q, one := src[:len(dst)], p.q, p.one
	above := (1<<63/q + 1) * q
	for i, x := range src {
		dst[i] = below(shoup(uint64(x)+above&uint64(x>>63), 1, one, q), q)
	}
}
