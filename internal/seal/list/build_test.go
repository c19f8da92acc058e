package list

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func numbered(format string, n int) (rows []string) {
	for i := range n {
		rows = append(rows, fmt.Sprintf(format, i))
	}
	return rows
}

func checkAnswers(t *testing.T, l *testList, answers map[string]string) {
	t.Helper()
	for question, want := range answers {
		got := l.ask(t, question)
		if answerText(got) != want || !strings.HasPrefix(want, string(got.Verdict)) {
			t.Errorf("%q: got %q with the verdict %q, want %q", question, answerText(got), got.Verdict, want)
		}
	}
}

func TestAnswers(t *testing.T) {
	l := build(t, options(Name, "reason", "note"), "Acme Trading=fraud, 2024|", "Ōta Yūki=|税",
		"ACME TRADING=debt|open", "trading acme=fraud, 2024|", "Blank=|")
	checkAnswers(t, l, map[string]string{
		"Trading, ACME": "listed: fraud, 2024 / listed: debt; open",
		"yuki ota":      "listed: 税",
		"blank":         "listed",
		"Acme":          "not listed",
		"Akme Trading":  "not listed",
	})
	if got := l.ask(t, "yuki ota").Matches[0].Values; !slices.Equal(got, []string{"", "税"}) {
		t.Errorf("the values are %q", got)
	}
	r := l.report
	if r.Entries != 4 || r.Duplicates != 1 || r.Header.ValueBytes != len("fraud, 2024") {
		t.Errorf("the report is %+v", r)
	}
}

func TestColumnsDoNotRunTogether(t *testing.T) {
	o := options(Exact)
	o.Keys = []Column{{"first", Exact}, {"second", Exact}}
	checkAnswers(t, build(t, o, "ab|c"), map[string]string{
		"ab|c": "listed", "a|bc": "not listed", "c|ab": "not listed",
	})
}

func TestAlikeAnswersNearestFirst(t *testing.T) {
	o := options(Alike, "reason")
	o.Keys = append(o.Keys, Column{"born", Digits})
	checkAnswers(t, build(t, o, "Jan Smeeth|1970=a", "Jon Smith|1970=b", "SMITH, John|1970=c",
		"John Smith|1980=d", "Maria Luisa Garcia|1970=e"), map[string]string{
		"john smith|1970":         "listed: SMITH, John; c / alike: Jon Smith; b / alike: Jan Smeeth; a",
		"John Paul Smyth|1980":    "alike: John Smith; d",
		"John Smith|1990":         "not listed",
		"Maria Garcia|1970":       "alike: Maria Luisa Garcia; e",
		"Garcia Maria Luisa|1970": "listed: Maria Luisa Garcia; e",
		"Maria|1970":              "not listed",
	})
}

func TestKeyWithManyEntries(t *testing.T) {
	l := build(t, options(Exact, "n"), slices.Concat(numbered("a=%d", 15), numbered("b=%d", 16),
		numbered("c=%d", 40))...)
	for key, want := range map[string]int{"a": 15, "b": 16, "c": 16} {
		a := l.ask(t, key)
		if len(a.Matches) != want || a.More != (key == "c") ||
			a.Matches[want-1].Values[0] != fmt.Sprint(want-1) {
			t.Errorf("%s: got %q, more %v", key, answerText(a), a.More)
		}
	}
	if l.report.Crowded != 1 {
		t.Errorf("%d crowded keys, want 1", l.report.Crowded)
	}
}

func TestShortenedNamesDoNotDisplaceAListedOne(t *testing.T) {
	l := build(t, options(Alike), append(numbered("Acme Trading %d", 20), "Acme Trading")...)
	if a := l.ask(t, "Acme Trading"); a.Verdict != Listed || !a.More {
		t.Errorf("got %q, more %v", answerText(a), a.More)
	}
}

// Equal tags would show which keys two editions share, and equal pads the XOR of two values.
func TestNoTagOrPadRepeats(t *testing.T) {
	o, seen := options(Exact, "reason"), make(map[string]bool)
	// All values begin alike, so equal pads give equal bytes after the tag.
	rows := slices.Concat(numbered("key %d=the same", 20), numbered("key=the same %d", 20))
	for range 2 {
		l := build(t, o, rows...)
		for slot := range slices.Chunk(must(l.Blob(0)), l.Header.slotBytes()) {
			for _, part := range []string{string(slot[:tagBytes]), string(slot[tagBytes:][:8])} {
				if seen[part] {
					t.Fatalf("%x occurs twice", part)
				}
				seen[part] = true
			}
		}
		if bytes.Contains(l.data, []byte("the same")) || bytes.Contains(l.data, o.Key.Bytes()) {
			t.Error("the file contains a value or the secret key")
		}
	}
}

func TestRowsHideTheirFillers(t *testing.T) {
	o := options(Exact, "reason")
	o.PadTo = 4000
	l := build(t, o, numbered("key %d=x", 200)...)
	if h := l.Header; h.Rows < 2 || h.Entries != o.PadTo || h.Rows*h.RowBytes < o.PadTo*h.slotBytes() {
		t.Fatalf("the header is\n%s", h.Text())
	}
	for i, row := range l.rows() {
		slots := slices.Collect(slices.Chunk(row, l.Header.slotBytes()))
		if !slices.IsSortedFunc(slots, bytes.Compare) {
			t.Fatalf("row %d is not sorted, so the position of a slot shows whether it is a filler", i)
		}
		if len(slices.CompactFunc(slices.Clone(slots), bytes.Equal)) != len(slots) {
			t.Fatalf("row %d has equal slots, so its fillers are not random", i)
		}
	}
	for i := range 200 {
		if a := must(l.Lookup(l.key, fmt.Sprint("key ", i))); answerText(a) != "listed: x" {
			t.Fatalf("key %d: %s", i, answerText(a))
		}
	}
}

