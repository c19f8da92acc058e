package library_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/encoder/encodertest"
	"github.com/cerberus-host/cerberus/library"
)

// sampleHeader2 is the header of notes(12) with the test encoder. It pins format 2: if it changes,
// published libraries are searched with other terms or vectors than they were built with. Only the
// rows, texts and hints may differ, since they depend on the compressor.
const sampleHeader2 = `cerberus library 2
name notes
serial 1
embedding sha256:be53e9b74515365d180c42d95622de45da4364bd7b5bb3256748a7cd6d2c4685
passages 12 numbers 384 together 128
rows 1 bytes 171 together 512
vectors sha256:0faf2f5a631f7573045509782f438b10e1d379cb2681af2d4c584a06a1690e33
texts sha256:b421b334892ffff6a4af7985ec02748ad76caf72aec9fb8944a5c14ebfb4126a
index sha256:57ff207f15776924a1bcf310973b28fa222a470f1b6e4378dc246f7bd1be82f5
hints sha256:04298d37f7cba74de48808424f581c50c6f3c0e59495f4e2cda85a8eb458cd66
words sha256:ffbee0e89843f3c8e62ad091b682f386041b40438bd044cef167ad4dc09b9656 bytes 364
encoder tiny-encoder
module sha256:86d0a80efc8b442d6687b7e1bb9f222a43e1c9385821d1ca36d2937eaf19f1c8 bytes 88890
model sha256:569af108d48d7b6bf9fdf852d1bb4e7dcdf14fa6bd9919613ff8b342956620e7 bytes 904116
`

func notes(count int) []library.Passage {
	passages := make([]library.Passage, count)
	for i := range passages {
		passages[i] = library.Passage{
			Title: "Notes", Source: "notes.md",
			Text: fmt.Sprintf("Café %d copies %d stopped files. ファイルを削除 한국어 ＡＢ", i, i*i),
		}
	}
	return passages
}

func tinyEncoder(t *testing.T, seed uint64) *library.Encoder {
	t.Helper()
	module, model := encodertest.Build(t, seed)
	return &library.Encoder{Module: module, Model: model}
}

// buildFile builds a collection and returns it with its file.
func buildFile(
	t *testing.T, passages []library.Passage, o library.Options,
) (*library.Collection, []byte) {
	t.Helper()
	o.Name = "notes"
	c, err := library.Build(t.Context(), passages, o)
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	if _, err := c.WriteTo(&file); err != nil {
		t.Fatal(err)
	}
	return c, file.Bytes()
}

