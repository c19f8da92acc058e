package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/library"
)

// The ways of searching that are compared.
const (
	wayEncrypted  = "encrypted"
	wayDownloaded = "downloaded"
	wayEncoder    = "encoder in the clear"
	wayBM25       = "BM25"
	wayBuiltin    = "built-in embedding, encrypted"
)

// questionsOfAccount stays within the calls that one account may make in a minute.
const questionsOfAccount = 25

// outcome is how one way of searching did on one question.
type outcome struct {
	way      string
	question labelledQuestion
	// place is that of the first right passage, from 1; 0 if none is among the best ten.
	place int
	noFit bool
}

func newOutcome(way string, q labelledQuestion, texts []string) outcome {
	place := slices.IndexFunc(texts, q.answeredBy) + 1
	return outcome{way: way, question: q, place: place}
}

// measureManuals measures how often searches find the right passage in the manuals of a directory.
func (b *bench) measureManuals(ctx context.Context, dir string, f *benchfile.Libraries) error {
	files, err := filepath.Glob(filepath.Join(dir, "*", "questions.jsonl"))
	if err != nil || len(files) == 0 {
		return fmt.Errorf("$%s: there is no file NAME/questions.jsonl in %s", manualsVariable, dir)
	}
	var all []outcome
	for _, file := range files {
		m, err := b.readManual(ctx, filepath.Dir(file))
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		outcomes, err := b.askManual(ctx, m)
		if err != nil {
			return fmt.Errorf("manual %s: %w", m.name, err)
		}
		addRecall(f, m.name, outcomes)
		all = append(all, outcomes...)
	}
	addRecall(f, "all manuals", all)
	addRecall(f, "pasted messages", slices.DeleteFunc(slices.Clone(all), func(o outcome) bool {
		return o.question.Kind != "pasted"
	}))
	addVerdicts(f, all)
	return nil
}

// askManual asks every question in every way.
func (b *bench) askManual(ctx context.Context, m *manual) (all []outcome, err error) {
	texts := make([]string, len(m.passages))
	for i, p := range m.passages {
		texts[i] = p.Whole()
	}
	words := newBM25(texts)
	for _, q := range m.questions {
		all = append(all, newOutcome(wayEncoder, q, m.top(m.cosines(q.Question))),
			newOutcome(wayBM25, q, m.top(words.scores(q.Question))))
	}
	for _, kind := range []struct {
		encoder *library.Encoder
		ways    []string
	}{{&m.files, []string{wayEncrypted, wayDownloaded}}, {nil, []string{wayBuiltin}}} {
		options := library.Options{Name: libraryName, Encoder: kind.encoder, Paths: true}
		c, err := library.Build(ctx, m.passages, options)
		if err != nil {
			return nil, err
		}
		b.sayf("%s: ask %d passages in %d rows", m.name, c.Header.Passages, c.Header.Rows)
		err = b.serve(ctx, c, func(nodes string) error {
			for questions := range slices.Chunk(m.questions, questionsOfAccount) {
				outcomes, err := askAsReader(ctx, nodes, kind.ways, questions)
				if err != nil {
					return err
				}
				all = append(all, outcomes...)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// askAsReader asks questions through a new client.
func askAsReader(
	ctx context.Context, nodes string, ways []string, questions []labelledQuestion,
) (all []outcome, err error) {
	reader, err := client.New(client.Config{Node: nodes})
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	for _, way := range ways {
		options := client.LibraryOptions{NoDownload: way != wayDownloaded}
		l, err := reader.Library(ctx, libraryName, options)
		if err != nil {
			return nil, err
		}
		for _, q := range questions {
			found, err := l.Ask(ctx, q.Question)
			if err != nil {
				return nil, err
			}
			if (found.Way == client.LibraryDownloaded) != (way == wayDownloaded) {
				return nil, errors.New("the manual is too large to be downloaded at the first question")
			}
			var texts []string
			for _, p := range found.Passages {
				texts = append(texts, library.Passage{Title: p.Title, Place: p.Place, Text: p.Text}.Whole())
			}
			o := newOutcome(way, q, texts)
			o.noFit = found.NoFit
			all = append(all, o)
		}
	}
	return all, nil
}

// share returns the percentage of the chosen outcomes of a way that count, and both numbers.
func share(
	outcomes []outcome, way string, answered bool, counts func(outcome) bool,
) benchfile.Row {
	n, of := 0, 0
	for _, o := range outcomes {
		if o.way == way && len(o.question.Answers) > 0 == answered {
			if of++; counts(o) {
				n++
			}
		}
	}
	return benchfile.Row{
		Value: 100 * float64(n) / float64(max(of, 1)), Unit: "%",
		Reference: fmt.Sprintf("%d of %d model-labelled questions", n, of),
	}
}

func addRecall(f *benchfile.Libraries, group string, outcomes []outcome) {
	for _, top := range []int{3, bestPassages} {
		for _, way := range []string{wayEncrypted, wayDownloaded, wayEncoder, wayBM25, wayBuiltin} {
			row := share(outcomes, way, true, func(o outcome) bool { return o.place > 0 && o.place <= top })
			row.Figure = fmt.Sprintf("%s, top %d: %s", group, top, way)
			if way == wayEncrypted {
				row.Asked = ">= encoder - 5 points, >= BM25"
			}
			f.AddFigure(row)
		}
	}
}

func addVerdicts(f *benchfile.Libraries, outcomes []outcome) {
	for _, way := range []string{wayEncrypted, wayDownloaded, wayBuiltin} {
		for _, kind := range []string{"unanswered", "answered"} {
			row := share(outcomes, way, kind == "answered", func(o outcome) bool { return o.noFit })
			row.Figure = fmt.Sprintf("no passage fits, %s questions: %s", kind, way)
			f.AddFigure(row)
		}
	}
}

// measureQuality measures the manuals that the environment names, if any.
func (b *bench) measureQuality(ctx context.Context, f *benchfile.Libraries) error {
	dir := os.Getenv(manualsVariable)
	if dir == "" {
		b.sayf("skip search quality: $%s names no directory of manuals", manualsVariable)
		return nil
	}
	return b.measureManuals(ctx, dir, f)
}
