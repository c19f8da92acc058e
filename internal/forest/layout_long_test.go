package forest_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
)

// The manual has the numbers of ciphertexts for digits of two bits, by the trees' height and the
// key's width. Those of the other widths must never change either.
func TestLongLayoutCiphertexts(t *testing.T) {
	for _, tt := range []struct {
		width  forest.DigitWidth
		height int
		want   []int
	}{
		{2, 16, []int{6, 12, 24, 48, 96}},
		{2, 32, []int{6, 12, 24, 48, 240}},
		{2, 63, []int{6, 12, 24, 120, 2040}},
		{4, 32, []int{15, 30, 60, 120, 240}},
		{forest.LegacyDigits, 8, []int{15, 17, 60, 120, 240}},
		{forest.LegacyDigits, 16, []int{15, 17, 60, 120, 2040}},
		{forest.LegacyDigits, 32, []int{15, 17, 60, 1020, 0}},
		{forest.LegacyDigits, 63, []int{15, 30, 510, 0, 0}},
	} {
		got := make([]int, len(tt.want))
		for i := range got {
			s := forest.Shape{Columns: []forest.Column{{Bits: 4 << i}}}
			if l, err := s.LongLayout(forest.TreeLevels(tt.height), tt.width); err == nil {
				for _, in := range l.Inputs() {
					got[i] += in.Ciphertexts
				}
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("width %d, height %d: got %v, want %v", tt.width, tt.height, got, tt.want)
		}
	}
}

// The slots must spell the keys, at every width and also with the digits of a wide table.
func TestLongLayoutSpreadsKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for bits := 1; bits <= 64; bits++ {
		for _, tt := range []struct {
			width               forest.DigitWidth
			treeLevels, columns int
		}{
			{2, 1, 3},
			{2, 5, 3},
			{2, 6, 3},
			{4, 3, 3},
			{forest.LegacyDigits, 3, 1},
			{forest.LegacyDigits, 3, 1000 / bits},
			{forest.LegacyDigits, 3, 1600 / bits},
		} {
			c := forest.Column{Bits: bits}
			s := forest.Shape{Columns: slices.Repeat([]forest.Column{c}, tt.columns)}
			l, err := s.LongLayout(tt.treeLevels, tt.width)
			if err != nil && tt.columns > 3 {
				continue
			}

			keys := slices.Repeat([]uint64{random.Uint64N(c.KeyMax())}, tt.columns)
			keys[0] = c.KeyMax()
			if got := spelledKeys(l, keys); !slices.Equal(got, keys) {
				t.Fatalf("%d bits, %+v: got %v, want %v", bits, tt, got, keys)
			}
		}
	}
}

// spelledKeys spreads a row, and reads its keys back from the slots.
func spelledKeys(l *forest.LongLayout, row []uint64) (keys []uint64) {
	fill, slot := l.Spread([][]uint64{row}), make([]float64, 1)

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

	for _, d := range l.Columns {
		keys = append(keys, read(d))
	}
	return keys
}
