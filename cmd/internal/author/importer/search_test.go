package importer

import (
	"slices"
	"testing"
)

// TestBeside: curves that stand beside each other take the levels of one, and have one degree.
func TestBeside(t *testing.T) {
	t.Parallel()
	after := func(atoms ...string) []affineMap {
		a := affineMap{offset: make([]float64, 4)}
		for _, atom := range atoms {
			a.parts = append(a.parts, matrix{atom: atom})
		}
		return []affineMap{a}
	}
	s := &search{parts: cut(300), network: &network{layers: []layer{
		{step: step{kind: stepCurve, out: "a"}, arguments: after(clientVector)},
		{step: step{kind: stepCurve, out: "b"}, arguments: after(clientVector)},
		{step: step{kind: stepCurve, out: "c"}, arguments: after("a", "b")},
		{step: step{kind: stepScores, out: "s"}, arguments: after("b", "c")},
	}}}
	if n := s.levels([]int{3, 7, 15}); n != 1+3+1+4+1 {
		t.Errorf("%d levels", n)
	}
	all := s.candidates()
	if len(all) != len(degrees())*len(degrees()) ||
		slices.ContainsFunc(all, func(c []int) bool { return c[0] != c[1] }) {
		t.Errorf("%v", all)
	}
}
