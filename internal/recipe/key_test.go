package recipe

import (
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
)

// TestKeysKeepTheOrder checks that x > t exactly if the key of x is above that of the cut t.
func TestKeysKeepTheOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for _, l := range []Lattice{
		{Float: 32, Bits: 32},
		{Float: 64, Bits: 64},
		{Float: 32, Bits: 2, Per: 1, Window: 1},
		{Float: 32, Bits: 22, Per: 1000, Window: 1, Signed: true},
		{Float: 32, Bits: 22, Per: 2, Window: WindowWide},
		{Float: 64, Bits: 9, Per: 200, Window: WindowWide, Signed: true},
		{Float: 64, Bits: 50, Per: 2000000, Window: WindowWide},
	} {
		round, next := func(v float64) float64 { return v }, math.Nextafter
		if l.Float == 32 {
			round = func(v float64) float64 { return float64(float32(v)) }
			next = func(v, to float64) float64 { return float64(math.Nextafter32(float32(v), float32(to))) }
		}
		numbers := []float64{math.Copysign(0, -1), 1e-40, math.MaxFloat64, -math.MaxFloat64}
		for _, v := range []float64{0, 1, -1, lightZero, -lightZero} {
			numbers = append(numbers, v, next(v, 9), next(v, -9))
		}
		for range 40 {
			multiple := float64(random.Uint64()>>(64-min(l.Bits, 50)))/float64(max(1, l.Window)) - 9
			v := round(math.Round(multiple) / float64(max(1, l.Per)))
			numbers = append(numbers, v, next(v, math.Inf(1)), next(v, math.Inf(-1)), v*(1+1e-5))
		}
		cuts := 0
		for _, cut := range numbers {
			if cut != round(cut) || !l.Has(cut) {
				continue
			}
			cuts++
			for _, x := range numbers {
				key := l.KeyOf(x)
				if (round(x) > cut) != (key > l.KeyOf(cut)) || key == 0 || l.Bits < 64 && key >= 1<<l.Bits {
					t.Fatalf("%+v: %v has the key %d, and the cut %v has %d", l, x, key, cut, l.KeyOf(cut))
				}
			}
		}
		if !l.Valid() || cuts < 2 {
			t.Errorf("%+v: valid %t, with %d cuts", l, l.Valid(), cuts)
		}
	}
}

// Released guests search all cuts, and clients run the newest guest in their place.
func TestKeysEqualAFullSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	for range 20000 {
		l := Lattice{
			Float: 32 << random.IntN(2), Per: 1 + random.IntN(1<<random.IntN(31)),
			Window: 1 + 3*random.IntN(2), Signed: random.IntN(2) == 0,
		}
		for l.Bits = 2 + random.IntN(60); !l.Valid(); {
			l.Bits--
		}
		multiple := random.Int64N(2<<l.Bits) - 1<<l.Bits
		v := float64(multiple>>(random.IntN(2)*random.IntN(l.Bits))) / 2 / float64(l.Per)
		numbers := []float64{math.Inf(1), math.Inf(-1), math.MaxFloat64, 1e-36, -1e-36, 1e-50, -1e-50}
		for k := -8.0; k <= 8; k++ {
			numbers = append(numbers, v*(1+k*0x1p-53), v*(1+k*0x1p-24))
		}
		for _, x := range numbers {
			below := uint64(0)
			for step := uint64(1) << (l.Bits - 1); step > 0; step /= 2 {
				if next := min(below+step, l.cuts()); l.cut(next-1) < l.ordinal(x) {
					below = next
				}
			}
			if got := l.KeyOf(x); got != below+1 {
				t.Fatalf("%+v: KeyOf(%v) = %d, want %d", l, x, got, below+1)
			}
		}
	}
}

// Stored modules have their own guest, but their keys must mean the same to every compiler.
func TestKnownKeys(t *testing.T) {
	cents := Lattice{Float: 64, Bits: 12, Per: 200, Window: WindowWide, Signed: true}
	for v, want := range map[float64]uint64{
		-1e9: 1, -1e-36: 2050, 0: 2051, 0.01: 2058, 0.012: 2061, 1e9: 4095,
	} {
		if got := cents.KeyOf(v); got != want {
			t.Errorf("KeyOf(%v) = %d, want %d", v, got, want)
		}
	}
	if cents.Has(0.012) || (Lattice{Float: 32, Bits: 23, Per: 1, Window: 1}).Valid() {
		t.Error("a number between the multiples is a cut, or multiples may touch")
	}
}

// FuzzCuts compares the keys of a line cuts with a count, on and beside each cut.
func FuzzCuts(f *testing.F) {
	for _, words := range []string{
		"32 0", "32 -1e-45 0 0.1 3e38", "64 -1e308 -5e-324 0 5e-324 1 2 1e308", "64 1 2 3 4 5 6",
		"64 -0", "64 2 1", "32 1 1.00000001", "16 1", "32 1e39", "64",
	} {
		f.Add(words)
	}
	f.Fuzz(func(t *testing.T, words string) {
		r, err := Parse(firstLine + "\nencode\ncuts x 0 f a " + words + "\ninfer\ndecode")
		if err != nil {
			return
		}
		l := r.Encode[0].(*Key)
		if again, err := Parse(r.Text()); err != nil || !reflect.DeepEqual(again.Encode[0], l) {
			t.Fatalf("the line changes when it is written: %v", err)
		}
		if !l.Valid() {
			return
		}
		for _, cut := range l.List {
			for _, v := range []float64{
				cut, -cut, math.Nextafter(cut, math.Inf(1)), math.Nextafter(cut, math.Inf(-1)),
				cut * (1 + 1e-7), math.Inf(1), -math.MaxFloat64,
			} {
				want := uint64(1)
				for _, c := range l.List {
					if l.Float == 64 && v > c || l.Float == 32 && float32(v) > float32(c) {
						want++
					}
				}
				if got := l.KeyOf(v); got != want || got >= 1<<l.Bits {
					t.Fatalf("KeyOf(%v) = %d, want %d in %d bits", v, got, want, l.Bits)
				}
			}
		}
	})
}
