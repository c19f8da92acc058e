package recipe

import (
	"math"
	"slices"
	"testing"
)

// sampleWalk asks whether feature 0 is above 50. If so, it asks whether feature 200 is in (1, 2] or
// above 4, or missing. The first and the last leaf share a slot.
func sampleWalk() *Walk {
	l := new(Walk)
	l.AddBranch(0, []float32{50}, false)
	l.AddLeaf()
	l.AddBranch(200, []float32{1, 2, 4}, true)
	l.AddLeaf()
	l.AddSharedLeaf(0)
	return l
}

func TestWalk(t *testing.T) {
	nan, l := float32(math.NaN()), sampleWalk()
	for _, c := range []struct {
		first, second float32
		want          int
	}{
		{50, 1, 0}, {nan, 1, 0}, {51, 1, 1}, {51, 2, 0}, {51, 3, 1}, {51, 5, 0}, {51, nan, 0},
	} {
		features := make([]float32, 201)
		features[0], features[200] = c.first, c.second
		if slot, slots, ok := l.Leaf(features); slot != c.want || slots != 2 || !ok {
			t.Errorf("%+v: slot %d of %d, %v", c, slot, slots, ok)
		}
	}
	var seen []float32
	l.Thresholds(func(feature int, v float32) { seen = append(seen, float32(feature), v) })
	if want := []float32{0, 50, 200, 1, 200, 2, 200, 4}; !slices.Equal(seen, want) {
		t.Errorf("the thresholds are %v, want %v", seen, want)
	}
}

func TestInvalidWalk(t *testing.T) {
	whole := sampleWalk().Nodes
	for name, nodes := range map[string][]byte{
		"no nodes":            nil,
		"a missing leaf":      whole[:len(whole)-1],
		"a cut threshold":     whole[:3],
		"a second tree":       append(slices.Clone(whole), 0),
		"an unused slot":      {2},
		"an unknown feature":  {0x81, 0x7f, 0, 0, 0, 0, 0, 0},
		"too many thresholds": {isBranch | counted, 0xff, 0xff, 0xff, 0x7f, 0, 0},
		"a long varint":       {0x80, 0x80, 0x80, 0x80, 0},
	} {
		if _, _, ok := (&Walk{Nodes: nodes}).Leaf(make([]float32, 201)); ok {
			t.Errorf("a tree with %s is valid", name)
		}
	}
}

// FuzzWalk checks that the validity and the size of a tree do not depend on the features, so that
// a recipe can be checked before any request.
func FuzzWalk(f *testing.F) {
	f.Add(sampleWalk().Nodes, float32(51))
	f.Add([]byte{isBranch | counted | missingYes, 0, 0, 0}, float32(math.NaN()))
	f.Fuzz(func(t *testing.T, nodes []byte, v float32) {
		l := &Walk{Nodes: nodes}
		l.Thresholds(func(int, float32) {})
		_, want, valid := l.Leaf(make([]float32, 256))
		slot, slots, ok := l.Leaf(slices.Repeat([]float32{v}, 256))
		if ok != valid || slots != want || ok && (slot < 0 || slot >= slots) {
			t.Errorf("slot %d of %d, %v; with zeros %d slots, %v", slot, slots, ok, want, valid)
		}
	})
}
