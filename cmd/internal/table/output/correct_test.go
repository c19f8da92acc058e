package output

import (
	"errors"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// openWords opens the output of a table with one word in each row.
func openWords(path, words string) (*File, error) {
	return Open(path, run("a"), func(int) iter.Seq2[client.Row, error] {
		return func(yield func(client.Row, error) bool) {
			for word := range strings.FieldsSeq(words) {
				if !yield(client.Row{Cells: []string{word}}, nil) {
					return
				}
			}
		}
	})
}

// score answers the new and the corrected words for one unit each, and refuses those with a "?".
func score(t *testing.T, path, words string) *File {
	t.Helper()
	f, err := openWords(path, words)
	must(t, err)
	var answers []csvask.Answer
	for i, word := range strings.Fields(words) {
		a := csvask.Answer{Line: i, Row: client.Row{Cells: []string{word}}, Refused: word}
		if !strings.Contains(word, "?") {
			a.Result, a.Refused, a.Paid.Price = new(client.Result), "", "1"
		}
		answers = append(answers, a)
	}
	if rest := answers[f.Progress().Rows:]; len(rest) > 0 {
		must(t, f.Append(rest))
	}
	_, corrected := f.Corrections()
	for i := range answers {
		if corrected(i) {
			must(t, f.Correct(answers[i:i+1]))
		}
	}
	return f
}

// TestCorrections ends a run at each step of a merge, and corrects further rows in the next.
func TestCorrections(t *testing.T) {
	prepare := func(f *File, path string) {
		var data strings.Builder
		var err error
		f.state.Next, err = f.copyCorrected(&data)
		must(t, err, f.save(), f.closeFiles(), os.WriteFile(path, []byte(data.String()), 0o600))
	}
	for step, end := range map[string]func(*File){
		"logged":  func(f *File) { must(t, f.closeFiles()) },
		"copied":  func(f *File) { prepare(f, f.hidden(".copy")) },
		"renamed": func(f *File) { prepare(f, f.dataPath()) },
		"merged":  func(f *File) { must(t, f.merge(), f.closeFiles()) },
		"closed":  func(f *File) { must(t, f.Close(true)) },
	} {
		for _, name := range []string{"a.csv", "a.jsonl", "a.parquet"} {
			const final = "a b c d? e f g"
			path := filepath.Join(t.TempDir(), name)
			must(t, score(t, path, "a??? b c? d? e?").Close(true))
			end(score(t, path, "a b c???????? d? e? f?"))
			got, want := score(t, path, final), score(t, filepath.Join(t.TempDir(), name), final)
			must(t, got.Close(true), want.Close(true))
			want.state.Corrected = 5
			if data := read(t, got.dataPath()); got.Progress() != want.Progress() ||
				data != read(t, want.dataPath()) {
				t.Errorf("%s, %s: %+v:\n%s", name, step, got.Progress(), data)
			}
		}
	}
}

func TestOnlyRefusedRowsMayChange(t *testing.T) {
	for _, name := range []string{"a.csv", "a.parquet"} {
		path := filepath.Join(t.TempDir(), name)
		must(t, score(t, path, "a? b c?").Close(true), score(t, path, "a b c?").Close(true))
		for _, words := range []string{"x b c", "a x c", "a b", "a c b"} {
			if _, err := openWords(path, words); !errors.Is(err, client.ErrUsage) {
				t.Fatalf("%s with %q: %v", name, words, err)
			}
		}
		log := (&File{path: path}).hidden(logSuffix)
		edited := strings.ReplaceAll(read(t, log), "length", "lengtx")
		must(t, os.WriteFile(log, []byte(edited), 0o600))
		if _, err := openWords(path, "a b c"); !errors.Is(err, client.ErrUsage) {
			t.Errorf("%s with a corrupt log: %v", name, err)
		}
		// The hidden files do not stop the next table once the output was moved away.
		must(t, os.Remove(path), score(t, path, "x y?").Close(true), score(t, path, "x y").Close(true))
	}
}

// TestStoredCorrections continues outputs of the format's second version with a pending correction.
func TestStoredCorrections(t *testing.T) {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata/2")))
	for _, name := range []string{"a.csv", "a.parquet"} {
		f := score(t, filepath.Join(dir, name), "a b c")
		must(t, f.Close(true))
		if p := f.Progress(); p != (Progress{Rows: 3, Cost: 3e6, Corrected: 2}) {
			t.Errorf("%s has %+v", name, p)
		}
	}
}
