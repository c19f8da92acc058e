package kernel

import (
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

const (
	// PrimeBits bounds the primes: they lie below 2^PrimeBits.
	PrimeBits = 50
	// LazyBits bounds lazy residues.
	LazyBits = 52
	// Lanes divides the length of every vector.
	Lanes = 64
	// Repeats is how many neighbours a residue of a repeated vector stands for.
	Repeats = 16
	// TermsMax bounds the terms of an inner product.
	TermsMax = 64
	// minLogDegree and maxLogDegree bound log2 of the ring degree.
	minLogDegree = 10
	maxLogDegree = 16
)

// ErrPrime is returned for a prime or a ring degree that no path here can compute with.
var ErrPrime = errors.New("outside the range of the native engine")

// Prime is arithmetic modulo one prime on vectors of residues.
type Prime struct {
	modulus rns.Modulus
	logN    int
	do      arithmetic
	// tiles may be nil.
	tiles tiler
}

// arithmetic is what a path does modulo one prime. Operands were checked. A path implements what
// it is faster at and embeds [portable] for the rest.
type arithmetic interface {
	transformer
	multiplier
	converter
	add(dst, a, b []uint64)
	sub(dst, a, b []uint64)
}

// transformer is the number-theoretic transform of a path.
type transformer interface {
	forward(dst, src []uint64)
	// forwardLazy may return lazy residues.
	forwardLazy(dst, src []uint64)
	inverse(dst, src []uint64)
}

// fusedTransformer is a path that can centre or combine in the first pass of a lazy forward
// transform, and prefetch next in the others.
type fusedTransformer interface {
	forwardCentred(dst, src []uint64, from, edge uint64, next []uint64)
	forwardConverted(dst []uint64, y [][]uint64, v, next []uint64, c *Conversion)
}

// multiplier is what a path does to multiply.
type multiplier interface {
	mul(dst, a, b []uint64)
	// scale multiplies by a reduced constant.
	scale(dst, a []uint64, c uint64)
	// dot sums a[k]*b[k] over k; a is lazy.
	dot(dst []uint64, a, b [][]uint64)
	// dotTwo does it for two lists of right operands at once.
	dotTwo(dst0, dst1 []uint64, a, b0, b1 [][]uint64)
	// dotTwoRepeated does it for repeated vectors a.
	dotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64)
	// subScale returns (a-b)*c, and subScaleAdd (a-b)*c+d; b is lazy.
	subScale(dst, a, b []uint64, c uint64)
	subScaleAdd(dst, a, b []uint64, c uint64, d []uint64)
}

// converter is what a path does to change the basis of integers.
type converter interface {
	// centre returns x, or x-from where x >= edge, for the x of src in [0, from).
	centre(dst, src []uint64, from, edge uint64)
	// combine returns the sum of y[i]*by[i], v*byV and plus, for y[i] below 2^PrimeBits and v up to
	// len(y).
	combine(dst []uint64, y [][]uint64, v []uint64, by []uint64, byV, plus uint64)
	// split sets y[i] to (x[i]+half[i])*inverse[i] modulo prime i of the basis, and v to the integer
	// part of the sum over i, ascending, of y[i]/q_i: each a division of float64 that is then added,
	// both rounded to nearest.
	split(y [][]uint64, v []uint64, x [][]uint64, b *Basis)
}

// NewPrime computes the tables of a prime for the ring degree 2^logN. It returns [ErrPrime] if the
// prime is not below 2^[PrimeBits] or not 1 modulo twice the degree, and [ErrPath].
func NewPrime(path Path, q uint64, logN int) (*Prime, error) {
	t, err := newRoots(path, q, logN, logN)
	if err != nil {
		return nil, err
	}
	do := newArithmetic(path, t)
	return &Prime{modulus: t.modulus, logN: logN, do: do, tiles: newTiler(do, 1<<logN)}, nil
}

// roots are the constants from which a path computes its tables.
type roots struct {
	modulus rns.Modulus
	logN    int
	// down has the factor of each node of the transform's tree, see [twiddles], and up its inverse.
	down, up []uint64
	// division is the factor that ends the inverse transform.
	division uint64
}

// newRoots checks the arguments of [NewPrime], and returns the roots for a tree of that height.
func newRoots(path Path, q uint64, logN, height int) (*roots, error) {
	if err := path.Check(); err != nil {
		return nil, err
	}
	if q>>PrimeBits != 0 || logN < minLogDegree || logN > maxLogDegree {
		return nil, fmt.Errorf("%w: prime %d, ring degree 2^%d", ErrPrime, q, logN)
	}
	m, err := rns.NewModulus(q)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPrime, err)
	}
	table, err := rns.NewTable(m, height)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrPrime, err)
	}
	return &roots{
		modulus: m, logN: logN, division: m.Pow(1<<height, q-2),
		down: twiddles(table, table.Psi()), up: twiddles(table, m.Pow(table.Psi(), q-2)),
	}, nil
}

// Modulus returns the prime.
func (p *Prime) Modulus() rns.Modulus { return p.modulus }

// Forward transforms coefficients. Both vectors have N entries.
func (p *Prime) Forward(dst, src []uint64) {
	p.checkDegree(dst)
	check(dst, src)
	p.do.forward(dst, src)
}

// ForwardLazy transforms coefficients and may return lazy residues, which is faster.
func (p *Prime) ForwardLazy(dst, src []uint64) {
	p.checkDegree(dst)
	check(dst, src)
	p.do.forwardLazy(dst, src)
}

