package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestResumeReleaseRun runs tools/test-release.sh on a Makefile with two targets. One passes only
// the first time, and the other only from the second time on.
func TestResumeReleaseRun(t *testing.T) {
	script, err := filepath.Abs("../test-release.sh")
	if err != nil {
		t.Fatal(err)
	}
	if exec.CommandContext(t.Context(), "bash", "-c", "type mapfile make").Run() != nil {
		t.Skip("the script needs bash 4 and make")
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"Makefile": {Data: []byte("test-once:\n\tmkdir once\ntest-later:\n\t! mkdir later\n")},
		".ci/run":  {},
		"git":      {Data: []byte("#!/bin/sh\necho abc1234\n"), Mode: 0o755},
	}); err != nil {
		t.Fatal(err)
	}
	for i, run := range []struct{ resume, skip, once, later string }{
		{"", "", "passed", "FAILED"},
		{"1", "test-later", "passed", "FAILED"},
		{"1", "", "passed", "passed"},
		{"", "", "FAILED", "passed"},
	} {
		cmd := exec.CommandContext(t.Context(), script)
		cmd.Dir = dir
		cmd.Env = []string{
			"PATH=" + dir + ":" + os.Getenv("PATH"), "RESUME=" + run.resume, "PART=1",
			"SKIP=test-node " + run.skip,
		}
		out, err := cmd.CombinedOutput()
		want := `test-once +` + run.once + ` after \d+ s at abc1234\ntest-later +` + run.later
		if !regexp.MustCompile(want).Match(out) || (err == nil) != (run.once == run.later) {
			t.Fatalf("run %d: error %v, want a match for %q in:\n%s", i, err, want, out)
		}
	}
}

// TestPartsLeaveOutNothing runs the parts that the workflow lists, with every step skipped, and
// compares their steps with those of a whole run and with the Makefile.
func TestPartsLeaveOutNothing(t *testing.T) {
	script, err := filepath.Abs("../test-release.sh")
	if err != nil {
		t.Fatal(err)
	}
	if exec.CommandContext(t.Context(), "bash", "-c", "type mapfile").Run() != nil {
		t.Skip("the script needs bash 4")
	}
	tree := make(fstest.MapFS)
	for _, name := range []string{"Makefile", ".ci/run", ".github/workflows/ci.yml"} {
		data, err := os.ReadFile(filepath.Join("..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		tree[name] = &fstest.MapFile{Data: data}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	targets := regexp.MustCompile(`(?m)^test-[a-z0-9-]+`).FindAllString(string(tree["Makefile"].Data), -1)
	steps := func(part string) []string {
		cmd := exec.CommandContext(t.Context(), script)
		cmd.Dir = dir
		cmd.Env = []string{
			"PATH=" + os.Getenv("PATH"), "PART=" + part, "PYTHON=false",
			"SKIP=cross sim race " + strings.Join(targets, " "),
		}
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("part %q: %v", part, err)
		}
		return regexp.MustCompile(`(?m)^[a-z0-9-]+:`).FindAllString(string(out), -1)
	}
	var inParts []string
	matrix := regexp.MustCompile(`part: \[(\d.*)\]`).FindSubmatch(tree[".github/workflows/ci.yml"].Data)
	for part := range strings.SplitSeq(string(matrix[1]), ", ") {
		inParts = append(inParts, steps(part)...)
	}
	if whole := steps(""); !slices.Equal(inParts, whole) {
		t.Errorf("the parts run %v, but a whole run has %v", inParts, whole)
	}
	for _, target := range []string{"test", "test-heavy"} {
		if !regexp.MustCompile(`(?m)^ *timed make ` + target + `( \||$)`).Match(tree[".ci/run"].Data) {
			t.Errorf("CI does not run a plain `make %s`, and no part replaces it", target)
		}
	}
	for _, target := range targets {
		elsewhere := target == "test-release" || target == "test-cluster" ||
			slices.Contains(strings.Fields(string(tree[".ci/run"].Data)), target)
		step := regexp.MustCompile(`^` + target + `(-\d+)?:`)
		if !elsewhere && !slices.ContainsFunc(inParts, step.MatchString) {
			t.Errorf("no part runs %s", target)
		}
	}
}
