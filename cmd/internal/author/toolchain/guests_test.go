package toolchain

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestCompareModules: made-up requests are answered the same by a module with the same recipe, and
// the rows of a table otherwise by one that takes another number from the age.
func TestCompareModules(t *testing.T) {
	slowtest.Heavy(t)
	table := filepath.Join(t.TempDir(), "rows.csv")
	rows := "age (years),sex,truth\n49,male,x\n50,fe male,y\n,male,z\n80,male,x\n"
	if err := os.WriteFile(table, []byte(rows), 0o600); err != nil {
		t.Fatal(err)
	}
	brain := sample.Affine()
	dir, compiler := brain.Write(t), compileonce.Command()
	old := builtModule(t, dir)
	brain.Recipe = strings.Replace(brain.Recipe, `"age (years)" 50`, `"age (years)" 49`, 1)
	b, err := readSource(t.Context(), nil, filepath.Join(dir, ManifestFile))
	if err != nil {
		t.Fatal(err)
	}
	note, err := compareModules(t.Context(), BuildOptions{Compiler: compiler}, b, nil, old, old)
	if err != nil || note != "the new guest answers 100 made-up requests as the one before did" {
		t.Errorf("the same module: note %q, error %v", note, err)
	}
	o := BuildOptions{Compiler: compiler, Data: table}
	note, err = compareModules(t.Context(), o, b, nil, old, builtModule(t, brain.Write(t)))
	if !errors.Is(err, ErrAnswers) || !strings.Contains(err.Error(), "3 of 4 rows of "+table) ||
		!strings.Contains(err.Error(), "The answer to request 1 was") {
		t.Errorf("another recipe: note %q, error %v", note, err)
	}
}

// builtModule builds the module of a folder with a recipe.
func builtModule(t *testing.T, dir string) []byte {
	t.Helper()
	slowtest.Heavy(t)
	built, err := Build(t.Context(), BuildOptions{Dir: dir, Out: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(built.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// TestMadeUp: requests are the same every time, fit the manifest, and meet the edges of trees.
func TestMadeUp(t *testing.T) {
	dir := sample.Tree().Write(t)
	b, err := readSource(t.Context(), nil, filepath.Join(dir, ManifestFile))
	if err != nil {
		t.Fatal(err)
	}
	file := builtModule(t, dir)
	requests, err := madeUp(file, b.Manifest, nil, 40)
	if err != nil {
		t.Fatal(err)
	}
	again, err := madeUp(file, b.Manifest, nil, 40)
	if err != nil || !slices.EqualFunc(requests, again, bytes.Equal) {
		t.Errorf("others the second time, error %v", err)
	}
	edges := 0
	for _, r := range requests {
		if _, err := hostcall.ParseRequest(b.Manifest, r); err != nil {
			t.Errorf("%s: %v", r, err)
		}
		if bytes.Contains(r, []byte(`"age":50,`)) {
			edges++
		}
	}
	if edges < 10 || edges == len(requests) {
		t.Errorf("%d of %d requests have an edge", edges, len(requests))
	}
}
