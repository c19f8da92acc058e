package toolchain_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/fit"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/recipe/sample"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestBuildRecipe builds a folder without a toolchain, twice, and takes the recipe out again.
func TestBuildRecipe(t *testing.T) {
	slowtest.Heavy(t)
	t.Setenv("PATH", "")
	brain := sample.Affine()
	first, second := build(t, brain.Write(t)), build(t, brain.Write(t))
	if first.Module != second.Module || first.Model != second.Model {
		t.Errorf("modules %s and %s", first.Module, second.Module)
	}
	newest := pack.Current()
	if first.Guest != newest {
		t.Errorf("built with guest %s, not %s", first.Guest, newest)
	}
	facts, err := toolchain.Inspect(first.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	r, err := recipe.Parse(brain.Recipe)
	if err != nil {
		t.Fatal(err)
	}
	got := facts.Recipe
	if got == nil || got.Guest != newest || got.Text != r.Text() || got.Lines != 21 {
		t.Errorf("inspect says %+v", got)
	}
	report, err := toolchain.Check(t.Context(), toolchain.CheckOptions{
		Module: first.ModulePath, Compiler: compileonce.Command(),
		Request: []byte(`{"features": {"age (years)": 66}, "sex": "male"}`),
	})
	if err != nil || report.Refused || !strings.Contains(report.Text(), "21 lines, followed by guest "+
		newest.String()) || !strings.Contains(report.Text(), ">50") {
		t.Errorf("%v\n%s", err, report.Text())
	}
	// The build did not run the module, and yet knows what it records.
	if a, b := first.Programs[0], report.Plans[0]; a.Program != b.Program || a.Plan != b.Plan {
		t.Errorf("built with Program %s and Plan %s, and checked with %s and %s", a.Program, a.Plan,
			b.Program, b.Plan)
	}
}

func TestBuildRefusesRecipes(t *testing.T) {
	short := strings.Replace(sample.Affine().Recipe, "vector x 4", "vector x 3", 1)
	for _, c := range []struct {
		file, content string
		want          error
	}{
		{"recipe.txt", "cerberus recipe 1\nencode\nvektor x 4\ninfer\ndecode", recipe.ErrRecipe},
		{"recipe.txt", short, fit.ErrFit},
		{"main.go", "package main", toolchain.ErrSource},
		{"report.json", `{"guest": "sha256:12"}`, toolchain.ErrSource},
		{"report.json", `{"guest": "` + abi.SumDigest(nil).String() + `"}`, pack.ErrGuest},
	} {
		dir := sample.Affine().Write(t)
		write(t, filepath.Join(dir, c.file), c.content)
		o := toolchain.BuildOptions{Dir: dir, Out: t.TempDir(), Compiler: compileonce.Command()}
		if _, err := toolchain.Build(context.Background(), o); !errors.Is(err, c.want) {
			t.Errorf("%s %q: %v", c.file, c.content, err)
		}
	}
}

// TestNewGuest: a folder keeps its guest until somebody asks for another.
func TestNewGuest(t *testing.T) {
	slowtest.Heavy(t)
	dir, gone := sample.Affine().Write(t), abi.SumDigest(nil).String()
	report := filepath.Join(dir, "report.json")
	write(t, report, `{"accuracy": 0.9, "guest": "`+gone+`"}`)
	built, err := toolchain.Build(context.Background(), toolchain.BuildOptions{
		Dir: dir, Out: t.TempDir(), NewGuest: true, Compiler: compileonce.Command(),
	})
	if err != nil {
		t.Fatal(err)
	}
	now, err := os.ReadFile(report)
	if want := `{"accuracy": 0.9, "guest": "` + built.Guest.String() + `"}`; err != nil ||
		string(now) != want {
		t.Errorf("the report has %s, not %s: %v", now, want, err)
	}
	build(t, dir)
	// A report that names none gets the name of the guest that the module has.
	for before, want := range map[string]string{
		"{}": `{` + "\n" + `  "guest": "` + built.Guest.String() + `"}`, "null": "null",
		`{"accuracy": 0.9}`: `{` + "\n" + `  "guest": "` + built.Guest.String() + `","accuracy": 0.9}`,
	} {
		write(t, report, before)
		build(t, dir)
		if now, err := os.ReadFile(report); err != nil || string(now) != want {
			t.Errorf("%s became %s, not %s: %v", before, now, want, err)
		}
	}
}
