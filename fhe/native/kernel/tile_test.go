package kernel

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func finishAll(p *Prime, x []uint64, tile Tile) []uint64 {
	for at := 0; at < len(x); at += int(tile) {
		p.FinishForward(x[at:][:tile], at, [2][]uint64{x, nil})
	}
	return x
}

func TestTiledTransforms(t *testing.T) {
	for logN, tile := range map[int]Tile{10: SmallTile, 11: SmallTile, 14: LargeTile} {
		overPaths(t, logN, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
			n, q := 1<<logN, int64(want.modulus.Value())
			const most = 1<<SignedBits - 1
			x, expected := make([]uint64, n), make([]uint64, n)
			src := fill(make([]uint64, n), 2*most+1, rng)
			for i := range src {
				src[i] -= most
			}
			for _, length := range []int{n, n / 2} {
				for i := range src {
					if i == length {
						src[i] = 0
					} else if i > length {
						src[i] = -src[n-i]
					}
					x[i] = uint64((int64(src[i])%q + q) % q)
				}
				want.Forward(expected, x)
				got.StartForward(x, tile)
				equalLazy(t, "StartForward", want, finishAll(got, x, tile), expected)
				if got.StartSigned(x, src[:length], tile) {
					equalLazy(t, "StartSigned", want, finishAll(got, x[:length], tile), expected[:length])
				}
			}
		})
	}
}

// nearBound returns copies of a vector of almost the largest numbers. Equal terms have equal
// rounding errors, which add up fastest.
func nearBound(count, n int, bound uint64, rng *rand.Rand) [][]uint64 {
	v := fill(make([]uint64, n), bound, rng)
	for i := range n / 2 {
		v[i] = bound - 1 - rng.Uint64N(bound>>10)
	}
	return slices.Repeat([][]uint64{v}, count)
}

func TestDotTwoAdd(t *testing.T) {
	overPaths(t, minLogDegree, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
		const n = int(SmallTile)
		q := want.modulus.Value()
		pair := func() [2][]uint64 { return [2][]uint64{make([]uint64, n), make([]uint64, n)} }
		for terms := 1; terms <= TileTermsMax; terms++ {
			for _, length := range []int{n, n / Repeats} {
				a := nearBound(terms, length, 1<<LazyBits, rng)
				b0, b1 := nearBound(terms, n, q, rng), nearBound(terms, n, q, rng)
				var plus [2][]uint64
				plus[terms%2] = b0[0]
				dst, expected := pair(), pair()
				got.DotTwoAdd(dst, plus, a, b0, b1, b1[1:])
				want.DotTwoAdd(expected, plus, a, b0, b1, nil)
				equal(t, fmt.Sprint(terms, " terms"), slices.Concat(dst[:]...), slices.Concat(expected[:]...))
			}
		}
	})
}

func TestApplyAll(t *testing.T) {
	overPaths(t, minLogDegree, func(t *testing.T, got, want *Prime, rng *rand.Rand) {
		const n = int(LargeTile) + Lanes
		q, expected := want.modulus.Value(), make([]uint64, n)
		for _, from := range testPrimes(t, minLogDegree)[1:3] { // on either side of 2^47
			source := primeOn(t, pathOf(got), from, minLogDegree)
			for _, terms := range []int{2, 3, 13, 14, 15} {
				basis := &Basis{primes: slices.Repeat([]*Prime{source}, terms)}
				y, v := nearBound(terms, n, from, rng), fill(make([]uint64, n), uint64(terms+1), rng)
				y[0] = fill(make([]uint64, n), from, rng)
				to := []*Conversion{
					{to: got, by: fill(make([]uint64, terms), q, rng), byD: q/2 + 1},
					{to: got, by: slices.Repeat([]uint64{(1<<48 - 1) % q}, terms), byD: q / 2, plus: q - 1},
				}
				dst := [][]uint64{make([]uint64, n), make([]uint64, n)}
				basis.ApplyAll(dst, to, slices.Clone(y), v)
				for i, c := range to {
					want.do.combine(expected, y, v, c.by, c.byD, c.plus)
					equal(t, fmt.Sprint(terms, " terms"), dst[i], expected)
				}
			}
		}
	})
}

func TestAutomorphismOfTiles(t *testing.T) {
	const logN, n = 13, 1 << 13
	src := fill(make([]uint64, n), 1<<PrimeBits, rand.New(rand.NewPCG(1, 2)))
	for _, g := range []uint64{5, 3125, 2*n - 1} {
		a, err := NewAutomorphism(logN, g)
		if err != nil {
			t.Fatal(err)
		}
		got, want := make([]uint64, n), make([]uint64, n)
		a.Apply(want, src)
		within, to := a.Tiles(SmallTile)
		for i, at := range to {
			within[i].Apply(got[at:][:SmallTile], src[i*int(SmallTile):][:SmallTile])
		}
		equal(t, fmt.Sprint("element ", g), got, want)
	}
}
