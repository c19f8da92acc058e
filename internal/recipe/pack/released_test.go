package pack_test

import (
	"bytes"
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

func TestOldestGuestOfLines(t *testing.T) {
	all := pack.Guests()
	for lines, want := range map[string]int{
		"infer\nu bound 1 h": 2, "infer\nu forest w 1 0 x 1": 3, "key x 0 f a 32 32\ninfer": 3,
		"cuts x 0 f a 32 1 2\nkey x 1 f b 32 32\ninfer": 4, "infer\ndecode\nform sum": 5,
	} {
		if want < 5 {
			lines += "\ndecode"
		}
		r, err := recipe.Parse("cerberus recipe 1\nencode\n" + lines)
		if err != nil {
			t.Fatal(err)
		}
		if err := pack.CheckLines(pack.Current(), r); err != nil {
			t.Errorf("%s: %v", lines, err)
		}
		for i := 2; i < len(all); i++ {
			if err := pack.CheckLines(all[i], r); (err == nil) != (i >= want) {
				t.Errorf("%s: guest %d: %v", lines, i, err)
			}
		}
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestFastest(t *testing.T) {
	all := pack.Guests()
	build := func(guest abi.Digest, line string) []byte {
		code, _, err := pack.Guest(guest)
		r := must(recipe.Parse("cerberus recipe 1\nencode\n" + line + "\ninfer\ndecode"))
		code = must(pack.Put(must(code, err), r))
		return must(abi.AppendSection(code, abi.ManifestSection, []byte("{}")))
	}
	const key = "key x 0 f a 32 32"
	old := build(all[3], key)
	for _, guest := range all[2:] {
		plain := build(guest, "vector x 1")
		if !bytes.Equal(must(pack.Take(plain).Fastest(plain)), build(all[len(all)-1], "vector x 1")) {
			t.Errorf("guest %s is not replaced", guest.Short())
		}
	}
	if !bytes.Equal(must(pack.Take(old).Fastest(old)), build(all[len(all)-1], key)) {
		t.Error("a forest keeps its old guest")
	}
	for name, module := range map[string][]byte{
		"other code":    bytes.Replace(old, []byte("is missing: the"), []byte("is missing; the"), 1),
		"first guest":   build(all[0], "vector x 1"),
		"second guest":  build(all[1], "vector x 1"),
		"other address": movedRecipe(t, old),
		"other section": must(abi.AppendSection(old, "extra", []byte{1})),
		"unknown line":  build(all[3], "cuts x 0 f a 32 1 2"),
	} {
		if !bytes.Equal(must(pack.Take(module).Fastest(module)), module) {
			t.Errorf("%s: the guest was replaced", name)
		}
	}
}

// movedRecipe returns a module whose recipe is written a few bytes away, where the guest finds
// another text or none. Without that segment it is still a known guest.
func movedRecipe(t *testing.T, module []byte) []byte {
	t.Helper()
	const addressBytes = 4

	// The address is followed by its end mark, and by the recipe's length in one byte.
	at := bytes.Index(module, []byte("cerberus recipe 1\n\nencode")) - 2 - addressBytes
	if module[at-1] != 0x41 {
		t.Fatalf("there is no i32.const before the recipe, but %x", module[at-4:at+6])
	}

	moved := bytes.Clone(module)
	moved[at] ^= 0x10
	return moved
}

func TestEveryGuestIsRecognised(t *testing.T) {
	r := must(recipe.Parse("cerberus recipe 1\nencode\ninfer\ndecode"))
	for _, guest := range pack.Guests() {
		code, _, err := pack.Guest(guest)
		if got := pack.Take(must(pack.Put(must(code, err), r))).Guest; got != guest {
			t.Errorf("guest %s is taken for %s", guest.Short(), got.Short())
		}
	}
}
