package certificate

import (
	"math"
	"math/bits"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
)

func checkPages(t *testing.T, trees []*forest.Tree, score int, rows [][]uint64) {
	t.Helper()
	pages := newProgram(trees, score).paginate()
	if n := uint(len(pages)); n>>bits.TrailingZeros(n) > 7 {
		t.Errorf("%d pages are not padded", n)
	}
	for _, p := range pages {
		for _, n := range p {
			for _, e := range n.edges {
				if max(e.value, -e.value) >= valueOffset {
					t.Fatalf("the value %d does not fit a word", e.value)
				}
			}
		}
	}
	for _, keys := range rows {
		var at position
		for _, p := range pages {
			at = p.walk(keys, at)
		}
		if want := forest.Score(trees, keys, score); at.sum != want {
			t.Fatalf("%d pages give %d, want %d", len(pages), at.sum, want)
		}
	}
}

func TestPagesEqualTheForest(t *testing.T) {
	for name, o := range map[string]foresttest.Options{
		"stumps":      {Trees: 300, Leaves: 2, Height: 1, Columns: 3, Bits: []int{1, 2, 64}},
		"leaves":      {Trees: 3, Leaves: 1, Columns: 1, Bits: []int{8}},
		"large trees": {Trees: 3, Leaves: 900, Height: 20, Columns: 1024, Bits: []int{64, 32, 5}},
		"high trees":  {Trees: 5, Leaves: 200, Height: 63, Columns: 65, Bits: []int{64}},
		"sets":        {Trees: 20, Leaves: 31, Height: 9, Columns: 4, Bits: []int{3, 6}, Members: 5},
		"large sets":  {Trees: 2, Leaves: 70, Height: 63, Columns: 99, Bits: []int{12}, Members: 300},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range 10 {
				o.Scores = 1 + seed%3
				f, rows := foresttest.New(o, uint64(seed)), make([][]uint64, 100)
				for i := range rows {
					rows[i] = f.Row()
				}
				checkPages(t, f.Trees, o.Scores-1, rows)
			}
		})
	}
}

func leaf(v int64) *forest.Tree { return &forest.Tree{Values: []int64{v}} }

// edgeCases returns trees with every set of some extreme thresholds, large constants, and the most
// waiting nodes, and rows for all their leaves.
func edgeCases() (trees []*forest.Tree, rows [][]uint64) {
	ends := []uint64{0, 1, 1<<63 - 1, 1 << 63, math.MaxUint64 - 1}
	for members := int64(1); members < 1<<len(ends); members++ {
		t := &forest.Tree{No: leaf(-members), Yes: leaf(members * members)}
		for i, end := range ends {
			if members>>i&1 == 1 {
				t.Set = append(t.Set, end)
			}
		}
		trees = append(trees, t)
	}
	comb := trees[0]
	for i := range uint64(forest.HeightMax - 1) {
		comb = &forest.Tree{Set: forest.Set{70 - i}, No: trees[i%31], Yes: comb}
		ends = append(ends, 70-i)
	}
	for _, end := range ends {
		rows = append(rows, []uint64{end}, []uint64{end + 1})
	}
	trees = append(trees, comb)
	return append(trees, slices.Repeat([]*forest.Tree{leaf(forest.LeafMax)}, 99)...), rows
}

func TestPagesAtTheLimits(t *testing.T) {
	trees, rows := edgeCases()
	checkPages(t, trees, 0, rows)
}

// TestKnownAnswers pins the commitment, which published modules contain.
func TestKnownAnswers(t *testing.T) {
	got := hash(fr.NewElement(1), []fr.Element{fr.NewElement(2), fr.NewElement(3)})
	want := "14a9392453409383f9439af4c7b20559d6ac835328d3e6d913b51fdf9f7a18c7"
	if got.Text(16) != want {
		t.Errorf("hash: got %s, want %s", got.Text(16), want)
	}
	trees, _ := edgeCases()
	m := &Model{seed: []byte("seed")}
	m.addOutput(newProgram(slices.Repeat(trees, 3), 0).paginate())
	m.addOutput(newProgram(trees[:1], 0).paginate())
	want = "sha256:be53e4ab7588c572e9fe00d7489551af682a352ae9f094a60cb842cef5bba9c2"
	if m.Commitment() != want {
		t.Errorf("commitment: got %s, want %s", m.Commitment(), want)
	}
}
