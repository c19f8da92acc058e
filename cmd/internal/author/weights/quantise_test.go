package weights

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestQuantiseRoundsToEven(t *testing.T) {
	for w := float32(-255); w <= 255; w += 0.5 {
		if got, want := quantise(w, 2), int64(math.RoundToEven(float64(w)/2)); got != want {
			t.Errorf("%g/2 is %d, want %d", w, got, want)
		}
	}
}

// TestSmallestScale checks that a row fits with its scale and does not with the next smaller one.
func TestSmallestScale(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	kinds := []func() float64{
		random.NormFloat64,
		func() float64 { return 1 },
		func() float64 { return 0 },
		func() float64 { return float64(random.IntN(3) - 1) },
		func() float64 { return math.Pow(random.NormFloat64(), 5) },
	}
	shortened := 0
	for i := range 2000 {
		row, size := make([]float32, 1+random.IntN(600)), math.Ldexp(1, random.IntN(160)-145)
		for j := range row {
			row[j] = float32(size * kinds[i%len(kinds)]())
		}
		bound := 1 + random.Int64N(1<<random.IntN(22))
		length := func(scale float32) (sum int64) {
			for _, w := range row {
				q := int64(math.RoundToEven(float64(w / scale)))
				if sum += q * q; q < -127 || q > 127 {
					t.Fatalf("row %d has the weight %d", i, q)
				}
			}
			return sum
		}
		scale := smallestScale(row, bound, make([]float32, len(row)))
		if got := length(scale); got > bound {
			t.Fatalf("row %d has the squared length %d, more than %d", i, got, bound)
		}
		if scale > max(peak(row)/127, scaleMin) {
			if shortened++; length(math.Nextafter32(scale, 0)) <= bound {
				t.Fatalf("row %d also fits with a scale below %g", i, scale)
			}
		}
	}
	if shortened < 200 {
		t.Errorf("only %d rows were shortened", shortened)
	}
}

func TestQuantiseFixed(t *testing.T) {
	for _, test := range []struct {
		numbers []float32
		frac    int
		want    []int32
	}{
		{[]float32{1, -0.25}, 30, []int32{1 << 30, -1 << 28}},
		{[]float32{-0x1.fffffep29, 0.25, 0.75}, 1, []int32{-0x7fffff80, 0, 2}},
		{[]float32{0x1p-50, 0x1p-100}, 60, []int32{1 << 10, 0}},
		{[]float32{0}, 31, []int32{0}},
	} {
		data, frac := quantiseFixed(test.numbers)
		want, _ := binary.Append(nil, binary.LittleEndian, test.want)
		if frac != test.frac || !slices.Equal(data, want) {
			t.Errorf("%v: %x with frac %d, want %x with %d", test.numbers, data, frac, want, test.frac)
		}
	}
}
