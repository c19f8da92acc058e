package list

import (
	"bytes"
	"encoding/hex"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func unhex(text string) []byte { return must(hex.DecodeString(text)) }

// rowsOf returns entries from rows such as "key|key=value|value", numbered from line 2.
func rowsOf(rows ...string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for i, row := range rows {
			keys, values, found := strings.Cut(row, "=")
			e := Entry{Keys: strings.Split(keys, "|"), Line: i + 2}
			if found {
				e.Values = strings.Split(values, "|")
			}
			if !yield(e, nil) {
				return
			}
		}
	}
}

func options(rule Rule, values ...string) Options {
	return Options{
		Name: "watch", Edition: 1, Key: NewSecretKey(), Keys: []Column{{"name", rule}}, Values: values,
	}
}

// testList is a built list with its bytes.
type testList struct {
	*File
	key    *SecretKey
	report *Report
	data   []byte
}

func build(t testing.TB, o Options, rows ...string) *testList {
	t.Helper()
	path := filepath.Join(t.TempDir(), "watch.list")
	report, err := Build(t.Context(), path, rowsOf(rows...), o)
	if err != nil {
		t.Fatal(err)
	}
	data := must(os.ReadFile(path))
	return &testList{must(openBytes(data)), o.Key, report, data}
}

func openBytes(data []byte) (*File, error) {
	return OpenFile(bytes.NewReader(data), int64(len(data)))
}

func (l *testList) rows() [][]byte {
	return slices.Collect(slices.Chunk(must(l.Blob(0)), l.Header.RowBytes))
}

func (l *testList) digests() *Digests { return must(l.Header.ParseDigests(must(l.Blob(1)))) }

// rowsFor returns the verified row of each output.
func (l *testList) rowsFor(outputs []Output) (rows []Row) {
	for _, y := range outputs {
		i := l.Header.RowOf(y)
		rows = append(rows, must(l.digests().Row(i, l.rows()[i])))
	}
	return rows
}

// evaluate runs the OPRF between a client and a member.
func evaluate(t testing.TB, key *SecretKey, keys [][]byte) ([]Output, *Transcript) {
	t.Helper()
	r := must(Blind(key.Public(), keys))
	evaluated, proof, err := key.Evaluate(r.Blinded())
	if err != nil {
		t.Fatal(err)
	}
	outputs, transcript, err := r.Finalize(evaluated, proof)
	if err != nil {
		t.Fatal(err)
	}
	return outputs, transcript
}

// ask takes the steps of a client that has downloaded the table.
func (l *testList) ask(t testing.TB, question string) *Answer {
	t.Helper()
	q := must(l.Header.Question(strings.Split(question, "|")...))
	outputs, _ := evaluate(t, l.key, q.Keys)
	return must(q.Answer(outputs, l.rowsFor(outputs)))
}

func answerText(a *Answer) string {
	lines := []string{}
	for _, m := range a.Matches {
		lines = append(lines, m.String())
	}
	if len(lines) == 0 {
		return string(a.Verdict)
	}
	return strings.Join(lines, " / ")
}
