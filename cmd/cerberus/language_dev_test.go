package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// tinyModels is the directory of the importer's tiny random models.
const tinyModels = "../internal/language/convert/testdata/"

func TestImportLanguageModel(t *testing.T) {
	t.Setenv("HF_ENDPOINT", "http://"+freeAddress(t)) // no case may reach the hub
	out := t.TempDir()
	command := func(args ...string) (int, string) {
		var text bytes.Buffer
		args = append([]string{"brain", "import", "--home", t.TempDir(), "--out", out}, args...)
		return run(t.Context(), args, cli.Streams{Out: &text, Err: &text}), text.String()
	}
	for _, test := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{tinyModels + "llama"}, exitOK, "llama: chat model (LlamaForCausalLM), context of 4096"},
		{[]string{tinyModels + "gpt2/config.json"}, exitOK, "then:  cerberus chat gpt2\n"},
		{[]string{tinyModels + "llama", "--edges", "walk"}, exitUsage, "--edges applies only"},
		{[]string{tinyModels + "llama", "--name", "../up"}, exitUsage, "invalid --name"},
		{[]string{tinyModels}, exitUsage, "no config.json"},
		{[]string{tinyModels + "absent"}, exitUsage, "neither a directory nor a name"},
		{[]string{"models/absent.onnx"}, exitUsage, "--data FILE is required"},
		{[]string{tinyModels + "bert", "--data", "x"}, exitUsage, "add --one-round"},
		{[]string{tinyModels + "bert", "--one-round"}, exitUsage, "needs --data"},
		{[]string{tinyModels + "bert", "--one-round", "--sealed"}, exitUsage, "--own-embeddings"},
		{[]string{tinyModels + "bert", "--one-round", "--data", "x"}, exitUsage, "trained classifier"},
	} {
		if code, text := command(test.args...); code != test.code || !strings.Contains(text, test.says) {
			t.Errorf("%q: exit code %d, want %d and %q in:\n%s", test.args, code, test.code, test.says, text)
		}
	}

	_, text := command(tinyModels+"distilbert", "--name", "tone", "--json")
	var report struct {
		Task   string     `json:"task"`
		Module abi.Digest `json:"module"`
	}
	err := json.Unmarshal([]byte(text), &report)
	module, _ := os.ReadFile(filepath.Join(out, "tone.wasm"))
	if err != nil || report.Task != abi.TaskClassify || report.Module != abi.SumDigest(module) {
		t.Errorf("error %v, report:\n%s", err, text)
	}
}

func TestDevModels(t *testing.T) {
	home := t.TempDir()
	args := []string{
		"--listen", "127.0.0.1:0", "--brains", brains(t).dir, "--setup-dir=", "--home", home,
		"--model", tinyModels + "llama",
	}
	n := launch(t, nil, "dev", args...)
	if err := n.await(); err != nil {
		n.stop(t)
		t.Fatalf("start node: %v\n%s", err, n.log)
	}
	var names []string
	for _, b := range n.Brains {
		names = append(names, b.Name)
	}
	if want := []string{"exam", "mood", "llama"}; !slices.Equal(names, want) {
		t.Errorf("registered %q, want %q", names, want)
	}

	cached, _ := filepath.Glob(filepath.Join(home, "cache", "imported", "*", "llama.wasm"))
	if len(cached) != 1 {
		t.Fatalf("the cache has the modules %q", cached)
	}
	var text bytes.Buffer
	args = slices.Concat([]string{"dev"}, args, []string{"--model", cached[0]})
	code := run(t.Context(), args, cli.Streams{Out: &text, Err: &text})
	if code != exitUsage || !strings.Contains(text.String(), "already named llama") {
		t.Errorf("two models of one name: exit code %d: %s", code, &text)
	}
}
