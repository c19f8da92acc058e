package main

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/text/encoding/unicode"

	"github.com/cerberus-host/cerberus/internal/language/languagetest"
)

// startDevWithModels starts a node with the test Brains and with language models.
func startDevWithModels(t *testing.T, models ...string) *devNode {
	t.Helper()
	args := []string{
		"--listen", "127.0.0.1:0", "--data-dir", filepath.Join(t.TempDir(), "node"),
		"--brains", brains(t).dir, "--setup-dir=",
	}
	for _, model := range models {
		args = append(args, "--model", model)
	}
	n := launch(t, nil, "dev", args...)
	if err := n.await(); err != nil {
		n.stop(t)
		t.Fatalf("start node: %v\n%s", err, n.log)
	}
	return n
}

// checkNodeLacks stops a node and fails if its log or one of its files has the word.
func checkNodeLacks(t *testing.T, n *devNode, word string) {
	t.Helper()
	n.stop(t)
	if strings.Contains(n.log.String(), word) {
		t.Errorf("the node's log has %q", word)
	}
	files := os.DirFS(n.DataDir)
	err := fs.WalkDir(files, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		if bytes.Contains(data, []byte(word)) {
			t.Errorf("the node's file %s has %q", name, word)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestLanguageScripts runs testdata/language against a node with tiny random models.
func TestLanguageScripts(t *testing.T) {
	n := startDevWithModels(t, tinyModels+"llama", tinyModels+"distilbert")
	t.Cleanup(func() { checkNodeLacks(t, n, "confidential") })
	runScripts(t, "language", n)
}

// cmdReplace replaces a text in a file, which must have it.
func cmdReplace(ts *testscript.TestScript, _ bool, args []string) {
	text := ts.ReadFile(args[0])
	if !strings.Contains(text, args[1]) {
		ts.Fatalf("%s lacks %q", args[0], args[1])
	}
	text = strings.ReplaceAll(text, args[1], args[2])
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(text), 0o600))
}

// startDevWithReply starts a node with the chat Brain "tiny", which always gives the same answer.
func startDevWithReply(t *testing.T, reply string) *devNode {
	t.Helper()
	module, model := languagetest.Build(t, languagetest.Options{Reply: reply})
	base := filepath.Join(t.TempDir(), "tiny")
	if err := errors.Join(os.WriteFile(base+".wasm", module, 0o600),
		os.WriteFile(base+".model", model, 0o600)); err != nil {
		t.Fatal(err)
	}
	return startDevWithModels(t, base+".wasm")
}

// TestStrictConversationOutlastsARefusal: the Brain refuses the first message, and the second is
// answered all the same.
func TestStrictConversationOutlastsARefusal(t *testing.T) {
	n := startDevWithReply(t, "yes")
	// The lines are in UTF-16, as Windows saves them.
	lines, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().
		String("refuse this\r\nsecond\r\n")
	if err != nil {
		t.Fatal(err)
	}
	out, messages, code := execute(t, lines, "chat", "tiny", "--strict", "--max-tokens", "5",
		"--node", n.URL, "--home", t.TempDir())
	if code != exitUsage || out != "yes\n" || !strings.Contains(messages, "refused") {
		t.Errorf("exit code %d, output %q, messages %q", code, out, messages)
	}
}

// execute runs the command in a process of its own.
func execute(t *testing.T, input string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, messages strings.Builder
	cmd := exec.CommandContext(t.Context(), "cerberus", args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(input), &out, &messages
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return out.String(), messages.String(), cmd.ProcessState.ExitCode()
}
