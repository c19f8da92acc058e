package build

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/library"
)

const models = "../../language/convert/testdata/"

func TestDirectoryIsImportedOnce(t *testing.T) {
	imports := 0
	o := EncoderOptions{Home: t.TempDir(), Progress: func(_ string, done, total int64) {
		if done == total {
			imports++
		}
	}}
	module, model, err := GetEncoder(t.Context(), models+"bert", o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := encoder.Open(module, model); err != nil || imports == 0 {
		t.Fatalf("got %v after %d imports", err, imports)
	}
	imports = 0
	again, _, err := GetEncoder(t.Context(), models+"bert", o)
	if err != nil || !bytes.Equal(again, module) || imports > 0 {
		t.Errorf("got %v after %d further imports", err, imports)
	}
	if _, _, err := GetEncoder(t.Context(), models+"llama", o); !errors.Is(err, convert.ErrModel) {
		t.Errorf("got %v for a chat model", err)
	}
}

func TestFilesAreChecked(t *testing.T) {
	module, model := encodertest.Build(t, 1)
	_, other := encodertest.Build(t, 2)
	for name, c := range map[string]struct {
		model []byte
		want  error
	}{
		"its model": {model, nil},
		"another":   {other, encoder.ErrEncoder},
		"none":      {nil, encoder.ErrEncoder},
	} {
		base := filepath.Join(t.TempDir(), "tiny")
		err := errors.Join(os.WriteFile(base+".wasm", module, 0o600),
			os.WriteFile(base+".model", c.model, 0o600))
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := GetEncoder(t.Context(), base+".wasm", EncoderOptions{}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestOnlyAnUnreachableHubIsOffline(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/models/a/missing/revision/main" {
			panic(http.ErrAbortHandler)
		}
		http.NotFound(w, r)
	}))
	defer server.Close()
	t.Setenv("HF_ENDPOINT", server.URL)
	for _, c := range []struct {
		source, offline string
		want            error
	}{
		{"a/missing", "", hub.ErrNotFound},
		{"a/missing", "1", ErrOffline},
		{"a/dropped", "0", ErrOffline},
		{"model-q8.gguf", "", convert.ErrModel},
		{"no-such-directory", "", hub.ErrName},
	} {
		t.Setenv("HF_HUB_OFFLINE", c.offline)
		_, _, err := GetEncoder(t.Context(), c.source, EncoderOptions{Home: t.TempDir()})
		if !errors.Is(err, c.want) || errors.Is(err, ErrOffline) != errors.Is(c.want, ErrOffline) {
			t.Errorf("%s: got %v, want %v", c.source, err, c.want)
		}
	}
}

func TestBuildWarnsOfPrompts(t *testing.T) {
	dir, said := t.TempDir(), ""
	err := errors.Join(os.CopyFS(dir, os.DirFS(models+"bert")),
		os.WriteFile(filepath.Join(dir, "config_sentence_transformers.json"),
			[]byte(`{"prompts": {"query": "query: "}}`), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	_, err = Build(t.Context(), []library.Passage{{Text: "the node"}}, Options{
		Name: "a", Encoder: dir, Home: t.TempDir(), Notice: func(s string) { said += s },
	})
	if err != nil || !strings.Contains(said, `"query: "`) {
		t.Errorf("error %v, notices %q", err, said)
	}
}
