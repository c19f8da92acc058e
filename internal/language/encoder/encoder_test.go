package encoder

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
)

func tiny(t *testing.T) *Encoder {
	t.Helper()
	e, err := Open(encodertest.Build(t, 1))
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func passages(t *testing.T, e *Encoder, texts ...string) [][]int16 {
	t.Helper()
	vectors, err := e.Passages(t.Context(), texts, nil)
	if err != nil {
		t.Fatal(err)
	}
	return vectors
}

func question(t *testing.T, e *Encoder, text string) []int16 {
	t.Helper()
	vector, err := e.Question(t.Context(), text)
	if err != nil {
		t.Fatal(err)
	}
	return vector
}

func cosine(a, b []int16) float64 {
	sum := 0
	for i := range a {
		sum += int(a[i]) * int(b[i])
	}
	return float64(sum) / Length / Length
}

func TestQuestionFindsItsPassage(t *testing.T) {
	t.Parallel()
	e := tiny(t)
	texts := []string{"Restore the backup from a snapshot.", "Printers need paper and toner.", ""}
	vectors := passages(t, e, texts...)
	for i, text := range texts {
		if !slices.Equal(question(t, e, text), vectors[i]) {
			t.Errorf("%q has another vector as a question than as a passage", text)
		}
		if c := cosine(vectors[i], vectors[i]); c < 0.999 || c > 1.001 {
			t.Errorf("%q has a squared length of %g", text, c)
		}
	}
	q := question(t, e, "How do I restore a backup?")
	if right, wrong := cosine(q, vectors[0]), cosine(q, vectors[1]); right < wrong+0.2 {
		t.Errorf("the cosine is %g to the right passage and %g to the wrong one", right, wrong)
	}
}
