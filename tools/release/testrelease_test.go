package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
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
	const others = "test-node test-arm64 test-upgrade test-next cross sim test-slow race "
	for i, run := range []struct{ resume, skip, once, later string }{
		{"", "", "passed", "FAILED"},
		{"1", "test-later", "passed", "FAILED"},
		{"1", "", "passed", "passed"},
		{"", "", "FAILED", "passed"},
	} {
		cmd := exec.CommandContext(t.Context(), script)
		cmd.Dir = dir
		cmd.Env = []string{
			"PATH=" + dir + ":" + os.Getenv("PATH"), "RESUME=" + run.resume, "SKIP=" + others + run.skip,
		}
		out, err := cmd.CombinedOutput()
		want := `test-once +` + run.once + ` after \d+ s at abc1234\ntest-later +` + run.later
		if !regexp.MustCompile(want).Match(out) || (err == nil) != (run.once == run.later) {
			t.Fatalf("run %d: error %v, want a match for %q in:\n%s", i, err, want, out)
		}
	}
}
