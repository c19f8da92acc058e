package forest_test

import (
	"encoding/binary"
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
)

func sample(seed uint64) *foresttest.Forest {
	return foresttest.New(foresttest.Options{
		Trees: 4, Leaves: 20, Scores: 2, Height: 9, Columns: 4, Bits: []int{3, 64, 33, 12},
		Lanes: 32, Rows: 64,
	}, seed)
}

func TestRoundTrip(t *testing.T) {
	f := sample(1)
	shape, err := forest.ParseShape(f.Shape.Encode())
	if err != nil || !reflect.DeepEqual(shape, f.Shape) {
		t.Fatalf("ParseShape: %+v, %v; want %+v", shape, err, f.Shape)
	}
	trees, err := shape.ParseTable(append(forest.Table(f.Trees), 0, 0, 0))
	if err != nil || !reflect.DeepEqual(trees, f.Trees) {
		t.Fatalf("ParseTable returns other trees; %v", err)
	}
	for range 100 {
		if keys := f.Row(); !slices.Equal(shape.Keys(f.Vector(keys)), keys) {
			t.Fatalf("the keys %v become %v", keys, shape.Keys(f.Vector(keys)))
		}
	}
}

// Stored modules and models have these integers.
func TestFormat(t *testing.T) {
	shape, err := forest.ParseShape([]int64{1, 16, 256, 100, 0, 0, 4, 2, 1, 64, 2, 0})
	if err != nil {
		t.Fatal(err)
	}
	trees, err := shape.ParseTable([]int64{
		2048, 0, 5, -1, 10, 1025, -1 << 63, -1, 20, -1, 30, -1, 1, 0,
	})
	if err != nil {
		t.Fatal(err)
	}
	for vector, want := range map[[3]float64]int64{
		{0, 1, 1}: 11, {6 * 0x1p-32, 1, 1}: 11, {5 * 0x1p-32, 0, 0.5}: 21, {0x1p-32, 0x1p-32, 0.5}: 31,
	} {
		if got := forest.Score(trees, shape.Keys(vector[:]), 0); got != want {
			t.Errorf("Score(%v) = %d, want %d", vector, got, want)
		}
	}
}

func TestInvalid(t *testing.T) {
	valid := []int64{1, 16, 256, 0, 0, 0, 4, 2, 1}
	for at, v := range []int64{17, 24, 8192, -1, -1, 2, 65, 0, 11} {
		words := slices.Clone(valid)
		words[at] = v
		if _, err := forest.ParseShape(words); !errors.Is(err, forest.ErrInvalid) {
			t.Errorf("ParseShape(%v): %v", words, err)
		}
	}
	shape, _ := forest.ParseShape(valid)
	for name, table := range map[string][]int64{
		"empty":              {0},
		"truncated":          {1024, 3, -1, 1},
		"unknown column":     {1025, 3, -1, 1, -1, 1},
		"negative header":    {-1025, 3, -1, 1, -1, 1},
		"no threshold":       {1, -1, 1, -1, 1},
		"largest key":        {1024, 15, -1, 1, -1, 1},
		"unsorted":           {2048, 3, 3, -1, 1, -1, 1},
		"large leaf":         {-1, forest.LeafMax + 1},
		"a tree after zeros": {-1, 1, 0, -1, 1},
		"too high":           append(slices.Repeat([]int64{1024, 3, -1, 1}, forest.HeightMax+1), -1, 1),
	} {
		if _, err := shape.ParseTable(table); !errors.Is(err, forest.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPaths(t *testing.T) {
	for seed := range uint64(20) {
		f := sample(seed)
		for range 50 {
			keys, sum, reached := f.Row(), int64(0), 0
			for _, tree := range f.Trees {
				for path := range tree.Paths {
					fails := func(c forest.Condition) bool { return !c.Holds(keys[c.Column]) }
					if !slices.ContainsFunc(path.Conditions, fails) {
						sum, reached = sum+path.Values[1], reached+1
					}
				}
			}
			if want := forest.Score(f.Trees, keys, 1); sum != want || reached != len(f.Trees) {
				t.Fatalf("seed %d, keys %v: %d paths add up to %d, want %d", seed, keys, reached, sum, want)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	bytesOf := func(words []int64) (b []byte) {
		for _, w := range words {
			b = binary.AppendVarint(b, w)
		}
		return b
	}
	wordsOf := func(b []byte) (words []int64) {
		for w, n := binary.Varint(b); n > 0; w, n = binary.Varint(b) {
			words, b = append(words, w), b[n:]
		}
		return words
	}
	f.Add(bytesOf(sample(1).Shape.Encode()), bytesOf(forest.Table(sample(1).Trees)))
	f.Fuzz(func(t *testing.T, header, table []byte) {
		shape, err := forest.ParseShape(wordsOf(header))
		if err != nil {
			return
		}
		keys := shape.Keys(slices.Repeat([]float64{0.5}, shape.Length()))
		if row, err := shape.RowLayout(512); err == nil {
			row.Spread([][]uint64{keys})
		}
		if block, err := shape.BlockLayout(512); err == nil {
			block.Spread([][]uint64{keys})
		}
		if trees, err := shape.ParseTable(wordsOf(table)); err == nil {
			forest.Score(trees, keys, shape.Scores-1)
			if again := forest.Table(trees); !slices.Equal(again, wordsOf(table)[:len(again)]) {
				t.Error("the table is not canonical")
			}
		}
	})
}

func TestDigit(t *testing.T) {
	for radix := uint64(2); radix <= 32; radix++ {
		n := forest.Numeral{Digits: 16, Radix: int(radix)}
		for _, key := range []uint64{
			0, radix - 1, radix, radix * radix, 1 << 63, math.MaxUint64 / radix * radix, math.MaxUint64,
		} {
			for d, rest := n.Digits-1, key; d >= 0; d, rest = d-1, rest/radix {
				if got := n.Digit(key, d); got != int(rest%radix) {
					t.Errorf("digit %d of %d in radix %d is %d, want %d", d, key, radix, got, rest%radix)
				}
			}
		}
	}
}
