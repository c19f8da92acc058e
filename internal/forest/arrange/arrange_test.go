package arrange

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/forest/foresttest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// holds evaluates a probe digit by digit, as the Plan does.
func holds(p Probe, n forest.Numeral, key uint64) bool {
	for d := 0; d < n.Digits && key != 0; d++ {
		v, digit, last := n.Digit(key, d), n.Digit(p.Threshold, d), d == n.Digits-1
		if p.Selects(v, digit, last, false) {
			return true
		} else if !p.Selects(v, digit, last, true) {
			break
		}
	}
	return false
}

func checkScores(t *testing.T, f *foresttest.Forest, layout *forest.RowLayout, p *Placement) {
	t.Helper()
	for range 50 {
		keys, sum := f.Row(), p.Offsets[0]
		for _, r := range p.Rounds {
			for at, l := range r.Leaves {
				failed := l.Offset
				for _, term := range l.Terms {
					slot := at + term.Distance
					if holds(r.Probes[slot], layout.Numeral, keys[layout.Columns[slot%len(layout.Columns)]]) {
						failed += int64(term.Sign)
					}
				}
				if failed < 0 || failed > int64(p.Depth) {
					t.Fatalf("%d conditions of at most %d fail", failed, p.Depth)
				} else if failed == 0 && l.Values != nil {
					sum += l.Values[0]
				}
			}
		}
		if want := forest.Score(f.Trees, keys, 0); sum != want {
			t.Fatalf("the keys %v have the score %d, want %d", keys, sum, want)
		}
	}
}

func TestMergedProbes(t *testing.T) {
	for seed, widest := range []int{7, 12, 16, 20, 64} { // each radix
		f := foresttest.New(foresttest.Options{
			Trees: 12, Leaves: 8, Scores: 1, Height: 5, Columns: 3, Bits: []int{7}, Lanes: 128, Members: 90,
		}, uint64(seed))
		f.Shape.Columns[0].Bits = widest
		layout := must(f.Shape.RowLayout(4096))
		if !Merges(f.Shape, f.Trees, layout) {
			t.Errorf("%v: no probes are merged", layout.Numeral)
		}
		checkScores(t, f, layout, must(Leaves(f.Shape, f.Trees, layout, 4096)))
	}
}

func TestOrder(t *testing.T) {
	const slots = 128
	f := foresttest.New(foresttest.Options{
		Trees: 140, Leaves: 4, Scores: 1, Height: 2, Columns: 8, Bits: []int{9}, Lanes: 32,
	}, 1)
	slices.SortStableFunc(f.Trees, func(a, b *forest.Tree) int { return a.Column - b.Column })
	offset := &forest.Tree{Values: []int64{7}}
	f.Trees = append(f.Trees, offset)
	layout := must(f.Shape.RowLayout(slots))
	trees := Order(f.Shape, f.Trees, layout, slots)
	before := must(Leaves(f.Shape, f.Trees, layout, slots))
	after := must(Leaves(f.Shape, trees, layout, slots))
	if 4*len(after.Rounds) > 3*len(before.Rounds) || trees[len(f.Trees)-1] != offset ||
		Merges(f.Shape, trees, layout) {
		t.Errorf("%d rounds became %d", len(before.Rounds), len(after.Rounds))
	}
	checkScores(t, f, layout, after)
}