func TestTranscriptAnswersLaterEditions(t *testing.T) {
	o := options(Alike, "reason")
	first := build(t, o, "Other Firm=debt")
	q := must(first.Header.Question("Acme Trading"))
	_, transcript := evaluate(t, o.Key, q.Keys)

	o.Edition++
	second := build(t, o, "Other Firm=debt", "Acme Trading=fraud")
	q = must(second.Header.Question("Acme Trading"))
	if !slices.EqualFunc(q.Keys, transcript.Keys, bytes.Equal) {
		t.Fatal("the question has other keys in the second edition")
	}
	outputs := must(transcript.Verify(second.Header.PublicKey))
	if a := must(q.Answer(outputs, second.rowsFor(outputs))); a.Verdict != Listed {
		t.Errorf("got %q", answerText(a))
	}
}

func TestInvalidEntries(t *testing.T) {
	long := strings.Repeat("x", 200)
	for _, c := range []struct {
		rule      Rule
		row, want string
	}{
		{Name, " =a|b", `line 3, column "name": invalid key: it is empty`},
		{Name, "B=" + long + "|" + long, `line 3, column "note": invalid value: with this cell the ` +
			`entry's values have 401 bytes, more than 256`},
		{Name, "B=\xff|b", `line 3, column "reason": invalid value: it is not valid UTF-8`},
		{Alike, long + long + "=a|b", `line 3, column "name": invalid key: the name has 400 bytes`},
	} {
		dir, o := t.TempDir(), options(c.rule, "reason", "note")
		_, err := Build(t.Context(), filepath.Join(dir, "watch.list"), rowsOf("A=a|b", c.row), o)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
		if left := must(os.ReadDir(dir)); len(left) > 0 {
			t.Errorf("the failed build left %v", left)
		}
		skipped := 0
		o.Invalid = func(*CellError) error { skipped++; return nil }
		if l := build(t, o, "A=a|b", c.row); skipped != 1 || l.Header.Entries != 1 {
			t.Errorf("skipped %d and kept %d entries", skipped, l.Header.Entries)
		}
	}
}

func TestValuesAreTruncatedAtACharacter(t *testing.T) {
	o := options(Exact, "reason", "note")
	o.ValueBytes = 5
	l := build(t, o, "a=税務署|x", "b=1234|x", "c=12345|", "d=1|2")
	checkAnswers(t, l, map[string]string{
		"a": "listed: 税", "b": "listed: 1234", "c": "listed: 12345", "d": "listed: 1; 2",
	})
	if l.report.Truncated != 2 {
		t.Errorf("%d truncated entries, want 2", l.report.Truncated)
	}
}

func TestFailedBuildKeepsTheOldFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "watch.list")
	must(0, os.WriteFile(path, []byte("old"), 0o600))
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := Build(cancelled, path, rowsOf("a"), options(Exact))
	if !errors.Is(err, context.Canceled) {
		t.Errorf("a cancelled build: %v", err)
	}
	if _, err := Build(t.Context(), path, rowsOf(), options(Exact)); !errors.Is(err, ErrEmpty) {
		t.Errorf("no entries: %v", err)
	}
	o := options(Exact)
	o.ValueBytes, o.PadTo = ValueBytesMax, 2_100_000
	if _, err := Build(t.Context(), path, rowsOf("a"), o); !errors.Is(err, ErrTooLarge) {
		t.Errorf("too many entries: %v", err)
	}
	for _, second := range [][]string{{"a=1"}, {"a=1", "b=longer"}} {
		rows := []string{"a=1", "b=2"}
		_, err := Build(t.Context(), path, func(yield func(Entry, error) bool) {
			rowsOf(rows...)(yield)
			rows = second
		}, options(Exact, "v"))
		if err == nil || !strings.Contains(err.Error(), "changed during the build") {
			t.Errorf("a source that changes to %q: %v", second, err)
		}
	}
	if got := must(os.ReadFile(path)); string(got) != "old" {
		t.Errorf("the file holds %.20q", got)
	}
}

func TestSpoolKeepsOrderAndEncrypts(t *testing.T) {
	s := must(newSpool(t.TempDir(), 100))
	defer s.close()
	want := numbered("secret %d", 50)
	for _, value := range want {
		for bucket := range byte(2) {
			must(0, s.add(&record{seed: keySeed{0, bucket << 4}, value: []byte(value)}))
		}
	}
	var got []string
	must(0, s.each(1, func(r record) { got = append(got, string(r.value)) }))
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	stored := make([]byte, s.size)
	must(s.file.ReadAt(stored, 0))
	if len(stored) == 0 || bytes.Contains(stored, []byte("secret")) {
		t.Errorf("the file holds %q", stored)
	}
}

func TestShapesOfLargeLists(t *testing.T) {
	for _, c := range []struct{ entries, valueBytes, trafficMax int }{
		{1e6, 0, 240e3}, {1e6, 24, 240e3}, {1e7, 0, 280e3}, {1e7, 24, 340e3}, {5e7, 0, 360e3},
	} {
		loads := slices.Repeat([]int{c.entries / RowsMax * 108 / 100}, RowsMax)
		s, ok := cheapestShape(loads, tagBytes+c.valueBytes)
		if !ok || s.QuestionBytes()+s.AnswerBytes() > c.trafficMax {
			t.Errorf("%+v: the shape is %+v, %v", c, s, ok)
		}
	}
}

func BenchmarkBuild(b *testing.B) {
	const entries = 10_000
	rows := numbered("customer number %d=a value of 24 bytes here", entries)
	for b.Loop() {
		build(b, options(Name, "reason"), rows...)
	}
	b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*entries), "µs/key")
}
