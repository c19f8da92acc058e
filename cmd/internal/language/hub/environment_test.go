package hub

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestTokenSources(t *testing.T) {
	home := t.TempDir()
	err := os.CopyFS(home, fstest.MapFS{
		".cache/huggingface/token": {Data: []byte("a\n")},
		"xdg/huggingface/token":    {Data: []byte("b")},
		"hf/token":                 {Data: []byte("\ufeffc\r\n")},
		"file":                     {Data: []byte("d")},
	})
	if err != nil {
		t.Fatal(err)
	}
	// Each variable overrides those before it.
	steps := []struct{ name, value, want string }{
		{"HOME", home, "a"},
		{"HF_HUB_OFFLINE", "0", "a"},
		{"XDG_CACHE_HOME", filepath.Join(home, "xdg"), "b"},
		{"HF_HOME", "~/hf", "c"},
		{"HF_TOKEN_PATH", filepath.Join(home, "file"), "d"},
		{"HF_HUB_DISABLE_IMPLICIT_TOKEN", "1", ""},
		{"HUGGING_FACE_HUB_TOKEN", "e", "e"},
		{"HF_TOKEN", "f", "f"},
	}
	for _, s := range steps {
		t.Setenv(s.name, "")
	}
	for _, s := range steps {
		if t.Setenv(s.name, s.value); (Options{}).WithEnvironment().Token != s.want {
			t.Errorf("with %s the token is not %q", s.name, s.want)
		}
	}
}
