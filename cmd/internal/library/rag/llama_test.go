package rag

import (
	"cmp"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// startLlama runs llama.cpp's server with a context of 1,024 tokens and answers of at most 24, and
// returns its port.
func startLlama(t *testing.T) string {
	t.Helper()
	program, err := exec.LookPath(cmp.Or(os.Getenv("LLAMA_SERVER"), "llama-server"))
	if err != nil || os.Getenv("LLAMA_MODEL") == "" {
		t.Skip("needs llama-server in PATH or LLAMA_SERVER, and a GGUF chat model in LLAMA_MODEL")
	}
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(l.Addr().String(), ":")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	run := exec.CommandContext(t.Context(), program, "--model", os.Getenv("LLAMA_MODEL"),
		"--host", "127.0.0.1", "--port", port, "--threads", "1", "--parallel", "1",
		"--ctx-size", "1024", "--n-predict", "24", "--ignore-eos", "--temp", "0", "--alias", "small")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() {
		_ = run.Wait() // the end of the test kills it
		close(exited)
	}()
	t.Cleanup(func() { <-exited })
	s, err := newServer(Options{With: "http://127.0.0.1:" + port})
	if err != nil {
		t.Fatal(err)
	}
	for {
		r, err := s.call(t.Context(), s.bases[0].JoinPath("health"), nil)
		if err == nil && r.status == http.StatusOK {
			return port
		}
		select {
		case <-exited:
			t.Fatalf("%s ended: %s", program, run.ProcessState)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func TestLlamaServer(t *testing.T) {
	slowtest.Only(t)
	with := "http://localhost:" + startLlama(t)
	w := mustNew(t, Options{With: with, PromptBytes: 2000})
	if err := Check(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	got, err := w.Write(t.Context(), "What must I do first?", longPassages())
	if err != nil || got.Text == "" || !got.Cut || got.LeftOut != 9 || got.By != "small" {
		t.Errorf("%+v, %v", got, err)
	}
	// The default prompt does not fit this context, which llama.cpp reports with status 400.
	_, err = mustNew(t, Options{With: with + "/v1"}).Write(t.Context(), "Why?", longPassages())
	if err == nil || !strings.Contains(err.Error(), "lower --prompt-bytes") {
		t.Errorf("a prompt beyond the context: %v", err)
	}
}
