package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// TestPatchesApply is the quick part of `make test-guards`: it compiles nothing.
func TestPatchesApply(t *testing.T) {
	const root = "../.."
	files, err := selectPatches(root, nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range files {
		p, err := readPatch(root, file)
		if err == nil {
			_, err = p.writeOverlay(t.Context(), root, t.TempDir())
		}
		if err != nil {
			t.Errorf("%s/%s: %v", patchDir, filepath.Base(file), err)
		}
	}
}

const (
	guardLine = "func allowed(n int) bool { return n < 10 }"
	gate      = "package gate\n\n" + guardLine + "\n"
	gateTests = `package gate

import "testing"

func TestLimit(t *testing.T) {
	if allowed(10) {
		t.Error("10 is allowed")
	}
}

func TestBroken(t *testing.T) { t.Error("broken") }

func TestSkipped(t *testing.T) { t.Skip() }
`
)

// gatePatch returns a patch that replaces the line old of a file by a guard with another body.
func gatePatch(test, file, old, body string) string {
	return fmt.Sprintf("The limit.\nPackage: ./gate\nTest: %s\n\n"+
		"diff --git a/gate/%[2]s b/gate/%[2]s\n--- a/gate/%[2]s\n+++ b/gate/%[2]s\n"+
		"@@ -2,2 +2,2 @@\n \n-%s\n+func allowed(n int) bool { %s }\n", test, file, old, body)
}

func TestOnlyAFailedAssertionCounts(t *testing.T) {
	remove := func(test, body string) string { return gatePatch(test, "gate.go", guardLine, body) }
	cases := map[string]struct{ patch, want string }{
		"good":      {remove("TestLimit", "return true"), "ok    good: gate_test.go:7: 10 is allowed"},
		"unnoticed": {remove("TestLimit", "return n < 9"), "with the patch, TestLimit passes"},
		"invalid":   {remove("TestLimit", "return 1"), "with the patch, TestLimit does not compile"},
		"panic":     {remove("TestLimit", "panic(n)"), "with the patch, TestLimit panics"},
		"broken":    {remove("TestBroken", "return true"), "without the patch, TestBroken fails"},
		"skipped":   {remove("TestSkipped", "return true"), "without the patch, TestSkipped is skipped"},
		"subtest":   {remove("TestLimit/none", "return true"), "TestLimit/none does not run"},
		"missing":   {remove("TestLim", "return true"), "./gate has no test TestLim"},
		"stale":     {gatePatch("TestLimit", "gate.go", "// gone", ""), "does not apply"},
		"test":      {gatePatch("TestLimit", "gate_test.go", "", ""), "may change only the product"},
		"headless":  {"diff --git a/x b/x\n", "want a line that names the guard"},
	}

	module := fstest.MapFS{
		"go.mod":            {Data: []byte("module example\n")},
		"gate/gate.go":      {Data: []byte(gate)},
		"gate/gate_test.go": {Data: []byte(gateTests)},
	}
	for name, c := range cases {
		module[patchDir+"/"+name+".patch"] = &fstest.MapFile{Data: []byte(c.patch)}
	}
	root := t.TempDir()
	if err := os.CopyFS(root, module); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	err := run(t.Context(), &out, root, nil)
	if err == nil || !strings.Contains(err.Error(), "10 of 11 patches have failed") {
		t.Errorf("got the error %v", err)
	}
	for name, c := range cases {
		if !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: want %q in:\n%s", name, c.want, &out)
		}
	}

	if after, _ := os.ReadFile(filepath.Join(root, "gate/gate.go")); string(after) != gate {
		t.Errorf("the working tree has changed to:\n%s", after)
	}
	if err := run(t.Context(), &out, root, []string{"typo"}); err == nil {
		t.Error("a pattern that selects nothing was accepted")
	}
}
