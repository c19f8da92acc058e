package convert

import (
	"math"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A realReference holds float32 results of the transformers library for a published model.
type realReference struct {
	Cases []reference `json:"cases"`
	// Perplexity is that of the first Tokens tokens of testdata/real/prose.txt.
	Perplexity float64 `json:"perplexity"`
	Tokens     int     `json:"tokens"`
}

// loadReal imports a model from the directory in CERBERUS_LANGUAGE_MODELS, or else from the hub,
// and checks the tokens of its references.
func loadReal(t *testing.T, name string) (l *loaded, dir string, want realReference) {
	t.Helper()
	slowtest.Only(t)
	if models := os.Getenv("CERBERUS_LANGUAGE_MODELS"); models != "" {
		dir = filepath.Join(models, path.Base(name))
	} else {
		snapshot, err := hub.Fetch(t.Context(), name,
			hub.Options{CacheDir: t.TempDir()}.WithEnvironment())
		if err != nil {
			t.Fatal(err)
		}
		dir = snapshot.Dir
	}
	l = load(t, dir, runtime.Config{})
	want = readReferences[realReference](t, "real/"+path.Base(name)+".json")
	for _, c := range want.Cases {
		l.checkTokens(t, c)
	}
	return l, dir, want
}

func TestRealPerplexity(t *testing.T) {
	for name, tolerance := range map[string]float64{
		"HuggingFaceTB/SmolLM2-135M-Instruct": 0.01,
		"HuggingFaceTB/SmolLM2-360M-Instruct": 0.02,
		"distilbert/distilgpt2":               0.04,
	} {
		t.Run(path.Base(name), func(t *testing.T) {
			l, dir, want := loadReal(t, name)
			v, err := vocabulary.Load(os.DirFS(dir))
			if err != nil {
				t.Fatal(err)
			}
			prose, err := os.ReadFile("testdata/real/prose.txt")
			if err != nil {
				t.Fatal(err)
			}
			ids := v.Encode(string(prose))[:want.Tokens]
			state, loss := l.model.NewState(nil, l.multiplier), 0.0
			for i, next := range ids[1:] {
				loss -= logSoftmax(feed(t, state, ids[i]), int(next))
			}
			got := math.Exp(loss / float64(len(ids)-1))
			change := got/want.Perplexity - 1
			t.Logf("perplexity %.3f on %d tokens, %+.2f %% against float32", got, len(ids), 100*change)
			if !(math.Abs(change) <= tolerance) {
				t.Errorf("want a change of at most %g %%", 100*tolerance)
			}
		})
	}
}

func TestRealEncoders(t *testing.T) {
	for _, name := range []string{"all-MiniLM-L6-v2", "paraphrase-multilingual-MiniLM-L12-v2"} {
		t.Run(name, func(t *testing.T) {
			l, _, want := loadReal(t, "sentence-transformers/"+name)
			l.checkEncoder(t, want.Cases)
			lowest := 1.0
			for _, c := range want.Cases {
				got := l.output(t, c.Tokens)
				lowest = min(lowest, dot(got, c.Output)/math.Sqrt(dot(got, got)*dot(c.Output, c.Output)))
			}
			if t.Logf("lowest cosine of %d texts: %.5f", len(want.Cases), lowest); !(lowest >= 0.995) {
				t.Error("want at least 0.995")
			}
		})
	}
}

func TestRealClassifier(t *testing.T) {
	l, _, want := loadReal(t, "distilbert/distilbert-base-uncased-finetuned-sst-2-english")
	labels, equal := []string{"NEGATIVE", "POSITIVE"}, 0
	for _, c := range want.Cases {
		if l.decode(t, l.output(t, c.Tokens)).Label == labels[argmax(c.Output)] {
			equal++
		}
	}
	if t.Logf("%d of %d labels are equal", equal, len(want.Cases)); 100*equal < 99*len(want.Cases) {
		t.Error("want at least 99 %")
	}
}
