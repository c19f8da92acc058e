package kernel

import (
	"math/bits"

	"github.com/cerberus-host/cerberus/fhe/rns"
)

// portable is arithmetic in Go, for processors without kernels of their own.
type portable struct {
	// q is the prime, one its Shoup companion of 1, with which any number is reduced.
	q, one uint64
	// aboveLazy is the least multiple of q that no lazy residue is above.
	aboveLazy uint64
	modulus   rns.Modulus
	wide      wideReducer
	down, up  []node
	// last are the factors of the inverse's last level: 1/N, and that times the level's own.
	last [2]twiddle
}

func newPortable(t *roots) *portable {
	m := t.modulus
	p := &portable{
		q: m.Value(), one: m.Shoup(1), modulus: m,
		aboveLazy: (1<<LazyBits/m.Value() + 1) * m.Value(), wide: newWideReducer(m.Value()),
	}
	p.setTwiddles(t)
	return p
}

// shoup returns a number in [0, 2q) that is x*w modulo q, for any x and a factor w with its
// companion (see [rns.Modulus.MulShoup]).
func shoup(x, w, companion, q uint64) uint64 {
	estimate, _ := bits.Mul64(x, companion)
	return x*w - estimate*q
}

// below returns x modulo q for x below 2q.
func below(x, q uint64) uint64 {
	if x >= q {
		return x - q
	}
	return x
}

// wideReducer reduces sums of products: numbers below 2^58*q.
type wideReducer struct {
	q, reciprocal uint64
	shift         uint
}

// spareBits is by how many bits the part that is cut from a sum is shorter than the prime.
const spareBits = 4

// newWideReducer makes the constants of a prime q of more than [spareBits] bits.
//
// With s being [spareBits] less than the bits of q, the quotient of x by q is estimated as
// floor(floor(x/2^s) * floor(2^(64+s)/q) / 2^64): the first factor is below 2^62 and the second
// below 2^64. What is cut from the first is worth less than 2^s/q <= 1/8, from the second
// 2^62/2^64, from the whole 1: the remainder is below 2q.
func newWideReducer(q uint64) wideReducer {
	shift := uint(bits.Len64(q)) - spareBits
	reciprocal, _ := bits.Div64(1<<shift, 0, q)
	return wideReducer{q: q, reciprocal: reciprocal, shift: shift}
}

func (r wideReducer) reduce(hi, lo uint64) uint64 {
	top := hi<<((64-r.shift)&63) | lo>>(r.shift&63)
	estimate, _ := bits.Mul64(top, r.reciprocal)
	return below(lo-estimate*r.q, r.q)
}

func (p *portable) add(dst, a, b []uint64) {
	a, b, q := a[:len(dst)], b[:len(dst)], p.q
	for i := range dst {
		dst[i] = below(a[i]+b[i], q)
	}
}

func (p *portable) sub(dst, a, b []uint64) {
	a, b, q := a[:len(dst)], b[:len(dst)], p.q
	for i := range dst {
		dst[i] = below(a[i]+q-b[i], q)
	}
}

func (p *portable) mul(dst, a, b []uint64) {
	a, b, r := a[:len(dst)], b[:len(dst)], p.wide
	// The factors are shifted so that the upper word of their product is what [wideReducer] cuts out.
	up := (64 - r.shift - spareBits) & 63
	for i, x := range a {
		y := b[i]
		top, _ := bits.Mul64(x<<up, y<<spareBits)
		estimate, _ := bits.Mul64(top, r.reciprocal)
		dst[i] = below(x*y-estimate*r.q, r.q)
	}
}

func (p *portable) scale(dst, a []uint64, c uint64) {
	a, q, companion := a[:len(dst)], p.q, p.modulus.Shoup(c)
	for i := range dst {
		dst[i] = below(shoup(a[i], c, companion, q), q)
	}
}

// wideSums are sums of products at neighbouring positions, in two words each. Its methods take
// slices of their operands, whose lengths the compiler knows, so that it checks no index.
type wideSums struct{ hi, lo [Lanes]uint64 }

// add adds the products of two vectors.
func (s *wideSums) add(a, b *[Lanes]uint64) {
	x, y, hi, lo := a[:], b[:], s.hi[:], s.lo[:]
	for i := range x {
		h, l := bits.Mul64(x[i], y[i])
		l, carry := bits.Add64(lo[i], l, 0)
		h, _ = bits.Add64(hi[i], h, carry)
		lo[i], hi[i] = l, h
	}
}

// addTwo adds the products of two pairs of vectors, with half the loads and stores.
func (s *wideSums) addTwo(a, b, a1, b1 *[Lanes]uint64) {
	x, y, x1, y1, hi, lo := a[:], b[:], a1[:], b1[:], s.hi[:], s.lo[:]
	for i := range x {
		h, l := bits.Mul64(x[i], y[i])
		h1, l1 := bits.Mul64(x1[i], y1[i])
		l, carry := bits.Add64(l, l1, 0)
		h, _ = bits.Add64(h, h1, carry)
		l, carry = bits.Add64(l, lo[i], 0)
		h, _ = bits.Add64(h, hi[i], carry)
		lo[i], hi[i] = l, h
	}
}

// addTwoScaled adds the products of two vectors and a constant each.
func (s *wideSums) addTwoScaled(a, b *[Lanes]uint64, byA, byB uint64) {
	x, y, hi, lo := a[:], b[:], s.hi[:], s.lo[:]
	for i := range x {
		h, l := bits.Mul64(x[i], byA)
		h1, l1 := bits.Mul64(y[i], byB)
		l, carry := bits.Add64(l, l1, 0)
		h, _ = bits.Add64(h, h1, carry)
		l, carry = bits.Add64(l, lo[i], 0)
		h, _ = bits.Add64(h, hi[i], carry)
		lo[i], hi[i] = l, h
	}
}