func reopen(t *testing.T, file []byte) *library.Collection {
	t.Helper()
	c, err := library.OpenFile(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestFormat2(t *testing.T) {
	e := tinyEncoder(t, 1)
	_, file := buildFile(t, notes(12), library.Options{Encoder: e})
	c := reopen(t, file)
	compressed := regexp.MustCompile(`(?m)^(rows|texts|hints) .*$`)
	if got := c.Header.Text(); compressed.ReplaceAllString(got, "$1") !=
		compressed.ReplaceAllString(sampleHeader2, "$1") {
		t.Errorf("header:\n%s", got)
	}
	if _, err := library.NewTables(c.Header, c.Open); err != nil {
		t.Error(err)
	}
	got, err := c.Encoder()
	if err != nil || !bytes.Equal(got.Module, e.Module) || !bytes.Equal(got.Model, e.Model) {
		t.Errorf("the file has another encoder: %v", err)
	}
	file[len(file)-1] ^= 1
	if _, err := c.Encoder(); !errors.Is(err, library.ErrFormat) {
		t.Errorf("damaged weights: %v", err)
	}
}

func TestHeader2IsRefused(t *testing.T) {
	for name, change := range map[string]func(*library.Header){
		"escape in the name": func(h *library.Header) { h.Encoder = "a\x1b[2J" },
		"long name":          func(h *library.Header) { h.Encoder = strings.Repeat("a", 65) },
		"no words":           func(h *library.Header) { h.Words.Bytes = 0 },
		"negative module":    func(h *library.Header) { h.Module.Bytes = -1 },
		"large model":        func(h *library.Header) { h.Model.Bytes = library.BlobBytesMax + 1 },
	} {
		h, err := library.ParseHeader(sampleHeader2)
		if err != nil {
			t.Fatal(err)
		}
		change(h)
		if _, err := library.ParseHeader(h.Text()); !errors.Is(err, library.ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// A node of an earlier release must not take it for format 1.
	disguised := strings.Replace(sampleHeader2, "library 2", "library 1", 1)
	if _, err := library.ParseHeader(disguised); !errors.Is(err, library.ErrFormat) {
		t.Errorf("format 1 with an encoder: %v", err)
	}
}

func TestRebuildEncodesOnlyChanges(t *testing.T) {
	e := tinyEncoder(t, 1)
	old, file := buildFile(t, notes(12), library.Options{Encoder: e})
	_, builtin := buildFile(t, notes(12), library.Options{})
	_, other := buildFile(t, notes(12), library.Options{Encoder: tinyEncoder(t, 2)})
	damaged := slices.Clone(file)
	damaged[len(old.Header.Text())+5] ^= 1

	changed := notes(13)[1:]
	changed[3].Text = "Something else."
	changed[4].Source = "moved.md"
	_, want := buildFile(t, changed, library.Options{Encoder: e})
	for name, c := range map[string]struct {
		previous []byte
		encoded  int
	}{
		"same encoder": {file, 2}, "built-in embedding": {builtin, 12}, "other encoder": {other, 12},
		"damaged vectors": {damaged, 12},
	} {
		built, got := buildFile(t, changed, library.Options{Encoder: e, Previous: reopen(t, c.previous)})
		if built.Encoded != c.encoded || !bytes.Equal(got, want) {
			t.Errorf("%s: %d encoded, want %d; same file as a new build: %t", name, built.Encoded,
				c.encoded, bytes.Equal(got, want))
		}
	}
}

func TestSuppliedVectorsAreChecked(t *testing.T) {
	e := tinyEncoder(t, 1)
	for _, vectors := range [][][]int16{nil, {make([]int16, 3)}} {
		e.Vectors = func(context.Context, []string) ([][]int16, error) { return vectors, nil }
		_, err := library.Build(t.Context(), notes(1), library.Options{Name: "notes", Encoder: e})
		if !errors.Is(err, library.ErrFormat) {
			t.Errorf("%v: %v", vectors, err)
		}
	}
}

func TestRebuildWithPaths(t *testing.T) {
	passages := notes(4)
	passages[0].Source, passages[1].Source = "2026/birch.md", "2026/maple.md"
	passages[1].Text = passages[0].Text

	without := library.Options{Encoder: tinyEncoder(t, 1)}
	with := without
	with.Paths = true
	_, old := buildFile(t, passages, without)
	c, want := buildFile(t, passages, with)
	if c.Header.Passages != 4 {
		t.Errorf("%d passages: equal ones of different files must both stay", c.Header.Passages)
	}

	// The title of the last two passages has the words of their path.
	for encoded, previous := range map[int][]byte{2: old, 0: want} {
		with.Previous = reopen(t, previous)
		built, got := buildFile(t, passages, with)
		if built.Encoded != encoded || !bytes.Equal(got, want) {
			t.Errorf("%d encoded, want %d; same file as a new build: %t", built.Encoded, encoded,
				bytes.Equal(got, want))
		}
	}
}

func TestWholeWithPath(t *testing.T) {
	p := library.Passage{Title: "Supply agreement", Source: "a.b/Birch_Ltd-AGREEMENT.md", Text: "x"}
	if got, want := p.WholeWithPath(), "Supply agreement a b Birch Ltd\nx"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
