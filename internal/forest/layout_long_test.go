package forest_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// The manual has these numbers of ciphertexts, by the trees' height and the key's width.
func TestLongLayoutCiphertexts(t *testing.T) {
	for height, want := range map[int][]int{
		8: {15, 17, 60, 120, 240}, 16: {15, 17, 60, 120, 2040},
		32: {15, 17, 60, 1020, 0}, 63: {15, 30, 510, 0, 0},
	} {
		got := make([]int, len(want))
		for i := range got {
			s := forest.Shape{Columns: []forest.Column{{Bits: 4 << i}}}
			if l, err := s.LongLayout(forest.TreeLevels(height)); err == nil {
				for _, in := range l.Inputs() {
					got[i] += in.Ciphertexts
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("height %d: got %v, want %v", height, got, want)
		}
	}
}

// The slots must spell the keys, at every width and also with the digits of a wide table.
func TestLongLayoutSpreadsKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for width := 1; width <= 64; width++ {
		for _, columns := range []int{1, 1000 / width, 1600 / width} {
			c := forest.Column{Bits: width}
			s := forest.Shape{Columns: slices.Repeat([]forest.Column{c}, columns)}
			l, err := s.LongLayout(3)
			if err != nil && columns > 1 {
				continue
			}
			keys := slices.Repeat([]uint64{random.Uint64N(c.KeyMax())}, columns)
			keys[0] = c.KeyMax()
			fill, slot := l.Spread([][]uint64{keys}), make([]float64, 1)
			var read func(d *forest.Digits) uint64
			read = func(d *forest.Digits) (n uint64) {
				if d.High != nil {
					return read(d.High)*(d.Low.Max+1) + read(d.Low)
				}
				for v := range int(d.Max) {
					fill(d.First+v, slot)
					n += uint64(slot[0])
				}
				return n
			}
			for i, d := range l.Columns {
				if got := read(d); got != keys[i] {
					t.Fatalf("%d bits, column %d of %d: got %d, want %d", width, i, columns, got, keys[i])
				}
			}
		}
	}
}
