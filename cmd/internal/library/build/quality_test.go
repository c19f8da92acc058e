package build_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/library/build"
	"github.com/cerberus-host/cerberus/cmd/internal/library/documents"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/extract"
)

// The ways of searching that are compared.
const (
	wayEncrypted  = "encrypted"
	wayDownloaded = "downloaded"
	wayBuiltin    = "built-in embedding"
	wayEncoder    = "encoder alone"
	wayBM25       = "BM25"
)

// TestSearchQuality measures how often a search finds the right passage in the manuals of
// CERBERUS_QUESTIONS, whose layout docs/benchmarks/libraries.md gives. CERBERUS_HOME may keep the
// encoders' downloads.
func TestSearchQuality(t *testing.T) {
	slowtest.Only(t)
	dir := os.Getenv("CERBERUS_QUESTIONS")
	if dir == "" {
		t.Skip("set CERBERUS_QUESTIONS to a directory with NAME/docs and NAME/questions.jsonl")
	}

	files, err := filepath.Glob(filepath.Join(dir, "*", "questions.jsonl"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no file NAME/questions.jsonl", dir)
	}

	home := cmp.Or(os.Getenv("CERBERUS_HOME"), t.TempDir())
	all := make(tallies)
	for _, file := range files {
		m := readManual(t, filepath.Dir(file))
		sentences := m.encode(t, home)

		m.searchInTheClear(all)
		m.searchOnNode(t, all, sentences, wayEncrypted, wayDownloaded)
		m.searchOnNode(t, all, nil, wayBuiltin)
	}

	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Logf("%s: %+v", name, all[name])
	}

	encrypted := all["all, "+wayEncrypted]
	alone, words := all["all, "+wayEncoder], all["all, "+wayBM25]
	if encrypted.top10 < words.top10 || 20*(alone.top10-encrypted.top10) > alone.questions {
		t.Error("the encrypted top ten are worse than BM25's, or 5 points below the encoder's")
	}
}

// A tally counts the questions whose right passage is among the first three or ten, and those for
// which the client says that no passage fits.
type tally struct{ questions, top3, top10, noFit int }

// tallies are named after a group of questions and a way of searching.
type tallies map[string]tally

func (all tallies) add(manual, way string, q question, found []library.Passage, noFit bool) {
	groups := []string{manual, "all"}
	if len(q.Answers) == 0 {
		groups = []string{"unanswered"}
	} else if q.Kind == "pasted" {
		groups = append(groups, "pasted")
	}

	for _, group := range groups {
		tally := all[group+", "+way]
		tally.questions++
		if slices.ContainsFunc(found[:min(len(found), 3)], q.answeredBy) {
			tally.top3++
		}
		if slices.ContainsFunc(found[:min(len(found), 10)], q.answeredBy) {
			tally.top10++
		}
		if noFit {
			tally.noFit++
		}
		all[group+", "+way] = tally
	}
}

// question has the phrases of which a right passage contains one, or none if no passage is right.
type question struct {
	Text    string   `json:"question"`
	Kind    string   `json:"kind"`
	Answers []string `json:"answers"`
}

// answeredBy ignores white space, which depends on how a document is read.
func (q question) answeredBy(p library.Passage) bool {
	squeeze := func(s string) string { return strings.Join(strings.Fields(s), "") }
	text := squeeze(p.Whole())
	return slices.ContainsFunc(q.Answers, func(phrase string) bool {
		return strings.Contains(text, squeeze(phrase))
	})
}

type manual struct {
	name      string
	passages  []library.Passage
	questions []question
	// vectors are those of the passages and the questions, by their text.
	vectors map[string][]int16
}

func readManual(t *testing.T, dir string) *manual {
	t.Helper()
	m := &manual{name: filepath.Base(dir), vectors: make(map[string][]int16)}

	lines, err := os.ReadFile(filepath.Join(dir, "questions.jsonl"))
	check(t, err)
	for decoder := json.NewDecoder(bytes.NewReader(lines)); decoder.More(); {
		var q question
		check(t, decoder.Decode(&q))
		m.questions = append(m.questions, q)
	}

	found, err := documents.Read(t.Context(), []string{filepath.Join(dir, "docs")}, extract.Options{})
	check(t, err)

	seen := make(map[string]bool)
	for _, p := range found.Passages {
		if !seen[p.WholeWithPath()] {
			seen[p.WholeWithPath()] = true
			m.passages = append(m.passages, p)
		}
	}
	return m
}

