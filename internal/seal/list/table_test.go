package list

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// paddedList returns a list with several rows that are longer than one group of the hint.
func paddedList(t *testing.T) *testList {
	o := options(Name, "reason")
	o.PadTo = 3000
	return build(t, o, "Acme Trading=fraud, 2024")
}

func TestPrivateFetch(t *testing.T) {
	l := paddedList(t)
	h := l.Header
	table := must(NewTable(h, l.Open))
	asker := must(scan.NewAsker(h.Shape(), h.Seed(), must(l.Blob(2))))
	for question, want := range map[string]string{
		"Trading, ACME": "listed: fraud, 2024", "another firm": "not listed",
	} {
		q := must(h.Question(question))
		outputs, _ := evaluate(t, l.key, q.Keys)
		index, selector := h.RowOf(outputs[0]), make([]int32, h.Rows)
		selector[index] = 1
		fetch := must(asker.Ask(selector))
		data := openedRow(must(fetch.Open(must(table.Answer(t.Context(), fetch.Bytes()))[0])))
		row := must(l.digests().Row(index, data))
		if got := answerText(must(q.Answer(outputs, []Row{row}))); got != want {
			t.Errorf("%s: got %q, want %q", question, got, want)
		}
	}
}

func TestHintOfStripsIsThatOfTheTable(t *testing.T) {
	l := paddedList(t)
	strips := 0
	got, err := rowReader{l.Header, l.blobs}.hint(t.Context(), nil, 1, func(_, n int) { strips = n })
	if err != nil || strips < 2 || !bytes.Equal(got, must(NewTable(l.Header, l.Open)).Hint()) {
		t.Errorf("the hint of %d strips differs: %v", strips, err)
	}
}

func TestTableOfSeveralBlobs(t *testing.T) {
	slowtest.Only(t)
	o := options(Exact, "reason")
	o.ValueBytes, o.PadTo = ValueBytesMax, 300_000
	l := build(t, o, numbered("key %d=x", 100)...)
	if _, err := NewTable(l.Header, l.Open); err != nil || len(l.Header.Table) < 2 {
		t.Fatalf("%d blobs: %v", len(l.Header.Table), err)
	}
	for i := range l.Header.Blobs() {
		must(l.Blob(i))
	}
	for _, key := range numbered("key %d", 100) {
		if got := answerText(must(l.Lookup(l.key, key))); got != "listed: x" {
			t.Errorf("%s: %s", key, got)
		}
	}
}

func TestNodeRejectsForgedHintAndDigests(t *testing.T) {
	l := paddedList(t)
	for name, forge := range map[string]func(*Header){
		"hint":    func(h *Header) { h.Hint[0]++ },
		"digests": func(h *Header) { h.Digests[0]++ },
	} {
		h := *l.Header
		forge(&h)
		if _, err := NewTable(&h, l.Open); !errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := NewTable(l.Header, func(Blob) (io.ReaderAt, error) { return bytes.NewReader(nil), nil })
	if !errors.Is(err, io.EOF) {
		t.Errorf("an empty blob: %v", err)
	}
}

func TestWrongRowsGiveNoAnswer(t *testing.T) {
	l := paddedList(t)
	h, digests := l.Header, l.digests()
	q := must(h.Question("Acme Trading"))
	outputs, _ := evaluate(t, l.key, q.Keys)
	index := h.RowOf(outputs[0])
	other := (index + 1) % h.Rows

	changed := slices.Clone(l.rows()[index])
	changed[len(changed)-1]++
	for _, c := range []struct {
		index int
		data  []byte
	}{{index, changed}, {index, l.rows()[other]}, {-1, nil}, {h.Rows, nil}} {
		if _, err := digests.Row(c.index, c.data); !errors.Is(err, ErrRow) {
			t.Errorf("wrong bytes for row %d: %v", c.index, err)
		}
	}
	forged, sum := must(l.Blob(1)), abi.SumDigest(changed)
	copy(forged[index*abi.DigestBytes:], sum[:])
	if _, err := h.ParseDigests(forged); !errors.Is(err, ErrFormat) {
		t.Errorf("forged digests: %v", err)
	}
	edition := *h
	edition.Digests = abi.SumDigest(forged)
	for name, rows := range map[string][]Row{
		"no row":          nil,
		"the zero row":    {{}},
		"another row":     {must(digests.Row(other, l.rows()[other]))},
		"another edition": {must(must(edition.ParseDigests(forged)).Row(index, changed))},
	} {
		if a, err := q.Answer(outputs, rows); !errors.Is(err, ErrRow) {
			t.Errorf("%s: got %+v, %v", name, a, err)
		}
	}
}

// openedRow returns a row from the numbers that a private fetch opened.
func openedRow(numbers []int32) []byte {
	row := make([]byte, len(numbers))
	for i, n := range numbers {
		row[i] = byte(n + byteOffset)
	}
	return row
}
