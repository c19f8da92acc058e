package lint_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/tools/internal/lint"
)

const root = "../../.."

// TestRepository runs every check on the repository itself.
func TestRepository(t *testing.T) {
	tree := load(t)
	findings := slices.Concat(
		importFindings(t),
		lint.CheckWords(tree),
		lint.CheckMarkdown(tree),
		lint.CheckCommits(tree),
		lint.CheckDependencies(tree),
	)
	for _, f := range findings {
		t.Error(f)
	}
}

// TestGeneratedCode compares the generated protobuf code with the digests of what it
// was made from. With -update it records them, but only where there are none: make generate
// deletes them first.
func TestGeneratedCode(t *testing.T) {
	tree := load(t)
	name := filepath.Join(root, "proto", "gen", "SOURCES.sha256")
	if goldentest.Missing(name) {
		sums := lint.GeneratedSums(tree)
		if err := os.WriteFile(name, []byte(sums), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, f := range lint.CheckGenerated(tree) {
		t.Error(f)
	}
}

func load(t *testing.T) *lint.Tree {
	t.Helper()
	tree, err := lint.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// importFindings lists all builds at once, because the go command spends its time in
// waiting for files.
func importFindings(t *testing.T) []lint.Finding {
	t.Helper()
	builds := lint.Builds()
	lists := make([][]lint.Package, len(builds))
	errs := make([]error, len(builds))
	var group sync.WaitGroup
	for i, b := range builds {
		group.Go(func() { lists[i], errs[i] = lint.List(context.Background(), root, b) })
	}
	group.Wait()
	var findings []lint.Finding
	for i := range builds {
		if errs[i] != nil {
			t.Error(errs[i])
		}
		findings = slices.Concat(findings,
			lint.CheckLayers(lists[i], lint.Layers()),
			lint.CheckOrder(lists[i], lint.ImporterOrder()),
			lint.CheckOrder(lists[i], lint.ClientOrder()),
			lint.CheckWalls(lists[i], lint.Walls()))
	}
	return dedupe(findings)
}

// dedupe keeps one finding of those that several builds share.
func dedupe(findings []lint.Finding) []lint.Finding {
	var unique []lint.Finding
	for _, f := range findings {
		if !slices.Contains(unique, f) {
			unique = append(unique, f)
		}
	}
	return unique
}
