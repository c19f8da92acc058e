package opening

import (
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// distinctPoints returns a point, three times that point, and so on. Small sums of them differ.
func distinctPoints(n int) []bn254.G1Affine {
	next, _, _, _ := bn254.Generators() //nolint:dogsled // only that of G1
	points := make([]bn254.G1Jac, n)
	for i := range points {
		points[i] = next
		next.DoubleAssign().AddAssign(&points[i])
	}
	return bn254.BatchJacobianToAffineG1(points)
}

func referenceSum[T int16 | int64](t *testing.T, points []bn254.G1Affine, w []T) bn254.G1Affine {
	t.Helper()
	points, scalars := slices.Clone(points[:len(w)]), make([]fr.Element, len(w))
	for i, c := range w {
		if scalars[i].SetUint64(magnitude(int64(c))); c < 0 {
			points[i].Neg(&points[i])
		}
	}
	var sum bn254.G1Affine
	if _, err := sum.MultiExp(points, scalars, ecc.MultiExpConfig{NbTasks: 1}); err != nil {
		t.Fatal(err)
	}
	return sum
}

// counting is an arithmetic that counts the batches that it refuses.
type counting struct {
	arithmetic

	refused int
}

func (c *counting) add(at int, pairs []pair) bool {
	added := c.arithmetic.add(at, pairs)
	if !added {
		c.refused++
	}
	return added
}

// checkTotal compares an adder's sum with gnark-crypto's.
func checkTotal(t *testing.T, a *adder, points []bn254.G1Affine, digits []int16) {
	t.Helper()
	a.begin(len(digits), int(max(slices.Max(digits), -slices.Min(digits))))
	a.addMultiples(0, digits)
	got := new(bn254.G1Affine).FromJacobian(new(a.total()))
	if want := referenceSum(t, points, digits); *got != want {
		t.Fatalf("%d digits from %d on: got %v, want %v", len(digits), digits[0], got, &want)
	}
}

// TestOneDeepBucket gives 8,192 points the same digit, so that sums are added again for at least 13
// rounds. The fallback would reduce the coordinates, and must not be taken.
func TestOneDeepBucket(t *testing.T) {
	points := distinctPoints(1 << 13)
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		c := &counting{arithmetic: newArithmetic(points)}
		for _, digit := range []int16{1, -4095} {
			checkTotal(t, &adder{arithmetic: c}, points, slices.Repeat([]int16{digit}, len(points)))
		}
		if c.refused > 0 {
			t.Errorf("%d batches took the fallback", c.refused)
		}
	})
}

// TestEveryBucket fills all buckets once, and then each twice in a row, which makes the most sums.
func TestEveryBucket(t *testing.T) {
	const buckets = 1 << digitBitsMax
	points := distinctPoints(2 * buckets)
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		for times := 1; times <= 2; times++ {
			digits := make([]int16, times*buckets)
			for i := range digits {
				digits[i] = int16((1 + i/times) * (1 - i%3/2*2))
			}
			checkTotal(t, &adder{arithmetic: newArithmetic(points)}, points, digits)
		}
	})
}

// TestRepeatedAndOppositePoints sums small multiples of one point, so that operands are equal or
// cancel in buckets, in lines and in the sums of bits.
func TestRepeatedAndOppositePoints(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	points := make([]bn254.G1Affine, 3*additionsMax)
	var multiples [3]bn254.G1Affine
	for i := range multiples {
		multiples[i].ScalarMultiplicationBase(big.NewInt(int64(i + 1)))
	}
	for i := range points {
		points[i] = multiples[r.IntN(len(multiples))]
	}
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		r := rand.New(rand.NewPCG(3, 4))
		c := &counting{arithmetic: newArithmetic(points)}
		a := &adder{arithmetic: c}
		for _, n := range []int{2, 3, 4, 5, 8, 20, 100, len(points)} {
			for _, bound := range []int{1, 3, 2 * columns} {
				digits := make([]int16, n)
				for i := range digits {
					digits[i] = int16(r.IntN(2*bound+1) - bound)
				}
				checkTotal(t, a, points, digits)
			}
		}
		if c.refused == 0 {
			t.Error("no batch took the fallback")
		}
	})
}

// TestCommitOnEveryPath covers every width, and vectors that are shorter than the basis.
func TestCommitOnEveryPath(t *testing.T) {
	points := distinctPoints(40)
	table := tableOf(points)
	forEachArithmetic(t, func(t *testing.T, newArithmetic constructor) {
		t.Helper()
		r := rand.New(rand.NewPCG(5, 6))
		b := basisWith(points, func() arithmetic { return newArithmetic(table) })
		for width := range commitBits + 1 {
			w, largest := make([]int64, len(points)-width%3), int64(1)<<width-1
			for i := range w {
				w[i] = r.Int64N(2*largest+1) - largest
			}
			w[0], w[1] = largest, -largest
			if got, err := b.commit(w); err != nil || got != referenceSum(t, points, w) {
				t.Errorf("%d bits: wrong commitment, error %v", width, err)
			}
		}
		for _, n := range []int{0, 1, len(points) - 1, len(points)} {
			w := make(fr.Vector, len(points))
			w[:n].MustSetRandom()
			w[0].SetInt64(int64(-min(n, 1)))
			var want bn254.G1Affine
			if _, err := want.MultiExp(points, w, ecc.MultiExpConfig{NbTasks: 1}); err != nil {
				t.Fatal(err)
			}
			if got, err := b.commitScalars(w[:n]); err != nil || got != want {
				t.Errorf("%d field elements: wrong commitment, error %v", n, err)
			}
		}
	})
}

// BenchmarkAdditions times a full batch whose points are in the cache.
func BenchmarkAdditions(b *testing.B) {
	points := distinctPoints(256)
	for name, newArithmetic := range arithmetics() {
		a := newArithmetic(points)
		a.reserve(additionsMax)
		pairs := withSpare(randomPairs(rand.New(rand.NewPCG(1, 2)), a, len(points), additionsMax))
		b.Run("path="+name, func(b *testing.B) {
			for b.Loop() {
				a.add(0, pairs)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(pairs)), "ns/addition")
		})
	}
}
