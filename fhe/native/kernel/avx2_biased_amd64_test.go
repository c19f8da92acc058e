package kernel

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

// onAVX2 returns a prime on the AVX2 path, its biased transform or nil, and the reference.
func onAVX2(t *testing.T, q uint64, logN int) (got *Prime, b *biased, want *Prime) {
	t.Helper()
	got, want = floatPair(t, q, logN)
	a, ok := got.do.(*avx2)
	if !ok {
		t.Fatalf("the arithmetic is a %T", got.do)
	}
	return got, a.biased, want
}

// TestBiasedRange checks that every level can move a number by 2q without leaving [2^52, 2^53).
// Actual transforms stay far from this bound, so no comparison of results would notice a violation.
func TestBiasedRange(t *testing.T) {
	for logN := minLogDegree; logN <= maxLogDegree; logN++ {
		for _, parts := range []uint64{15, 16, 18, 2 * uint64(logN), 3*uint64(logN) + 1} {
			q := primeBelow(1<<51/parts, logN)
			p, b, _ := onAVX2(t, q, logN)
			if (b == nil) != (parts == 15) {
				t.Fatalf("prime %d, degree 2^%d: biased is %v", q, logN, b != nil)
			} else if b == nil {
				continue
			}
			reach, worst := b.room, uint64(0)
			for size := 1 << logN; size > 1; size /= 2 {
				if size < 1<<logN && b.reduces(size) { // the first pass never reduces
					reach = q
				}
				reach += 2 * q
				worst = max(worst, reach)
			}
			if a, ok := p.do.(*avx2); ok && a.biasedUp != nil {
				worst = max(worst, 4*4*q)
			}
			const first, end = 0x433 << 52, 0x434 << 52 // the bits of 2^52 and 2^53
			floor := b.constants[8]
			if b.room < q || b.bias+worst >= end || b.bias-worst < floor || floor < first {
				t.Errorf("prime %d, degree 2^%d: bias %#x, room %d", q, logN, b.bias, b.room)
			}
		}
	}
}

// TestBiasedPassesAtTheEdges gives the passes numbers that are as far from the bias as they may be,
// and checks how far their results are.
func TestBiasedPassesAtTheEdges(t *testing.T) {
	const logN, size = 12, 1 << lowReduction
	q, rng := primeBelow(1<<51/17, logN), rand.New(rand.NewPCG(3, 4))
	p, b, want := onAVX2(t, q, logN)
	a, ok := p.do.(*avx2)
	if !ok {
		t.FailNow()
	}
	for _, c := range []struct {
		pass    func(x []uint64, size, node int, next []uint64) []uint64
		in, out uint64
	}{{b.pass, b.half - 2*q, 5 * q}, {a.biasedUp.pass, 4 * q, 4 * q}} {
		far, near := fill(make([]uint64, 1<<logN), 2*c.in+1, rng), make([]uint64, 1<<logN)
		for i, x := range far {
			far[i], near[i] = b.bias+x-c.in, b.bias+x%q
		}
		c.pass(far, size, len(far)/size, nil)
		c.pass(near, size, len(far)/size, nil)
		for i, x := range far {
			if x+c.out-b.bias > 2*c.out || want.modulus.Reduce(x) != want.modulus.Reduce(near[i]) {
				t.Fatalf("entry %d is %#x and %#x, with the bias %#x", i, x, near[i], b.bias)
			}
		}
	}
}

// TestBiasedTransformAtItsLimits transforms the largest integers that fit the room of the largest
// primes, and the first that do not.
func TestBiasedTransformAtItsLimits(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 8))
	for _, logN := range []int{10, 11, 13, 16} {
		q := primeBelow(1<<51/16, logN)
		got, b, want := onAVX2(t, q, logN)
		if b == nil {
			t.Fatalf("prime %d has no biased transform of degree 2^%d", q, logN)
		}
		dst, expected := make([]uint64, 1<<logN), make([]uint64, 1<<logN)
		for _, from := range []uint64{b.room, b.room + 1, 1<<PrimeBits - 1} {
			from = min(from, 1<<PrimeBits-1)
			for _, edge := range []uint64{0, from / 2, from} {
				src := fill(make([]uint64, len(dst)), from, rng)
				got.ForwardCentred(dst, src, from, edge, nil)
				want.Centre(expected, src, from, edge)
				want.Forward(expected, expected)
				equalLazy(t, fmt.Sprintf("from %d at %d", from, edge), want, dst, expected)
			}
		}
	}
}

// TestBiasedTransformNeedsRoom checks that operands beyond the room are reduced first. Only the
// worst case would give wrong residues, but the lazy representatives show which way was taken.
func TestBiasedTransformNeedsRoom(t *testing.T) {
	const logN, n = 13, 1 << 13
	q, rng := primeBelow(1<<51/16, logN), rand.New(rand.NewPCG(13, 14))
	p, b, _ := onAVX2(t, q, logN)
	got, want, src := make([]uint64, n), make([]uint64, n), fill(make([]uint64, n), b.room+1, rng)
	p.ForwardCentred(got, src, b.room+1, 0, nil)
	p.Centre(want, src, b.room+1, 0)
	p.ForwardLazy(want, want)
	equal(t, "ForwardCentred", got, want)

	b.room = 3*q - 1
	c, v := &Conversion{to: p, by: []uint64{q / 3}, byD: q / 2}, fill(make([]uint64, n), 2, rng)
	c.Forward(got, [][]uint64{src}, v, nil)
	c.Apply(want, [][]uint64{src}, v)
	p.ForwardLazy(want, want)
	equal(t, "Conversion.Forward", got, want)
}
