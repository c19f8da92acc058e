package toolchain_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestBuildWithoutPromise: a Brain that promises no precision is built, to be measured. Its author
// learns that no node takes it.
func TestBuildWithoutPromise(t *testing.T) {
	slowtest.Heavy(t)
	dir := author(t)
	editManifest(t, dir, `"scale_bits": 20`, `"scale_bits": 1`) // nothing is left after the point
	editManifest(t, dir, `"tolerance_bits": 8`, `"tolerance_bits": 0`)
	editManifest(t, dir, `"bound": 64`, `"bound": 1`)
	b := build(t, dir)
	if len(b.Notes) != 1 || !strings.Contains(b.Notes[0], "a node refuses it") {
		t.Errorf("notes %q", b.Notes)
	}
}

// TestBuildOfAModule: a module that any compiler made is given its manifest and texts, in place of
// those that it may have, and becomes what a folder with the same files becomes.
func TestBuildOfAModule(t *testing.T) {
	dir := author(t)
	old := build(t, dir)
	editManifest(t, dir, `"1.0.0"`, `"1.1.0"`)
	write(t, filepath.Join(dir, "about.json"), `{"about":1,"languages":{"en":{"title":"Scorer"}}}`)
	want, out := build(t, dir), filepath.Join(t.TempDir(), "new", "mine.wasm")
	o := toolchain.BuildOptions{
		Module: old.ModulePath, Manifest: filepath.Join(dir, "manifest.json"), Out: out,
		Compiler: compileonce.Command(),
	}
	got, err := toolchain.Build(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if got.Module != want.Module || got.ModulePath != out || len(got.Programs) != 1 ||
		got.ModelPath != strings.TrimSuffix(out, ".wasm")+".model" {
		t.Errorf("built %+v", got)
	}
	// A manifest as modules have it pins the model and names no file.
	file, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	section, err := abi.CustomSection(file, abi.ManifestSection)
	if err != nil {
		t.Fatal(err)
	}
	write(t, o.Manifest, string(section))
	for _, model := range []bool{true, false} {
		got, err := toolchain.Build(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if got.Module != want.Module || (got.ModelBytes != 0) != model || (len(got.Notes) == 0) != model {
			t.Errorf("with the model %v: %+v", model, got)
		}
		_ = os.Remove(filepath.Join(dir, "model.bin"))
	}
	o.Module = o.Manifest
	if _, err := toolchain.Build(t.Context(), o); err == nil {
		t.Error("a text was taken for a module")
	}
}
