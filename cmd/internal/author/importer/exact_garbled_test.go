package importer_test

import (
	"bytes"
	"errors"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// garbledOptions returns the options for some trees with the consent to garbled rows.
func garbledOptions(t *testing.T, trees ...*split) spec.Options {
	t.Helper()
	o := sealed(treeOptions(t, steppedRows(math.Pi), regressor(trees, "X", "p")))
	o.Garbled = true
	return o
}

func TestGarbledRefusals(t *testing.T) {
	t.Parallel()
	stump := garbledOptions(t, stumpsAt("LT", 1)...)
	public := stump
	public.Sealed = false

	p := &plane{}
	linear := sealed(p.options(t, tenths(), p.dense("X", []float32{2, 3}, 1)))
	linear.Garbled = true

	deep := leafOf(0)
	for i := range 64 {
		deep = &split{mode: "LT", threshold: float32(64-i) / 2, yes: leafOf(float32(i)), no: deep}
	}

	for want, o := range map[string]spec.Options{
		"add --sealed":                public,
		"selects a grid":              onGrid(stump),
		"the model has none":          linear,
		"but the trees have depth 64": garbledOptions(t, deep),
	} {
		_, err := importer.Convert(t.Context(), o)
		if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestGarbledTooLarge has a key of 32 bits, which gets 4^8 comparators from the 17th tree on.
func TestGarbledTooLarge(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	random := newGrower(1)

	var grow func(low, high float32, depth int) *split
	grow = func(low, high float32, depth int) *split {
		if depth == 0 {
			return leafOf(low)
		}
		middle := low + (high-low)*(0.4+0.2*random.Float32())
		return &split{
			mode: "LT", threshold: middle, missingYes: true,
			yes: grow(low, middle, depth-1), no: grow(middle, high, depth-1),
		}
	}
	trees := make([]*split, 17)
	for i := range trees {
		trees[i] = grow(-15, 60, 10)
	}

	_, err := importer.Convert(t.Context(), garbledOptions(t, trees...))
	for _, want := range []string{"exceed 64 MiB", "--round-cuts 256", "at most 15 trees"} {
		if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestGarbledConsent imports a model into one directory with and without the consent, and then
// builds that directory with each choice.
func TestGarbledConsent(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	o := garbledOptions(t, stumpsAt("LT", 1, 20)...)

	for _, o.Garbled = range []bool{true, false} {
		r, err := importer.Import(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Sealed.Garbled.Allowed != o.Garbled || !strings.Contains(r.Text(), "quantum computer") {
			t.Errorf("the report for Garbled = %t is\n%s", o.Garbled, r.Text())
		}

		faces := wantConsent(t, r.ModulePath, o.Garbled)
		if o.Garbled && faces.Garbled.AnswerBytes() != r.Sealed.Garbled.DownloadBytes {
			t.Errorf("an answer has %d bytes, unlike in\n%s", faces.Garbled.AnswerBytes(), r.Text())
		}

		for want, choice := range map[bool]*bool{o.Garbled: nil, !o.Garbled: new(!o.Garbled)} {
			built, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
				Dir: filepath.Join(o.Out, o.Name), Out: o.Out, Faces: []*face.Face{faces.Row}, Garbled: choice,
			})
			if err != nil {
				t.Fatal(err)
			}
			wantConsent(t, built.ModulePath, want)
		}
	}
}

// wantConsent checks the consent of a module, and that clients still recognise it as an import.
func wantConsent(t *testing.T, path string, want bool) *face.Module {
	t.Helper()
	module := read(t, path)
	faces, err := face.Read(module)
	if err != nil {
		t.Fatal(err)
	}
	if (faces.Garbled != nil) != want || bytes.Contains(module, []byte(`"garbled"`)) != want {
		t.Fatalf("the module's consent is not %t", want)
	}

	texts, err := about.Read(module)
	if err != nil || texts.Commitment == "" || pack.Take(module).Guest.IsZero() {
		t.Errorf("the module lacks its commitment or a known guest: %v", err)
	}
	return faces
}
