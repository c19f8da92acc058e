package talk_test

import (
	"math/big"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/talk"
)

func TestWorkOfABlockIsOneUnit(t *testing.T) {
	g := &graph.Graph{Matrices: []graph.Matrix{
		{Rows: 960, Cols: 576, PerSlot: 1},
		{Rows: 7, Cols: 3, PerSlot: 2, PerOutput: 1},
		{Rows: 49152, Cols: 576, PerOutput: 1},
	}}
	// Each call is rounded up by less than 1.
	var prepared, multiplied, calls uint64
	for i, m := range g.Matrices {
		uses := uint64(m.PerSlot + m.PerOutput)
		prepared += uses * talk.Work(g, i, 0)
		multiplied += uses * talk.Work(g, i, 64)
		calls += uses
	}
	if prepared-3<<30 >= calls || multiplied-1<<30 >= calls {
		t.Errorf("a block costs %#x to prepare and %#x to multiply", prepared, multiplied)
	}
}

func TestWorkIsRoundedUpAtTheLimits(t *testing.T) {
	largest := graph.Matrix{Rows: 1 << 20, Cols: graph.ColumnsMax, PerSlot: 1}
	frequent := largest
	frequent.PerSlot = graph.ProductsMax - 1
	smallest := graph.Matrix{Rows: 1, Cols: 1, PerOutput: 1}
	for _, matrices := range [][]graph.Matrix{{largest}, {frequent, smallest}} {
		g := &graph.Graph{Matrices: matrices}
		for i, m := range matrices {
			for vectors, quarters := range map[int]int64{0: 192, 1: 1, 63: 63, 64: 64} {
				exact := big.NewRat(quarters*int64(m.Rows)*int64(m.Cols), 256*g.Weights())
				exact.Mul(exact, big.NewRat(1<<32, 1))
				got := int64(talk.Work(g, i, vectors))
				if exact.Cmp(big.NewRat(got, 1)) > 0 || exact.Cmp(big.NewRat(got-1, 1)) <= 0 {
					t.Errorf("%d vectors for %+v cost %d, want %s", vectors, m, got, exact.FloatString(3))
				}
			}
		}
	}
}
