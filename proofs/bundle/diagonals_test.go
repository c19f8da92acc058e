package bundle_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

// The Plan of a centred filter has baby steps, giant steps in both directions, and a fold.
func TestDiagonalsAreProven(t *testing.T) {
	b := fhe.NewBuilder(tinyParams(t, 2, 1))
	node := func(id fhe.NodeID, err error) fhe.NodeID {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}

		return id
	}

	x := node(b.Input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 13, Bound: 1}))
	taps := node(b.Constant([]int64{1, 2, 3, 4, 5, 4, 3, 2, 1}, 6))
	shape := fhe.Diagonals{Offsets: []int{-4, -3, -2, -1, 0, 1, 2, 3, 4}, Blocks: 1, Length: 7}
	if err := b.Output("y", node(b.Diagonals(x, taps, shape))); err != nil {
		t.Fatal(err)
	}

	prog, err := b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	c, err := squeeze.Compile(prog, fhe.Model{}, encode.New())
	if err != nil {
		t.Fatal(err)
	}

	name := func(s *attest.Statement) { s.Squeezer = string(squeeze.VersionDiagonals) }
	r := newLie(t, c, false, name)
	if err := r.verify(r.bundle); err != nil {
		t.Error(err)
	}
}
