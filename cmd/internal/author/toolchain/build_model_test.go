package toolchain_test

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

// TestBuildRefusesWiderFloats has weights as NumPy writes them by default.
func TestBuildRefusesWiderFloats(t *testing.T) {
	dir := author(t)
	editManifest(t, dir, `"i16"`, `"f32"`)
	editManifest(t, dir, `"i16"`, `"f32"`)
	editManifest(t, dir, `"offset": 6`, `"offset": 12`)
	model, _ := binary.Append(nil, binary.LittleEndian, []float64{0.5, 0.25, 1, -0.5})
	write(t, filepath.Join(dir, "model.bin"), string(model))

	_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{Dir: dir, Out: t.TempDir()})
	if !errors.Is(err, brainsrc.ErrModel) || !strings.Contains(err.Error(), "set the type to f64") {
		t.Errorf("got %v", err)
	}
}

func TestUnreadPartsAreReported(t *testing.T) {
	const unused = "8 of the model's 16 bytes belong to no tensor: 8 to 15"
	dir := author(t)
	model, table := filepath.Join(dir, "model.bin"), filepath.Join(dir, "rows.csv")
	write(t, model, string(readFile(t, model))+strings.Repeat("\x00", 8))
	write(t, table, "Patients\nage,dose,pressure\n60,100,120\n")

	built := build(t, dir)
	if got := strings.Join(built.Warnings, "\n"); !strings.Contains(got, unused) {
		t.Errorf("build warns %q", got)
	}

	r := check(t, toolchain.CheckOptions{Module: built.ModulePath, Data: table, Label: "none"})
	for _, want := range []string{unused, "rows above the header are skipped: 1"} {
		if got := strings.Join(r.Warnings, "\n"); r.Refused || !strings.Contains(got, want) {
			t.Errorf("check lacks %q:\n%s", want, r.Text())
		}
	}
}