// encode computes all vectors with the encoder that `library build` would choose, and returns it.
func (m *manual) encode(t *testing.T, home string) *library.Encoder {
	t.Helper()
	source := build.DefaultEncoder(m.passages)
	module, model, err := build.GetEncoder(t.Context(), source, build.EncoderOptions{Home: home})
	check(t, err)
	e, err := encoder.Open(module, model)
	check(t, err)

	var texts []string
	for _, p := range m.passages {
		texts = append(texts, p.WholeWithPath())
	}
	for _, q := range m.questions {
		texts = append(texts, q.Text)
	}

	vectors, err := e.Passages(t.Context(), texts, nil)
	check(t, err)
	for i, text := range texts {
		m.vectors[text] = vectors[i]
	}

	lookUp := func(_ context.Context, texts []string) (vectors [][]int16, _ error) {
		for _, text := range texts {
			vectors = append(vectors, m.vectors[text])
		}
		return vectors, nil
	}
	return &library.Encoder{Module: module, Model: model, Vectors: lookUp}
}

func (m *manual) searchInTheClear(all tallies) {
	texts := make([]string, len(m.passages))
	for i, p := range m.passages {
		texts[i] = p.Whole()
	}
	words := newBM25(texts)

	for _, q := range m.questions {
		products := make([]float64, len(m.passages))
		for i, p := range m.passages {
			for j, x := range m.vectors[p.WholeWithPath()] {
				products[i] += float64(x) * float64(m.vectors[q.Text][j])
			}
		}

		all.add(m.name, wayEncoder, q, m.rank(products), false)
		all.add(m.name, wayBM25, q, m.rank(words.scores(q.Text)), false)
	}
}

// rank returns the passages by descending score.
func (m *manual) rank(scores []float64) []library.Passage {
	order := make([]int, len(scores))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(scores[b], scores[a]) })

	ranked := make([]library.Passage, len(order))
	for place, i := range order {
		ranked[place] = m.passages[i]
	}
	return ranked
}

// searchOnNode publishes the manual to a new node, and asks every question in each way.
func (m *manual) searchOnNode(t *testing.T, all tallies, e *library.Encoder, ways ...string) {
	t.Helper()
	options := library.Options{Name: "manual", Encoder: e, Paths: true}
	collection, err := library.Build(t.Context(), m.passages, options)
	check(t, err)

	var file bytes.Buffer
	size, err := collection.WriteTo(&file)
	check(t, err)

	node := hosttest.Start(t, time.Now, nil)
	author, err := client.New(client.Config{Node: node.URL, Identity: node.Admin.Key})
	check(t, err)
	defer author.Close()

	_, err = author.PublishLibrary(t.Context(), bytes.NewReader(file.Bytes()), size)
	check(t, err)

	// One account may ask only so many questions in a minute.
	for _, way := range ways {
		for questions := range slices.Chunk(m.questions, 20) {
			m.askAsNewReader(t, all, node.URL, way, questions)
		}
	}
}

func (m *manual) askAsNewReader(t *testing.T, all tallies, url, way string, questions []question) {
	t.Helper()
	reader, err := client.New(client.Config{Node: url})
	check(t, err)
	defer reader.Close()

	download := way == wayDownloaded
	l, err := reader.Library(t.Context(), "manual", client.LibraryOptions{NoDownload: !download})
	check(t, err)

	for _, q := range questions {
		found, err := l.Ask(t.Context(), q.Text)
		check(t, err)
		if download && found.Way != client.LibraryDownloaded {
			t.Fatalf("%s is too large to be downloaded at the first question", m.name)
		}

		var passages []library.Passage
		for _, p := range found.Passages {
			passages = append(passages, library.Passage{Title: p.Title, Place: p.Place, Text: p.Text})
		}
		all.add(m.name, way, q, passages, found.NoFit)
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
