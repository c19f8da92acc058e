package opening

import (
	"math"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc"
	"github.com/consensys/gnark-crypto/ecc/bn254"
	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

// TestDigits puts coefficients together again from their digits.
func TestDigits(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	var values []int64
	for width := range commitBits {
		values = append(values, 2<<width-1, 1-2<<width, 1<<width, -1<<width)
	}
	for range 1000 {
		values = append(values, r.Int64N(1<<r.IntN(commitBits))-r.Int64N(1<<r.IntN(commitBits)))
	}
	for _, want := range values {
		var got int64
		form := digitFormOf(bits.Len64(magnitude(want)))
		for window := range form.count {
			var digits [1]int16
			form.digits(digits[:], []int64{want}, window)
			d := int(digits[0])
			if window >= windows || max(d, -d) > form.digitMax || form.digitMax > 1<<digitBitsMax {
				t.Fatalf("%d: window %d, digit %d of at most %d", want, window, d, form.digitMax)
			}
			got += int64(d) << (form.bits * window)
		}
		if got != want {
			t.Errorf("got %d instead of %d", got, want)
		}
	}
	if magnitude(math.MinInt64) != 1<<63 {
		t.Error("the least integer has no magnitude")
	}
}

// TestMultiExp: sums are those of single products, for scalars whose digits carry and for points
// that are none, equal or opposite.
func TestMultiExp(t *testing.T) {
	c, err := NewClear(64)
	if err != nil {
		t.Fatal(err)
	}
	points := slices.Clone(c.basis.points)
	points[1], points[2] = points[0], bn254.G1Affine{}
	points[3].Neg(&points[0])
	for _, n := range []int{0, 1, 4, 64} {
		for _, x := range []int64{0, 1, -1, 1 << 10, 1<<10 + 1, 1 << 11, 1<<62 - 1, 7} {
			scalars := make(fr.Vector, n)
			if x == 7 {
				scalars.MustSetRandom()
			}
			for i := range scalars {
				if x != 7 || i == 3 {
					scalars[i].SetInt64(x)
				}
			}
			var want bn254.G1Jac
			for i := range scalars {
				var p bn254.G1Jac
				p.FromAffine(&points[i])
				p.ScalarMultiplication(&p, scalars[i].BigInt(new(big.Int)))
				want.AddAssign(&p)
			}
			for workers := 1; workers < 4; workers++ {
				if got := multiExp(points[:n], scalars, workers); !got.Equal(&want) {
					t.Errorf("%d points times %d, %d workers: another sum", n, x, workers)
				}
			}
		}
	}
}

// TestScalarDigits puts field elements together again from their digits.
func TestScalarDigits(t *testing.T) {
	list := make(fr.Vector, 1000)
	list.MustSetRandom()
	for i := range int64(4) {
		list[i].SetInt64(i - 2)
	}
	for _, width := range []int{scalarBits, windowBits} {
		digits := slices.Collect(slices.Chunk(digitsOf(list, width), len(list)))
		for i := range list {
			got := new(big.Int)
			for _, of := range slices.Backward(digits) {
				d := int64(of[i])
				if d > 1<<(width-1) || -d > 1<<(width-1) {
					t.Fatalf("digit %d", d)
				}
				got.Lsh(got, uint(width)).Add(got, big.NewInt(d))
			}
			if want := list[i].BigInt(new(big.Int)); got.Cmp(want) != 0 {
				t.Errorf("%v instead of %v", got, want)
			}
		}
	}
}

// BenchmarkMultiExp is beside what gnark-crypto takes.
func BenchmarkMultiExp(b *testing.B) {
	c, err := NewClear(8192)
	if err != nil {
		b.Fatal(err)
	}
	scalars := make(fr.Vector, 8192)
	scalars.MustSetRandom()
	b.Run("here", func(b *testing.B) {
		for b.Loop() {
			_ = multiExp(c.basis.points, scalars, 1)
		}
	})
	b.Run("gnark-crypto", func(b *testing.B) {
		for b.Loop() {
			var out bn254.G1Jac
			_, err := out.MultiExp(c.basis.points, scalars, ecc.MultiExpConfig{NbTasks: 1})
			if err != nil {
				b.Fatal(err)
			}
		}
	})
}

// BenchmarkCommitReference is what BenchmarkCommit is compared with: gnark-crypto's
// multi-exponentiation over negated points and absolute values.
func BenchmarkCommitReference(b *testing.B) {
	const size = 8192
	c, err := NewClear(size)
	if err != nil {
		b.Fatal(err)
	}
	r := rand.New(rand.NewPCG(1, 2))
	points, scalars := make([]bn254.G1Affine, size), make([]fr.Element, size)
	for b.Loop() {
		for i := range points {
			w := r.Int64N(1<<51) - 1<<50
			points[i] = c.basis.points[i]
			if w < 0 {
				points[i].Neg(&points[i])
			}
			scalars[i].SetUint64(magnitude(w))
		}
		var out bn254.G1Affine
		if _, err := out.MultiExp(points, scalars, ecc.MultiExpConfig{NbTasks: 1}); err != nil {
			b.Fatal(err)
		}
	}
}

func TestPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if cause := recover(); cause != "broken" {
			t.Errorf("recovered %v", cause)
		}
	}()
	sideBySide(3, func(i int) {
		if i == 2 {
			panic("broken")
		}
	})
}
