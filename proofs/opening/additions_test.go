package opening

import (
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fp"
)

type constructor func(inputs []bn254.G1Affine) arithmetic

func forEachArithmetic(t *testing.T, test func(t *testing.T, newArithmetic constructor)) {
	t.Helper()
	for name, newArithmetic := range arithmetics() {
		t.Run(name, func(t *testing.T) { test(t, newArithmetic) })
	}
}

func withSpare(pairs []pair) []pair { return slices.Grow(pairs, pairsSpare) }

// checkSums compares the sums of pairs with gnark-crypto's. Neither side asks whether points are on
// the curve, so coordinates can be chosen to make limbs carry.
func checkSums(t *testing.T, a arithmetic, at int, pairs []pair) {
	t.Helper()
	distinct := !slices.ContainsFunc(pairs, func(p pair) bool {
		return a.point(p.first).X == a.point(p.second).X
	})
	if added := a.add(at, withSpare(pairs)); added != distinct {
		t.Fatalf("distinct abscissas: %t, added: %t", distinct, added)
	}
	if !distinct {
		return
	}
	for i, operands := range pairs {
		p, q := a.point(operands.first), a.point(operands.second)
		if got, want := a.point(sumPlace(at+i)), *new(bn254.G1Affine).Add(&p, &q); got != want {
			t.Fatalf("pair %d of %d, %x + %x: got %x, want %x", i, len(pairs), p, q, got, want)
		}
	}
}

// randomPairs returns pairs of finite inputs with distinct abscissas, in both signs.
func randomPairs(r *rand.Rand, a arithmetic, inputs, count int) (pairs []pair) {
	for len(pairs) < count {
		first, second := inputPlace(r.IntN(inputs)), inputPlace(r.IntN(inputs))
		if p, q := a.point(first), a.point(second); p.X != q.X && !p.IsInfinity() && !q.IsInfinity() {
			pairs = append(pairs, pair{first | r.Uint32N(2), second | r.Uint32N(2)})
		}
	}
	return pairs
}

// edgePoints returns points whose coordinates are near 0, near the prime, or near the end of a limb
// or a word, in the Montgomery form of each arithmetic.
func edgePoints(r *rand.Rand) (points []bn254.G1Affine) {
	var edges []fp.Element
	for _, x := range []fp.Element{
		{},
		{1},
		{1<<29 - 1},
		{1<<52 - 1},
		{1 << 52},
		{^uint64(0), ^uint64(0), ^uint64(0)},
		{^uint64(0), ^uint64(0), ^uint64(0), 1<<61 - 1},
		{3: 1 << 16},
		{3: 1 << 40},
		fp.One(),
	} {
		narrow := *new(fp.Element).Div(&x, new(fp.NewElement(1<<(261-256))))
		edges = append(edges, x, narrow, *new(fp.Element).Neg(&x), *new(fp.Element).Neg(&narrow))
	}
	for _, x := range edges {
		for _, y := range edges {
			random := fp.Element{r.Uint64(), r.Uint64(), r.Uint64(), r.Uint64N(1 << 61)}
			points = append(points, bn254.G1Affine{X: x, Y: y}, bn254.G1Affine{X: random, Y: y})
		}
	}
	return points
}

// TestAdditions covers every short length and the longest, both signs and extreme coordinates.
func TestAdditions(t *testing.T) {
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		r := rand.New(rand.NewPCG(1, 2))
		points := edgePoints(r)
		a := newArithmetic(points)
		a.reserve(2 * additionsMax)
		lengths := []int{additionsMax - 1, additionsMax}
		for n := range lanes + 1 {
			lengths = append(lengths, n+1)
		}
		for _, n := range lengths {
			pairs := randomPairs(r, a, len(points), n)
			checkSums(t, a, 0, pairs)
			for i := range pairs {
				sum := sumPlace(i) | r.Uint32N(2)
				if p := a.point(sum); !p.IsInfinity() && p.X != a.point(pairs[i].first).X {
					pairs[i] = []pair{{pairs[i].first, sum}, {sum, pairs[i].first}}[r.IntN(2)]
				}
			}
			checkSums(t, a, n, pairs)
		}
	})
}

// TestAdditionsRefuseEqualAbscissas puts a repeated or an opposite point into every lane.
func TestAdditionsRefuseEqualAbscissas(t *testing.T) {
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		r := rand.New(rand.NewPCG(3, 4))
		points := edgePoints(r)
		a := newArithmetic(points)
		a.reserve(additionsMax)
		for n := 1; n <= 9; n++ {
			for i := range n {
				pairs := randomPairs(r, a, len(points), n)
				pairs[i].second = pairs[i].first ^ r.Uint32N(2)
				checkSums(t, a, 0, pairs)
			}
		}
	})
}

func FuzzAdditions(f *testing.F) {
	f.Add([]byte("a seed that reaches the second of the two points, whose abscissa follows"), byte(1))
	f.Add(slices.Repeat([]byte{0xff}, 4*fp.Bytes-1), byte(2))
	f.Fuzz(func(t *testing.T, data []byte, signs byte) {
		data = append(data, make([]byte, 4*fp.Bytes)...)
		var c [4]fp.Element
		for i := range c {
			for k := range c[i] {
				c[i][k] = binary.LittleEndian.Uint64(data[i*fp.Bytes+8*k:])
			}
			c[i][3] >>= 2
			c[i].Add(&c[i], new(fp.Element)) // below the prime
		}
		points := []bn254.G1Affine{{X: c[0], Y: c[1]}, {X: c[2], Y: c[3]}}
		if points[0].IsInfinity() || points[1].IsInfinity() {
			return
		}
		operands := pair{inputPlace(0) | place(signs&1), inputPlace(1) | place(signs>>1&1)}
		for _, newArithmetic := range arithmetics() {
			a := newArithmetic(points)
			a.reserve(1)
			checkSums(t, a, 0, []pair{operands})
		}
	})
}
