package main

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
)

// TestServeWithOpenAIPackage runs testdata/openai_client.py and the printed example against
// `cerberus chat --serve` and a node.
func TestServeWithOpenAIPackage(t *testing.T) {
	python := os.Getenv("CERBERUS_PYTHON")
	if python == "" {
		t.Skip("CERBERUS_PYTHON names no interpreter with the package openai; see `make test-openai`")
	}
	base := filepath.Join(t.TempDir(), "tiny")
	module, model := languagetest.Build(t, languagetest.Options{})
	for name, data := range map[string][]byte{base + ".wasm": module, base + ".model": model} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	node := launch(t, nil, "dev", "--listen", "127.0.0.1:0", "--data-dir", t.TempDir()+"/node",
		"--setup-dir=", "--model", base+".wasm")
	if err := node.await(); err != nil {
		node.stop(t)
		t.Fatalf("start node: %v\n%s", err, node.log)
	}
	t.Setenv(apikeys.Variable, "")
	printed := startServe(t, "chat", "tiny", "--serve", "--listen", "127.0.0.1:0", "--node", node.URL,
		"--home", filepath.Join(t.TempDir(), "home"))
	_, example, _ := strings.Cut(printed, "In Python:\n")
	words := strings.Fields(printed) // base URL x API key y
	for _, args := range [][]string{
		{"-c", strings.ReplaceAll(example, "  ", "")},
		{filepath.Join("testdata", "openai_client.py"), "-v"},
	} {
		cmd := exec.CommandContext(t.Context(), python, args...)
		cmd.Env = append(os.Environ(), "OPENAI_BASE_URL="+words[2], "OPENAI_API_KEY="+words[5],
			"NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1")
		out, err := cmd.CombinedOutput()
		if t.Logf("%q:\n%s", args, out); err != nil || len(out) == 0 {
			t.Errorf("%q failed: %v", args[0], err)
		}
	}
}

// startServe runs a command until the test ends, and returns its output up to the hint on Ctrl-C.
func startServe(t *testing.T, args ...string) (printed string) {
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), "cerberus", args...)
	cmd.Stderr, cmd.WaitDelay = &log, stopWait
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cmd.Wait(); !cmd.ProcessState.Success() {
			t.Errorf("the server failed: %v\n%s", err, &log)
		}
	})
	for lines := bufio.NewScanner(out); lines.Scan(); printed += lines.Text() + "\n" {
		if strings.Contains(lines.Text(), "Ctrl-C") {
			return printed
		}
	}
	t.Fatalf("the server ended after printing %q", printed)
	return ""
}
