package build_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/library"
)

func passages(texts ...string) (list []library.Passage) {
	for _, text := range texts {
		list = append(list, library.Passage{Title: "Notes", Source: "notes.md", Text: text})
	}
	return list
}

func TestDefaultEncoder(t *testing.T) {
	const english, code = "Restart the node if it is not ready.", "x := strings.Cut(y, z)"
	for want, texts := range map[string][]string{
		build.English: {
			english, code, "The café of Zoë serves crème brûlée, and it is open.",
			"Pass -la to ls, or use the file /etc/de.conf from example.com with care.",
		},
		build.Multilingual: {
			"ノードの準備ができていない場合は restart を実行します。", "Перезапустите узел.",
			"Starten Sie den Knoten neu, wenn er nicht bereit ist.", "如果节点未就绪，请重新启动。",
			"Redémarrez le nœud s'il n'est pas prêt.", "Reinicie el nodo para que funcione.",
			"Mulai ulang simpul yang belum siap.", "노드를 다시 시작하십시오.",
		},
	} {
		for _, text := range texts {
			// The text has the majority of the prose.
			if got := build.DefaultEncoder(passages(text, text, english, code, code)); got != want {
				t.Errorf("%s: %s", text, got)
			}
		}
	}
}

// TestWithoutNetwork checks that only a default encoder falls back to the built-in embedding, and
// that a rebuild keeps its encoder.
func TestWithoutNetwork(t *testing.T) {
	t.Setenv("HF_HUB_OFFLINE", "1")
	dir, texts := t.TempDir(), passages("Knead the dough.", "Salt the soup.")
	module, model := encodertest.Build(t, 1)
	tiny := filepath.Join(dir, "tiny.wasm")
	err := errors.Join(os.WriteFile(tiny, module, 0o600),
		os.WriteFile(filepath.Join(dir, "tiny.model"), model, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	var previous *library.Collection
	for i, c := range []struct {
		flag, added string
		encoder     string
		serial      uint64
		encoded     int
		offline     bool
	}{
		{"", "", build.Builtin, 1, 2, true},
		{tiny, "", "tiny-encoder", 2, 2, false},
		{"", "", "tiny-encoder", 2, 0, false},
		{"", "Boil the eggs.", "tiny-encoder", 3, 1, false},
		{build.Builtin, "", build.Builtin, 4, 3, false},
	} {
		if c.added != "" {
			texts = slices.Concat(texts, passages(c.added))
		}
		noticed := false
		b, err := build.Build(t.Context(), texts, build.Options{
			Name: "notes", Home: dir, Encoder: c.flag, Previous: previous,
			Notice: func(string) { noticed = true },
		})
		if err != nil {
			t.Fatalf("build %d: %v", i, err)
		}
		if b.Encoder != c.encoder || b.Header.Serial != c.serial || b.Encoded != c.encoded ||
			noticed != c.offline || errors.Is(b.Offline, build.ErrOffline) != c.offline {
			t.Errorf("build %d: %+v, serial %d, %d encoded", i, b, b.Header.Serial, b.Encoded)
		}
		previous = b.Collection
	}
	_, err = build.Build(t.Context(), texts, build.Options{
		Name: "notes", Home: dir, Encoder: build.English,
	})
	if !errors.Is(err, build.ErrOffline) {
		t.Errorf("a named encoder: %v", err)
	}
}
