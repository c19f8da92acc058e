package lint_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/tools/internal/lint"
)

const module = "github.com/cerberus-host/cerberus/"

func TestImports(t *testing.T) {
	rows := []lint.Row{
		{Path: "low"},
		{
			Path: "high", Ours: []string{"low", "deep/..."}, Third: []string{"example.com/lib/..."},
			Tests: []string{"example.com/check"}, Never: []string{"os"},
		},
		{Path: "many/*", Ours: []string{"low"}},
		{Path: "many/*/low", Ours: []string{"many/*/lower"}},
	}
	tests := []struct {
		name  string
		pkg   lint.Package
		rules []string
	}{
		{"allowed", lint.Package{
			ImportPath: module + "high",
			Imports: []string{
				"fmt", "net/http", module + "low", module + "deep/er", "example.com/lib/v2",
			},
			TestImports:  []string{"os", "example.com/check", module + "low/lowtest"},
			XTestImports: []string{module + "high", "testing"},
		}, nil},
		{"upwards", lint.Package{
			ImportPath: module + "low", Imports: []string{module + "high"},
		}, []string{"imports"}},
		{"third party", lint.Package{
			ImportPath: module + "high", Imports: []string{"example.com/library"},
		}, []string{"imports"}},
		{"standard library", lint.Package{
			ImportPath: module + "high", Imports: []string{"os", "fmt"},
		}, []string{"imports"}},
		{"test only", lint.Package{
			ImportPath: module + "high", Imports: []string{"example.com/check"},
		}, []string{"imports"}},
		{"in a test", lint.Package{
			ImportPath: module + "low", TestImports: []string{module + "high"},
		}, []string{"imports"}},
		{"star", lint.Package{
			ImportPath: module + "many/x", Imports: []string{module + "low"},
		}, nil},
		{"star inside", lint.Package{
			ImportPath: module + "many/x/low", Imports: []string{module + "many/x/lower"},
		}, nil},
		{"below a star", lint.Package{ImportPath: module + "many/x/y"}, []string{"imports"}},
		{"no row", lint.Package{ImportPath: module + "other"}, []string{"imports"}},
		{"not ours", lint.Package{ImportPath: "example.com/lib", Imports: []string{"os"}}, nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			expect(t, lint.CheckImports([]lint.Package{test.pkg}, rows), test.rules...)
		})
	}
}

func TestRows(t *testing.T) {
	tree := lint.FromFiles(map[string]string{"here/x.go": "package here\n"})
	packages := []lint.Package{{ImportPath: module + "used"}}
	rows := []lint.Row{{Path: "used"}, {Path: "planned"}, {Path: "here"}}
	expect(t, lint.CheckRows(tree, packages, rows), "imports")
}

func TestWalls(t *testing.T) {
	packages := []lint.Package{
		{ImportPath: module + "client", Imports: []string{module + "middle"}},
		{ImportPath: module + "middle", Imports: []string{"example.com/lib/sub"}},
		{ImportPath: module + "apart", Imports: []string{"fmt"}},
	}
	expect(t, lint.CheckWalls(packages, []lint.Wall{
		{From: "client", To: "example.com/lib/...", Why: "clients stay small"},
		{From: "apart", To: "example.com/lib/...", Why: "it stays apart"},
		{From: "client", To: "apart", Why: "they do not meet"},
	}), "wall")
}

// TestTable checks that the table has no row twice, which would hide the second.
func TestTable(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range lint.ImportTable() {
		if seen[r.Path] {
			t.Errorf("the import table has two rows for %s", r.Path)
		}
		seen[r.Path] = true
	}
}
