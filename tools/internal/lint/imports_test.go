package lint_test

import (
	"testing"

	"github.com/cerberus-host/cerberus/tools/internal/lint"
)

const module = "github.com/cerberus-host/cerberus/"

func TestLayers(t *testing.T) {
	layers := []string{"low/... beside/...", "high/inner/...", "high/..."}
	for _, test := range []struct {
		from, to string
		rules    []string
	}{
		{"high", "low/a", nil},
		{"low", "beside", nil},
		{"low", "internal/a", nil},
		{"high/a", "high/inner/a", nil},
		{"high/inner/a", "high/a", []string{"layer"}},
		{"low/a", "high", []string{"layer"}},
		{"other", "low", []string{"layer"}},
	} {
		t.Run(test.from+" imports "+test.to, func(t *testing.T) {
			p := lint.Package{ImportPath: module + test.from, Imports: []string{"os", module + test.to}}
			expect(t, lint.CheckLayers([]lint.Package{p}, layers), test.rules...)
		})
	}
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

// TestRulesOfTheProgram checks the repository's own rules for the commands and the importer.
func TestRulesOfTheProgram(t *testing.T) {
	const importer = "author/importer/"
	for _, test := range []struct {
		from, to string
		rules    []string
	}{
		{"command/ask", "cli", nil},
		{"command/ask", "cli/models", nil},
		{"cli/models", "cli", nil},
		{"cli", "billing", nil},
		{"command/ask", "command/seal", []string{"wall"}},
		{"cli", "command/seal", []string{"wall"}},
		{"billing", "command/seal", []string{"wall"}},
		{"billing", "cli", []string{"wall"}},

		{"author/importer", importer + "network", nil},
		{importer + "exact", importer + "ensemble", nil},
		{importer + "exact", "author/onnx", nil},
		{importer + "exact", importer + "network", []string{"order"}},
		{importer + "terms", importer + "network", []string{"order"}},
		{importer + "network", importer + "exact", []string{"order"}},
		{importer + "draft", importer + "network", []string{"order"}},
		{importer + "unlisted", importer + "num", []string{"order"}},
	} {
		t.Run(test.from+" imports "+test.to, func(t *testing.T) {
			const dir = module + "cmd/internal/"
			packages := []lint.Package{{ImportPath: dir + test.from, Imports: []string{dir + test.to}}}

			findings := lint.CheckWalls(packages, lint.Walls())
			findings = append(findings, lint.CheckOrder(packages, lint.ImporterOrder())...)
			expect(t, findings, test.rules...)
		})
	}
}
