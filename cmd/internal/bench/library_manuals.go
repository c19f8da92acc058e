package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/cmd/internal/library/documents"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

// manualsVariable names a directory of manuals. Each has its documents in NAME/docs and a
// [labelledQuestion] on each line of NAME/questions.jsonl.
const manualsVariable = "CERBERUS_MANUALS"

// labelledQuestion is a question with phrases of which a right passage contains one.
type labelledQuestion struct {
	Question string `json:"question"`
	// Kind is "pasted" for a message that a user copied.
	Kind string `json:"kind"`
	// Answers is empty if the manual has no answer.
	Answers []string `json:"answers"`
}

// answeredBy ignores white space, which depends on how a document is read.
func (q labelledQuestion) answeredBy(text string) bool {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), "") }
	text = squeeze(text)
	return slices.ContainsFunc(q.Answers, func(phrase string) bool {
		return strings.Contains(text, squeeze(phrase))
	})
}

// manual is a set of documents with questions, and the encoder that `library build` would choose.
type manual struct {
	name      string
	passages  []library.Passage
	questions []labelledQuestion
	files     library.Encoder
	encoder   *encoder.Encoder
	// vectors are those of passages and questions, by their text.
	vectors map[string][]int16
}

func (b *bench) readManual(ctx context.Context, dir string) (*manual, error) {
	m := &manual{name: filepath.Base(dir)}
	lines, err := os.ReadFile(filepath.Join(dir, "questions.jsonl"))
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(bytes.NewReader(lines)); ; {
		var q labelledQuestion
		if err := d.Decode(&q); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("read question %d: %w", len(m.questions)+1, err)
		}
		m.questions = append(m.questions, q)
	}
	found, err := documents.Read(ctx, []string{filepath.Join(dir, "docs")}, extract.Options{})
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for _, p := range found.Passages {
		if !seen[p.WholeWithPath()] {
			seen[p.WholeWithPath()] = true
			m.passages = append(m.passages, p)
		}
	}
	m.files.Module, m.files.Model, err = b.getEncoder(ctx, build.DefaultEncoder(m.passages))
	if err != nil {
		return nil, err
	}
	if m.encoder, err = encoder.Open(m.files.Module, m.files.Model); err != nil {
		return nil, err
	}
	m.files.Vectors = func(_ context.Context, texts []string) (vectors [][]int16, _ error) {
		for _, text := range texts {
			vectors = append(vectors, m.vectors[text])
		}
		return vectors, nil
	}
	return m, b.encodeManual(ctx, m)
}

// encodeManual fills m.vectors. They are cached, because they take most of the time.
func (b *bench) encodeManual(ctx context.Context, m *manual) error {
	key := abi.LabelledDigest("bench vectors", []byte{encoder.Version}, m.files.Module, []byte(m.name))
	path := filepath.Join(b.home, "cache", "bench", fmt.Sprintf("%x", key[:]))
	m.vectors = map[string][]int16{}
	if data, err := os.ReadFile(path); err == nil {
		_ = gob.NewDecoder(bytes.NewReader(data)).Decode(&m.vectors) // missing ones are computed
	}
	var texts []string
	for _, p := range m.passages {
		texts = append(texts, p.WholeWithPath())
	}
	for _, q := range m.questions {
		texts = append(texts, q.Question)
	}
	texts = slices.DeleteFunc(texts, func(text string) bool { return m.vectors[text] != nil })
	b.sayf("%s: %d passages; encode %d texts", m.name, len(m.passages), len(texts))
	vectors, err := m.encoder.Passages(ctx, texts, nil)
	if err != nil {
		return err
	}
	for i, text := range texts {
		m.vectors[text] = vectors[i]
	}
	var data bytes.Buffer
	err = errors.Join(gob.NewEncoder(&data).Encode(m.vectors), os.MkdirAll(filepath.Dir(path), 0o700))
	if err != nil {
		return err
	}
	return os.WriteFile(path, data.Bytes(), 0o600)
}

// cosines returns the plaintext scores of the encoder alone, without rounding to bytes.
func (m *manual) cosines(question string) []float64 {
	scores, asked := make([]float64, len(m.passages)), m.vectors[question]
	for i, p := range m.passages {
		for j, n := range m.vectors[p.WholeWithPath()] {
			scores[i] += float64(n) * float64(asked[j]) / (encoder.Length * encoder.Length)
		}
	}
	return scores
}

// top returns the texts of the passages with the best scores.
func (m *manual) top(scores []float64) []string {
	order := make([]int, len(scores))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })
	var texts []string
	for _, i := range order[:min(len(order), bestPassages)] {
		texts = append(texts, m.passages[i].WholeWithPath())
	}
	return texts
}