// addScaled adds the products of neighbours and a constant.
func (s *wideSums) addScaled(a []uint64, c uint64, at int) {
	hi, lo := s.hi[at:][:len(a)], s.lo[at:][:len(a)]
	for i, x := range a {
		h, l := bits.Mul64(x, c)
		l, carry := bits.Add64(lo[i], l, 0)
		h, _ = bits.Add64(hi[i], h, carry)
		lo[i], hi[i] = l, h
	}
}

// reduce writes the sums modulo the prime.
func (s *wideSums) reduce(to *[Lanes]uint64, r wideReducer) {
	dst, hi, lo := to[:], s.hi[:], s.lo[:]
	for i := range dst {
		dst[i] = r.reduce(hi[i], lo[i])
	}
}

// lanes returns the lanes of a vector from a position on.
func lanes(v []uint64, at int) *[Lanes]uint64 { return (*[Lanes]uint64)(v[at:]) }

func (p *portable) dot(dst []uint64, a, b [][]uint64) {
	for at := 0; at < len(dst); at += Lanes {
		var sums wideSums
		k := 0
		for ; k+1 < len(a); k += 2 {
			sums.addTwo(lanes(a[k], at), lanes(b[k], at), lanes(a[k+1], at), lanes(b[k+1], at))
		}
		if k < len(a) {
			sums.add(lanes(a[k], at), lanes(b[k], at))
		}
		sums.reduce(lanes(dst, at), p.wide)
	}
}

func (p *portable) dotTwo(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	p.dot(dst0, a, b0)
	p.dot(dst1, a, b1)
}

func (p *portable) dotTwoRepeated(dst0, dst1 []uint64, a, b0, b1 [][]uint64) {
	p.dotRepeated(dst0, a, b0)
	p.dotRepeated(dst1, a, b1)
}

func (p *portable) dotRepeated(dst []uint64, a, b [][]uint64) {
	for at := 0; at < len(dst); at += Lanes {
		var sums wideSums
		for k := range a {
			for i := 0; i < Lanes; i += Repeats {
				sums.addScaled(b[k][at+i:][:Repeats], a[k][(at+i)/Repeats], i)
			}
		}
		sums.reduce(lanes(dst, at), p.wide)
	}
}

func (p *portable) subScale(dst, a, b []uint64, c uint64) {
	a, b, q, companion, above := a[:len(dst)], b[:len(dst)], p.q, p.modulus.Shoup(c), p.aboveLazy
	for i := range dst {
		dst[i] = below(shoup(a[i]+above-b[i], c, companion, q), q)
	}
}

func (p *portable) subScaleAdd(dst, a, b []uint64, c uint64, d []uint64) {
	a, b, d = a[:len(dst)], b[:len(dst)], d[:len(dst)]
	q, companion, above := p.q, p.modulus.Shoup(c), p.aboveLazy
	for i := range dst {
		x := below(shoup(a[i]+above-b[i], c, companion, q), q)
		dst[i] = below(x+d[i], q)
	}
}

func (p *portable) fold(dst, src []uint64, c uint64) {
	q, companion := p.q, p.modulus.Shoup(c)
	for j, k := 1, len(dst)-1; j <= k; j, k = j+1, k-1 {
		x, y := src[j], src[k]
		dst[j] = below(x+below(shoup(y, c, companion, q), q), q)
		dst[k] = below(y+below(shoup(x, c, companion, q), q), q)
	}
}

func (p *portable) centre(dst, src []uint64, from, edge uint64) {
	src, q, one := src[:len(dst)], p.q, p.one
	shift := p.modulus.Neg(p.modulus.Reduce(from))
	for i, x := range src {
		if x >= edge {
			x += shift
		}
		dst[i] = below(shoup(x, 1, one, q), q)
	}
}

func (p *portable) combine(
	dst []uint64, y [][]uint64, v []uint64, by []uint64, byV, plus uint64,
) {
	for at := 0; at < len(dst); at += Lanes {
		var sums wideSums
		for i := range sums.lo {
			sums.lo[i] = plus
		}
		k := len(y) % 2
		if k == 1 {
			sums.addTwoScaled(lanes(v, at), lanes(y[0], at), byV, by[0])
		} else {
			sums.addScaled(v[at:][:Lanes], byV, 0)
		}
		for ; k < len(y); k += 2 {
			sums.addTwoScaled(lanes(y[k], at), lanes(y[k+1], at), by[k], by[k+1])
		}
		sums.reduce(lanes(dst, at), p.wide)
	}
}

func (p *portable) split(y [][]uint64, v []uint64, x [][]uint64, b *Basis) {
	var sums [Lanes]float64
	for at := 0; at < len(v); at += Lanes {
		clear(sums[:])
		for i, prime := range b.primes {
			m, half, inverse := prime.modulus, b.half[i], b.inverse[i]
			q, companion, divisor := m.Value(), m.Shoup(inverse), float64(m.Value())
			from, to := lanes(x[i], at), lanes(y[i], at)
			for j := range sums {
				r := below(shoup(from[j]+half, inverse, companion, q), q)
				to[j] = r
				sums[j] += float64(r) / divisor
			}
		}
		for j, s := range sums {
			v[at+j] = uint64(s)
		}
	}
}
