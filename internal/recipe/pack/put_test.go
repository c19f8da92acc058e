package pack

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// segmentOf is an active data segment.
func segmentOf(at int, content string) []byte {
	return w.Cat([]byte{0}, w.I32Const(at), []byte{0x0b}, w.Name(content))
}

// guestWith is a module with these data segments, and nothing that could run.
func guestWith(segments ...[]byte) []byte {
	return w.Cat(w.Header(), w.Section(5, []byte{1, 0, 4}), w.Section(12, w.U32(len(segments))),
		w.Section(11, w.U32(len(segments)), w.Cat(segments...)))
}

// TestPut: the address behind the mark is 0x20100. Linkers leave zeros out, as here its first byte.
func TestPut(t *testing.T) {
	r, err := recipe.Parse("cerberus recipe 1\nencode\n# a note\ninfer\ndecode")
	if err != nil {
		t.Fatal(err)
	}
	first, last := segmentOf(8, "text"+mark), segmentOf(8+4+len(mark)+1, "\x01\x02")
	made, err := Put(guestWith(first, last), r)
	if want := guestWith(first, last, segmentOf(0x20100, r.Text())); err != nil ||
		!bytes.Equal(made, want) {
		t.Errorf("%v\n%x, not\n%x", err, made, want)
	}
	if text, _ := wasmdata.Last(made); string(text) != r.Text() {
		t.Errorf("%q came out again", text)
	}
	if got := Take(made); got == nil || got.Recipe.Text() != r.Text() || !got.Guest.IsZero() {
		t.Errorf("%+v is what the module was made of", got)
	}
	for name, guest := range map[string][]byte{
		"no mark": guestWith(last), "no data": w.Header(), "no address": guestWith(first),
		"no module": nil,
	} {
		if _, err := Put(guest, r); err == nil {
			t.Errorf("a guest with %s took a recipe", name)
		}
	}
}

// FuzzTake looks for modules that make a panic. Recipes that come out can be put in again.
func FuzzTake(f *testing.F) {
	f.Add(guestWith(segmentOf(0, "cerberus recipe 1\nencode\ninfer\ndecode")))
	f.Add(guestWith(segmentOf(0, mark+"\x01")))
	f.Fuzz(func(t *testing.T, module []byte) {
		taken := Take(module)
		if taken == nil {
			return
		}
		text := taken.Recipe.Text()
		if _, err := recipe.Parse(text); err != nil && !strings.Contains(err.Error(), "bytes") {
			t.Fatalf("%v in\n%s", err, text)
		}
	})
}

// TestPutFirstGuest checks that a recipe cannot overwrite the memory behind the first guest's
// smaller buffer.
func TestPutFirstGuest(t *testing.T) {
	first, _, err := Guest(Guests()[0])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := put(first, make([]byte, firstBytesMax)); err != nil {
		t.Error(err)
	}
	large := make([]byte, firstBytesMax+1)
	if _, err := put(first, large); !errors.Is(err, recipe.ErrRecipe) {
		t.Errorf("the error is %v, want ErrRecipe", err)
	}
	if _, err := put(guestWith(segmentOf(8, mark+"\x01")), large); err != nil {
		t.Error(err)
	}
}
