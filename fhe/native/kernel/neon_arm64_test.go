package kernel

import (
	"math"
	"math/rand/v2"
	"testing"
)

// TestNEONRange starts transforms at the edges of the range that [neon.descend] accepts. Ordinary
// operands stay so far from them that a missing reduction would go unnoticed.
func TestNEONRange(t *testing.T) {
	const logN = 12
	q, rng := primeBelow(1<<neonBiasedBits, logN), rand.New(rand.NewPCG(1, 2))
	got, want := floatPair(t, q, logN)
	n, ok := got.do.(*neon)
	if !ok || n.half < 1<<PrimeBits+6*q {
		t.Fatal("the widest biased prime has no room for three levels")
	}
	src, x := fill(make([]uint64, 1<<logN), q, rng), make([]uint64, 1<<logN)
	expected, reach := make([]uint64, len(x)), n.half-4*q
	want.Forward(expected, src)
	for _, offset := range []uint64{-reach, reach - q} {
		for i, r := range src {
			x[i] = math.Float64bits(n.field.bias) + offset + r
		}
		n.evaluate(x, reach)
		equalLazy(t, "the transform", want, x, expected)
	}
}

// TestNEONInverseGrowth makes the sums of each pass nearly q/2 after their reduction, so that the
// following passes grow them fastest. The noise keeps their low bits significant.
func TestNEONInverseGrowth(t *testing.T) {
	const logN = 12
	rng := rand.New(rand.NewPCG(3, 4))
	x, expected := make([]uint64, 1<<logN), make([]uint64, 1<<logN)
	for width := 44; width <= PrimeBits; width++ {
		q := primeBelow(1<<width, logN)
		got, want := floatPair(t, q, logN)
		for size := uint64(4); size < 1<<logN; size *= 4 {
			for i := range x {
				x[i] = q/2/size - rng.Uint64N(1<<20)
			}
			want.Inverse(expected, x)
			got.Inverse(x, x)
			equal(t, "the inverse", x, expected)
		}
	}
}
