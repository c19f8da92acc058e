package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

func TestImportSources(t *testing.T) {
	tokens := make(chan string, 16)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		tokens <- r.Header.Get("Authorization")
		http.NotFound(w, r)
	}))
	defer server.Close()
	dir := t.TempDir()
	token, gguf := filepath.Join(dir, "token"), filepath.Join(dir, "model-q8.gguf")
	for name, text := range map[string]string{token: "stored\n", gguf: "GGUF"} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("HF_ENDPOINT", server.URL)
	t.Setenv("HF_TOKEN_PATH", token)
	t.Setenv("HF_TOKEN", "")
	for _, test := range []struct{ source, offline, says string }{
		{gguf, "0", "GGUF files are not read"},
		{"a/b.GGUF", "0", "safetensors repository"},
		{"a/b", "1", "HF_HUB_OFFLINE"},
		{"a/b", "0", "not found"},
	} {
		t.Setenv("HF_HUB_OFFLINE", test.offline)
		var text bytes.Buffer
		code := run(t.Context(), []string{"brain", "import", "--home", dir, test.source},
			cli.Streams{Out: &text, Err: &text})
		if code == exitOK || !strings.Contains(text.String(), test.says) {
			t.Errorf("%+v: exit code %d:\n%s", test, code, &text)
		}
	}
	if len(tokens) != 1 || <-tokens != "Bearer stored" {
		t.Error("want one request, with the stored token")
	}
}

// TestImportedTemplatesInChat checks that a client applies the rules for reasoning and for system
// messages, by the number of tokens that transformers has for the same conversations.
func TestImportedTemplatesInChat(t *testing.T) {
	slowtest.Only(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	local, err := client.New(client.Config{
		Node: "http://" + freeAddress(t), Store: client.NewMemStore(), Sandbox: newSandbox(t),
	})
	check(err)
	defer local.Close()
	for _, name := range []string{"qwen3", "mistral"} {
		var cases []struct {
			Messages []client.Message `json:"messages"`
			Tokens   []int            `json:"tokens"`
		}
		text, _ := os.ReadFile(tinyModels + name + "/reference.json")
		check(json.Unmarshal(text, &cases))
		b, err := convert.Import(t.Context(), tinyModels+name, convert.Options{Out: t.TempDir()})
		check(err)
		model, _ := os.ReadFile(b.ModelPath)
		brain, err := local.OpenBuilt(t.Context(), b.Module, model)
		check(err)
		l, err := brain.Language(t.Context(), client.LanguageOptions{Local: true})
		check(err)
		chat, err := l.NewChat()
		check(err)
		for _, c := range cases {
			reply, err := chat.Reply(t.Context(), c.Messages, client.ChatOptions{MaxTokens: 1})
			check(err)
			if got := reply.CachedTokens + reply.PromptTokens; got != len(c.Tokens) {
				t.Errorf("%s: %q has %d tokens, want %d", name, c.Messages, got, len(c.Tokens))
			}
		}
		check(l.Close(t.Context()))
	}
}
