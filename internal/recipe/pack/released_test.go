package pack_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
)

func TestCheckLines(t *testing.T) {
	const head = "cerberus recipe 1\nencode\ninfer\n"
	for text, old := range map[string]bool{
		sample.Affine().Recipe: true, sample.Hidden().Recipe: true, sample.Tree().Recipe: true,
		sample.Text().Recipe: true, sample.Walk().Recipe: true, sample.Values().Recipe: false,
		head + "decode\nform logsoftmax": false, head + "u curves w 3 4 h\ndecode": false,
	} {
		r, err := recipe.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		if err := pack.CheckLines(pack.Guests()[0], r); errors.Is(err, pack.ErrOldGuest) == old {
			t.Errorf("the first guest: %v, for\n%s", err, text)
		}
		if err := pack.CheckLines(abi.SumDigest(nil), r); err != nil {
			t.Errorf("another guest: %v", err)
		}
	}
}

func TestSecondGuestCannotBootstrap(t *testing.T) {
	for line, known := range map[string]bool{
		"u curves w 3 4 h": true, "u bound 1 h": false, "u diagonals w 1 0 4 h 0": false,
	} {
		r, err := recipe.Parse("cerberus recipe 1\nencode\ninfer\n" + line + "\ndecode")
		if err != nil {
			t.Fatal(err)
		}
		if err := pack.CheckLines(pack.Guests()[1], r); errors.Is(err, pack.ErrOldGuest) == known {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// Modules without a forest keep the guest that clusters of level 6 accept.
func TestGuestFor(t *testing.T) {
	all := pack.Guests()
	for line, want := range map[string]int{"u bound 1 h": 2, "u forest w 1 0 x 1": len(all) - 1} {
		r, err := recipe.Parse("cerberus recipe 1\nencode\ninfer\n" + line + "\ndecode")
		if err != nil {
			t.Fatal(err)
		}
		got := pack.GuestFor(r)
		if got != all[want] || (pack.CheckLines(all[2], r) == nil) != (want == 2) {
			t.Errorf("%s: got guest %s, want %s", line, got, all[want])
		}
	}
}
