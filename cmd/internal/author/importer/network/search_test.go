package network

import (
	"reflect"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
)

// skeleton returns a search for a network without weights. Each layer is its name followed by the
// atoms that it reads, and all but the last have an activation.
func skeleton(layers ...[]string) *search {
	n := &network{}
	for _, names := range layers {
		var a num.Affine
		for _, atom := range names[1:] {
			a.Parts = append(a.Parts, num.Matrix{Atom: atom})
		}
		n.layers = append(n.layers, layer{Step: graph.Step{Out: names[0]}, arguments: []num.Affine{a}})
	}
	n.layers[len(layers)-1].Kind = graph.StepScores
	return &search{network: n}
}

// TestParallelCurves checks that curves that share their levels have the same degree.
func TestParallelCurves(t *testing.T) {
	t.Parallel()
	s := skeleton([]string{"a", split.ClientVector}, []string{"b", split.ClientVector},
		[]string{"c", "a", "b"},
		[]string{"s", "b", "c"})
	if n, _ := s.network.levels([]int{4, 8, 15}); n != 1+3+1+4+1 {
		t.Errorf("%d levels", n)
	}
	raised := [][]int{{4, 4, 2}, {2, 2, 4}}
	if got, want := s.raised(s.lowest()), raised; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSets(t *testing.T) {
	t.Parallel()
	s := skeleton([]string{"a", split.ClientVector}, []string{"b", "a"}, []string{"s", "b"})
	for _, c := range []struct {
		degrees      []int
		params, want string
	}{
		{[]int{4, 4}, "", "ckks-14"},
		{[]int{8, 4}, "", mixedParams},
		{[]int{4, 8}, "", "ckks-15"}, // It would multiply ciphertexts at a short prime.
		{[]int{2, 2}, "ckks-16", "ckks-16"},
		{[]int{2, 2}, "ckks-13", ""},
		{[]int{4, 8}, mixedParams, ""},
	} {
		got := ""
		s.Options.Params = c.params
		if sets := s.sets(c.degrees); len(sets) > 0 {
			got = sets[0].Name()
		}
		if got != c.want {
			t.Errorf("degrees %v with %q: got %q, want %q", c.degrees, c.params, got, c.want)
		}
	}
	s.Options.Params = ""
	if got, want := s.raised([]int{4, 4}), [][]int{{8, 4}}; !reflect.DeepEqual(got, want) {
		t.Errorf("after degrees 4 and 4: got %v, want %v", got, want)
	}
}
