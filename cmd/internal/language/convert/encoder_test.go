package convert

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/language/executor"
)

// checkEncoder checks that package encoder, which runs no guest, computes the same bits for the
// references' texts as the Brain does for their tokens.
func (l *loaded) checkEncoder(t *testing.T, cases []reference) {
	t.Helper()
	model, err := os.ReadFile(l.ModelPath)
	if err != nil {
		t.Fatal(err)
	}
	e, err := encoder.Open(l.Module, model)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range cases {
		got, err := e.Passages(t.Context(), []string{c.Messages[0].Content}, nil)
		if err != nil {
			t.Fatal(err)
		}
		var want executor.Direction
		for _, x := range l.output(t, c.Tokens) {
			want = append(want, float32(x))
		}
		if !slices.Equal(got[0], want.Round(encoder.Length)) {
			t.Errorf("%q: package encoder differs from the Brain", c.Messages)
		}
		product := 0.0
		for i, x := range got[0] {
			product += float64(x) * c.Output[i]
		}
		if cosine := product / encoder.Length / math.Sqrt(dot(c.Output, c.Output)); cosine < 0.995 {
			t.Errorf("%q: the cosine to the reference is %g", c.Messages, cosine)
		}
	}
}

func TestEncodersWithoutTheGuest(t *testing.T) {
	for _, name := range []string{"bert", "distilbert-encoder"} {
		t.Run(name, func(t *testing.T) {
			l := load(t, filepath.Join("testdata", name), runtime.Config{Interpreter: true})
			l.checkEncoder(t, readReferences[[]reference](t, name+"/reference.json"))
		})
	}
}
