package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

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
	tiny := filepath.Join("..", "internal", "author", "language", "testdata")
	n := startDevWithModels(t, filepath.Join(tiny, "llama"), filepath.Join(tiny, "distilbert"))
	t.Cleanup(func() { checkNodeLacks(t, n, "confidential") })
	runScripts(t, "language", n)
}

// cmdReplace replaces a text in a file, which must have it.
func cmdReplace(ts *testscript.TestScript, _ bool, args []string) {
	text := ts.ReadFile(args[0])
	if !strings.Contains(text, args[1]) {
		ts.Fatalf("%s lacks %q", args[0], args[1])
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(strings.ReplaceAll(text, args[1], args[2])), 0o600))
}

// TestStrictConversationOutlastsARefusal: the Brain refuses the first message. The second is answered
// all the same, and nothing is printed before the input has ended.
func TestStrictConversationOutlastsARefusal(t *testing.T) {
	module, model := languagetest.Build(t, languagetest.Options{Reply: "yes"})
	base := filepath.Join(t.TempDir(), "tiny")
	if err := errors.Join(os.WriteFile(base+".wasm", module, 0o600),
		os.WriteFile(base+".model", model, 0o600)); err != nil {
		t.Fatal(err)
	}
	n := startDevWithModels(t, base+".wasm")
	var out, messages strings.Builder
	in := io.MultiReader(strings.NewReader("refuse this\nsecond\n\n\n"), readerFunc(func() {
		if out.Len() > 0 {
			t.Errorf("%q was printed before the end of the input", &out)
		}
	}))
	code := run(t.Context(), []string{
		"chat", "tiny", "--strict", "--max-tokens", "5", "--node", n.URL, "--home", t.TempDir(),
	}, streams{in, &out, &messages})
	if code != exitUsage || out.String() != "yes\n" || !strings.Contains(messages.String(), "refused") {
		t.Errorf("exit code %d, output %q, messages %q", code, &out, &messages)
	}
}

// readerFunc is an empty reader that calls itself when it is read.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

func TestAnswerIsInertInTerminals(t *testing.T) {
	var out strings.Builder
	o := &chatOutput{out: &out, progress: new(progress)}
	o.write("a\x1b]8;;x\x07\u009b2J\r\n\tb\u202ec 日\u200d本")
	o.endLine()
	if want := "a\ufffd]8;;x\ufffd\ufffd2J\n\tb\ufffdc 日\u200d本\n"; out.String() != want {
		t.Errorf("got %q, want %q", &out, want)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }

func TestClosedPipeEndsOnlyTheText(t *testing.T) {
	for _, err := range []error{syscall.EPIPE, syscall.ENOSPC} {
		o := &chatOutput{out: failingWriter{err}, progress: new(progress)}
		o.write("text")
		if !o.muted.Load() || (o.err == nil) != errors.Is(err, syscall.EPIPE) {
			t.Errorf("%v: muted %t, error %v", err, o.muted.Load(), o.err)
		}
	}
}

// noticeWriter signals each write.
type noticeWriter chan struct{}

func (w noticeWriter) Write(p []byte) (int, error) {
	w <- struct{}{}
	return len(p), nil
}

func TestInterruptEndsOnlyTheText(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	notice, o := make(noticeWriter), new(chatOutput)
	work, stop := outlastInterrupt(ctx, notice, &o.muted)
	defer stop()
	interrupt()
	<-notice
	if work.Err() != nil || !o.muted.Load() {
		t.Errorf("work: %v, muted %t", work.Err(), o.muted.Load())
	}
}
