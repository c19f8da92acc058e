package protocol

import (
	"crypto/sha3"
	"encoding/binary"
	"math/big"
	"math/bits"
	"slices"
	"sync"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// planeBytes is the length of one plane of a column: a bit for each row.
const planeBytes = Rows / 8

// Projection is the matrix Pi of 256 rows with entries b1 - b2 of two fair bits, expanded
// from a seed by SHAKE128: column after column, the bits b1 of all rows, then the bits b2.
type Projection struct {
	columns []byte
	n       int
	// eights are the result of [Projection.Selectors], which only a prover needs.
	eights     [][Rows][2]byte
	transposed sync.Once

	// vector is what [Projection.Powers] returned last, for rho: all tasks of a batch ask for it.
	mu     sync.Mutex
	rho    fr.Element
	vector []fr.Element
}

// Projections caches the most recently used matrix for the other proofs of its batch. The zero
// value is empty, and a nil pointer caches nothing; both are safe for concurrent use.
type Projections struct {
	mu   sync.Mutex
	seed [32]byte
	last *Projection
}

// New is like [NewProjection], but caches the latest result.
func (c *Projections) New(seed [32]byte, n int) *Projection {
	if c == nil {
		return NewProjection(seed, n)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || c.seed != seed || c.last.n != n {
		c.seed, c.last = seed, NewProjection(seed, n)
	}
	return c.last
}

// NewProjection expands a matrix with n columns, a multiple of 8.
func NewProjection(seed [32]byte, n int) *Projection {
	p := &Projection{columns: make([]byte, n*2*planeBytes), n: n}
	h := sha3.NewSHAKE128()
	_, _ = h.Write([]byte("cerberus/projection/v1")) // a hash does not fail
	_, _ = h.Write(seed[:])
	_, _ = h.Read(p.columns)
	return p
}

// Selectors returns the matrix by rows: for each group of eight columns and each row, the bits b1
// and the bits b2, with the first column in the lowest bit. The result is shared and must not be
// changed.
func (p *Projection) Selectors() [][Rows][2]byte {
	p.transposed.Do(func() {
		p.eights = make([][Rows][2]byte, p.n/8)
		for g := range p.eights {
			transposeGroup(&p.eights[g], p.columns[g*8*2*planeBytes:])
		}
	})
	return p.eights
}

// transposeGroup transposes eight columns, in squares of 8 by 8 bits.
func transposeGroup(rows *[Rows][2]byte, columns []byte) {
	for at := range 2 * planeBytes {
		var x uint64
		for k := range 8 {
			x |= uint64(columns[k*2*planeBytes+at]) << (8 * k)
		}
		// Exchange bits across the diagonal, then squares of 2 by 2 bits, then those of 4 by 4.
		t := (x ^ x>>7) & 0x00aa00aa00aa00aa
		x ^= t ^ t<<7
		t = (x ^ x>>14) & 0x0000cccc0000cccc
		x ^= t ^ t<<14
		t = (x ^ x>>28) & 0x00000000f0f0f0f0
		x ^= t ^ t<<28
		for k := range 8 {
			rows[at%planeBytes*8+k][at/planeBytes] = byte(x >> (8 * k))
		}
	}
}

// Projector computes projections. It is not safe for concurrent use; several may share one
// Projection.
type Projector struct {
	p *Projection // a pointer keeps the type comparable
}

// Projectors returns count projectors of one matrix.
func (p *Projection) Projectors(count int) []*Projector {
	out := make([]*Projector, count)
	for i := range out {
		out[i] = &Projector{p: p}
	}
	return out
}

// halfBits splits coefficients so that sums of a row fit 64 bits.
const halfBits = 32

// Project returns Pi*w.
func (q *Projector) Project(w []int64) (out [Rows]Row) {
	all := uint64(0)
	for _, c := range w {
		all |= uint64(max(c, -c))
	}
	lo := q.sums(w, 0)
	if bits.Len64(all)+bits.Len(uint(len(w)-1)) < 64 { // no sum has wrapped around
		for row, x := range lo {
			out[row] = Row{Hi: x >> 63, Lo: uint64(x)}
		}
		return out
	}
	for row, hi := range q.sums(w, halfBits) {
		// hi * 2^32 and what the low halves add up to, which is small.
		rest := lo[row] - hi<<halfBits
		low, carry := bits.Add64(uint64(hi)<<halfBits, uint64(rest), 0)
		high, _ := bits.Add64(uint64(hi>>halfBits), uint64(rest>>63), carry)
		out[row] = Row{Hi: int64(high), Lo: low}
	}
	return out
}

// sums returns, modulo 2^64, Pi times the coefficients without their lowest bits. Eight columns at
// a time, a table of the sums of all subsets of their coefficients serves all rows.
func (q *Projector) sums(w []int64, without uint) (out [Rows]int64) {
	var subsets [256]int64
	eights := q.p.Selectors()
	for g := range eights {
		for k, c := range w[g*8 : g*8+8] {
			before, with := subsets[:1<<k], subsets[1<<k:][:1<<k]
			for i, x := range before {
				with[i] = x + c>>(without&63)
			}
		}
		rows := &eights[g]
		for row := range rows {
			out[row] += subsets[rows[row][0]] - subsets[rows[row][1]]
		}
	}
	return out
}

// Combine returns Pi^T * weights: the vector whose inner product with w is that of weights
// with Pi*w. Tables of the sums of eight weights serve all columns.
func (p *Projection) Combine(weights *[Rows]fr.Element) []fr.Element {
	var tables [planeBytes][256]fr.Element
	for b := range tables {
		size := 1
		for k := range 8 {
			for i := range size {
				tables[b][size+i].Add(&tables[b][i], &weights[b*8+k])
			}
			size *= 2
		}
	}
	fold := newFold()
	out := make([]fr.Element, p.n)
	parallel(p.n, func(from, to int) {
		for j := from; j < to; j++ {
			column := p.columns[j*2*planeBytes : (j+1)*2*planeBytes]
			plus := fold.sum(&tables, column[:planeBytes])
			minus := fold.sum(&tables, column[planeBytes:])
			out[j].Sub(&plus, &minus)
		}
	})
	return out
}

// fold brings sums of a plane's field elements below the modulus: entry k is k*2^253.
type fold [2 * planeBytes]fr.Element

func newFold() *fold {
	var out fold
	// The words of an element stand for a multiple of it, as do those of a sum.
	top := fr.Element{3: 1 << 61}
	for k := 1; k < len(out); k++ {
		out[k].Add(&out[k-1], &top)
	}
	return &out
}

// sum adds up an entry of each table. They are below 2^254 each, so that the sum is below
// 2^253 times the number of entries of the fold.
func (f *fold) sum(tables *[planeBytes][256]fr.Element, plane []byte) fr.Element {
	var s0, s1, s2, s3, s4 uint64
	for b, at := range plane[:planeBytes] {
		x := &tables[b][at]
		var carry uint64
		s0, carry = bits.Add64(s0, x[0], 0)
		s1, carry = bits.Add64(s1, x[1], carry)
		s2, carry = bits.Add64(s2, x[2], carry)
		s3, carry = bits.Add64(s3, x[3], carry)
		s4, _ = bits.Add64(s4, 0, carry)
	}
	out := fr.Element{s0, s1, s2, s3 & (1<<61 - 1)}
	return *out.Add(&out, &f[s4<<3|s3>>61])
}

// Powers returns Pi^T * (1, rho, rho^2, ...): the projection vector.
func (p *Projection) Powers(rho fr.Element) []fr.Element {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.vector == nil || p.rho != rho {
		weights := [Rows]fr.Element(Powers(rho, Rows))
		p.rho, p.vector = rho, p.Combine(&weights)
	}
	return slices.Clone(p.vector)
}

// rowWeights are the weights of rows: powers of rho.
type rowWeights [Rows][4]uint64

func newRowWeights(rho fr.Element) *rowWeights {
	var out rowWeights
	for i, x := range Powers(rho, Rows) {
		out[i] = x.Bits()
	}
	return &out
}

// combine returns the weighted sum of projections.
func (w *rowWeights) combine(rows *[Rows]Row) fr.Element {
	// signs: 0 positive, 1 negative; words: low and high half of the absolute value.
	var sums [2][2]lazy
	for i := range rows {
		hi, lo, sign := rows[i].absolute()
		sums[sign][0].add(&w[i], lo)
		if hi != 0 {
			sums[sign][1].add(&w[i], hi)
		}
	}
	var out fr.Element
	base := wordBase()
	for sign := range sums {
		low, high := sums[sign][0].scalar(), sums[sign][1].scalar()
		high.Mul(&high, &base).Add(&high, &low)
		if sign == 0 {
			out.Add(&out, &high)
		} else {
			out.Sub(&out, &high)
		}
	}
	return out
}

// Accept reports whether the squares of the projections of a polynomial of that bound add up
// to at most 337 N B^2. No sum wraps around: squares of words are added up in 192 bits, and
// where a projection takes more than a word, integers of any size take over.
func Accept(rows *[Rows]Row, n int, bound int64) bool {
	limit := big.NewInt(bound)
	limit.Mul(limit, limit).Mul(limit, big.NewInt(AcceptFactor*int64(n)))
	sum, ok := sumSquares(rows)
	if !ok {
		sum = new(big.Int)
		square := new(big.Int)
		for _, r := range rows {
			x := r.Big()
			sum.Add(sum, square.Mul(x, x))
		}
	}
	return sum.Cmp(limit) <= 0
}

// sumSquares adds up the squares of projections that fit a word each.
func sumSquares(rows *[Rows]Row) (sum *big.Int, ok bool) {
	var s0, s1, s2 uint64
	for i := range rows {
		hi, lo, _ := rows[i].absolute()
		if hi != 0 {
			return nil, false
		}
		h, l := bits.Mul64(lo, lo)
		var carry uint64
		s0, carry = bits.Add64(s0, l, 0)
		s1, carry = bits.Add64(s1, h, carry)
		s2 += carry
	}
	var words [24]byte
	binary.BigEndian.PutUint64(words[:8], s2)
	binary.BigEndian.PutUint64(words[8:16], s1)
	binary.BigEndian.PutUint64(words[16:], s0)
	return new(big.Int).SetBytes(words[:]), true
}