// Inverse undoes Forward.
func (p *Prime) Inverse(dst, src []uint64) {
	p.checkDegree(dst)
	check(dst, src)
	p.do.inverse(dst, src)
}

// Add sets dst to a+b.
func (p *Prime) Add(dst, a, b []uint64) {
	check(dst, a, b)
	p.do.add(dst, a, b)
}

// Sub sets dst to a-b.
func (p *Prime) Sub(dst, a, b []uint64) {
	check(dst, a, b)
	p.do.sub(dst, a, b)
}

// Mul sets dst to a*b.
func (p *Prime) Mul(dst, a, b []uint64) {
	check(dst, a, b)
	p.do.mul(dst, a, b)
}

// Scale sets dst to a*c, c being reduced.
func (p *Prime) Scale(dst, a []uint64, c uint64) {
	check(dst, a)
	p.checkReduced(c)
	p.do.scale(dst, a, c)
}

// Dot sets dst to the sum of a[k]*b[k] over 1 to [TermsMax] terms; a may be lazy.
func (p *Prime) Dot(dst []uint64, a, b [][]uint64) {
	checkTerms(a, b)
	check(dst, a...)
	check(dst, b...)
	p.do.dot(dst, a, b)
}

// DotTwo sets dst0 to the sum of a[k]*b0[k] and dst1 to that of a[k]*b1[k], as Dot does; neither
// destination may be an operand.
func (p *Prime) DotTwo(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	checkTerms(a, b0)
	checkTerms(a, b1)
	check(dst0, dst1)
	check(dst0, a...)
	check(dst0, b0...)
	check(dst0, b1...)
	p.do.dotTwo(dst0, dst1, a, b0, b1)
}

// DotTwoRepeated is [Prime.DotTwo] for repeated vectors a: entry i of one stands for the [Repeats]
// entries from i*[Repeats] on.
func (p *Prime) DotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	checkTerms(a, b0)
	checkTerms(a, b1)
	check(dst0, dst1)
	check(dst0, b0...)
	check(dst0, b1...)
	for _, v := range a {
		if len(v) != len(dst0)/Repeats {
			broken("a repeated vector's length does not match the destination")
		}
	}
	p.do.dotTwoRepeated(dst0, dst1, a, b0, b1)
}

// Combine sets dst to the sum of a[k]*by[k] over 1 to [BasisMax] terms; the constants are reduced.
func (p *Prime) Combine(dst []uint64, a [][]uint64, by []uint64) {
	if len(a) == 0 || len(a) != len(by) || len(a) > BasisMax {
		broken("a combination has too few or too many terms")
	}
	check(dst, a...)
	for _, c := range by {
		p.checkReduced(c)
	}
	p.do.combine(dst, a, a[0], by, 0, 0)
}

// SubScale sets dst to (a-b)*c; b may be lazy, c is reduced. It ends a division by a modulus.
func (p *Prime) SubScale(dst, a, b []uint64, c uint64) {
	check(dst, a, b)
	p.checkReduced(c)
	p.do.subScale(dst, a, b, c)
}

// SubScaleAdd sets dst to (a-b)*c+d; b may be lazy, c is reduced.
func (p *Prime) SubScaleAdd(dst, a, b []uint64, c uint64, d []uint64) {
	check(dst, a, b, d)
	p.checkReduced(c)
	p.do.subScaleAdd(dst, a, b, c, d)
}

// Centre takes residues modulo another prime, from, as integers and reduces them: those from edge
// on stand for x-from. from lies below 2^[PrimeBits] and edge in [0, from].
func (p *Prime) Centre(dst, src []uint64, from, edge uint64) {
	check(dst, src)
	checkThreshold(from, edge)
	p.do.centre(dst, src, from, edge)
}

// ForwardCentred is [Prime.Centre] followed by [Prime.ForwardLazy], in one pass less if possible.
//
// next, of any length, is memory that the caller is about to read. A transform leaves main memory
// idle, so it may prefetch up to about 2N words of it.
func (p *Prime) ForwardCentred(dst, src []uint64, from, edge uint64, next []uint64) {
	p.checkDegree(dst)
	check(dst, src)
	checkThreshold(from, edge)
	if fused, ok := p.do.(fusedTransformer); ok {
		fused.forwardCentred(dst, src, from, edge, next)
		return
	}
	p.do.centre(dst, src, from, edge)
	p.do.forwardLazy(dst, dst)
}

func checkThreshold(from, edge uint64) {
	if from>>PrimeBits != 0 || edge > from {
		broken("the source modulus or its threshold is out of range")
	}
}

// checkDegree panics unless a vector is a polynomial.
func (p *Prime) checkDegree(v []uint64) {
	if len(v) != 1<<p.logN {
		broken("the length of a vector to transform differs from the ring degree")
	}
}

func (p *Prime) checkReduced(c uint64) {
	if c >= p.modulus.Value() {
		broken("a constant is not reduced")
	}
}

// check panics unless all vectors have the destination's length, which suits every path: assembly
// relies on it.
func check(dst []uint64, operands ...[]uint64) {
	bad := len(dst) == 0 || len(dst)%Lanes != 0
	for _, o := range operands {
		bad = bad || len(o) != len(dst)
	}
	if bad {
		broken("vectors of unequal or invalid length")
	}
}

func checkTerms(a, b [][]uint64) {
	if len(a) == 0 || len(a) != len(b) || len(a) > TermsMax {
		broken("an inner product has too few or too many terms")
	}
}

// broken ends a call that would read or write outside a vector or give wrong residues. Only a
// mistake in package native leads here, which recovers.
func broken(why string) { panic("kernel: " + why) }
