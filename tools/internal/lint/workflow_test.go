package lint_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestWorkflowRunsEveryPart compares the parts of .ci/run with the jobs of the hosted workflow,
// which would otherwise omit a new part and still pass.
func TestWorkflowRunsEveryPart(t *testing.T) {
	const script, workflow = ".ci/run", ".github/workflows/ci.yml"

	parts := strings.Fields(capture(t, script, `(?m)^parts=\((.+)\)$`))

	// This matches the matrix of the job that passes its entries to the script.
	matrix := capture(t, workflow,
		`part: \[(.+)\]\n(?: {4}.*\n)* +- run: \.ci/run \$\{\{ matrix\.part \}\}\n`)
	if jobs := strings.Split(matrix, ", "); !slices.Equal(jobs, parts) {
		t.Errorf("%s runs the parts %v, but %s has %v", workflow, jobs, script, parts)
	}

	for group := range strings.Lines(capture(t, script, `(?ms)^groups=\(\n(.+?)^\)$`)) {
		name, _, _ := strings.Cut(strings.Trim(group, " '"), " ")
		if !slices.Contains(parts, name) {
			t.Errorf("the group %s is not a part of %s, so no job tests its packages", name, script)
		}
	}
}

// capture returns the first group of a pattern's first match in a file of the repository.
func capture(t *testing.T, name, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}

	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s has no match for %s", name, pattern)
	}
	return string(match[1])
}
