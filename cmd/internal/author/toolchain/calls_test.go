package toolchain_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestBuildTellsStrangeCalls: what the standard library does otherwise in a Brain is told with the
// place in the author's code, also in a package beside, and why a module is refused.
func TestBuildTellsStrangeCalls(t *testing.T) {
	slowtest.Heavy(t)
	dir := author(t)
	if err := os.Mkdir(filepath.Join(dir, "season"), 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "season", "season.go"), "package season\n\nimport clock \"time\"\n\n"+
		"// Summer is a season.\nfunc Summer() bool { return clock.Now().Month() == 7 }\n")
	write(t, filepath.Join(dir, "more.go"), "package main\n\nimport (\n\t\"math/rand/v2\"\n\n"+
		"\t\"example.com/scorer/season\"\n)\n\nvar _ = season.Summer() && rand.IntN(2) == 0\n")
	notes := strings.Join(build(t, dir).Notes, "\n")
	for _, want := range []string{
		"season/season.go:6 uses clock.Now: a Brain has no clock", "more.go:9 uses rand.IntN: ",
	} {
		if !strings.Contains(notes, want) {
			t.Errorf("%q is missing in %q", want, notes)
		}
	}
	write(t, filepath.Join(dir, "more.go"), "package main\n\nimport \"os\"\n\n"+
		"var table, errTable = os.ReadFile(\"table.txt\")\n\nfunc init() { println(table, errTable) }\n")
	write(t, filepath.Join(dir, "zone.go"), "package main\nimport \"time\"\nvar _ = time.LoadLocation\n")
	_, err := toolchain.Build(t.Context(), toolchain.BuildOptions{
		Dir: dir, Out: t.TempDir(), Compiler: compileonce.Command(),
	})
	wantText(t, err, "zone.go:3", "LoadLocationFromTZData")
	if !errors.Is(err, abi.ErrModule) || !strings.Contains(err.Error(),
		"more.go:5 uses os.ReadFile: a Brain has no file system; embed the file with go:embed") {
		t.Errorf("error %v", err)
	}
}
