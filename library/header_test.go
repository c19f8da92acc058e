package library_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/library"
)

// sampleHeader is that of a collection whose vectors and texts take two blobs each.
func sampleHeader() *library.Header {
	return &library.Header{
		Name: "handbook", Serial: 12, Embedding: abi.Digest{1},
		Passages: 100_000, Numbers: 256, SearchTogether: 128,
		Rows: 4000, RowBytes: 100_000, FetchTogether: 16,
		Vectors: []abi.Digest{{2}, {3}}, Texts: []abi.Digest{{4}, {5}},
		Index: abi.Digest{6}, Hints: abi.Digest{7},
	}
}

func TestHeaderIsReadAsWritten(t *testing.T) {
	h := sampleHeader()
	got, err := library.ParseHeader(h.Text())
	if err != nil || got.Text() != h.Text() || got.Digest() != h.Digest() {
		t.Fatalf("%v, %v", got, err)
	}
}

func TestHeaderIsRefused(t *testing.T) {
	text := sampleHeader().Text()
	for _, c := range []struct{ name, old, changed, says string }{
		{"later version", "library 1", "library 3", "newer release"},
		{"no encoder", "library 1", "library 2", "not in canonical form"},
		{"another file", "cerberus library", "cerberus", "does not begin"},
		{"name", "name handbook", "name hand/book", "not a valid name"},
		{"serial", "serial 12", "serial 0", "serial 0"},
		{"zeros", "serial 12", "serial 012", "not in canonical form"},
		{"plus", "serial 12", "serial +12", "serial +12"},
		{"order", "serial 12\nembedding", "embedding", "serial 0"},
		{"passages", "passages 100000", "passages 1048577", "1048577 passages"},
		{"numbers", "numbers 256", "numbers 513", "513 numbers"},
		{"rows", "rows 4000", "rows 4097", "4097 rows"},
		{"bytes", "bytes 100000", "bytes 131073", "131073 bytes"},
		{"no bytes", "bytes 100000", "bytes 0", "0 bytes"},
		{"fewer vectors", "passages 100000", "passages 10", "2 blobs of vectors"},
		{"fewer texts", "rows 4000", "rows 10", "2 blobs of texts"},
		{"unknown line", "index", "pages 3\nindex", "pages 3"},
		{"a line twice", "serial 12\n", "serial 12\nserial 12\n", "not in canonical form"},
		{"line ends", "\n", "\r\n", "begins with"},
		{"long", "name ", "name " + strings.Repeat("a", library.HeaderBytesMax), "more than"},
	} {
		changed := strings.Replace(text, c.old, c.changed, 1)
		_, err := library.ParseHeader(changed)
		if !errors.Is(err, library.ErrFormat) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	for _, cut := range []string{"", text[:len(text)-1], text + "\n"} {
		if _, err := library.ParseHeader(cut); !errors.Is(err, library.ErrFormat) {
			t.Errorf("%q: %v", cut, err)
		}
	}
}

func FuzzParseHeader(f *testing.F) {
	f.Add(sampleHeader().Text())
	f.Add(sampleHeader2)
	f.Fuzz(func(t *testing.T, text string) {
		h, err := library.ParseHeader(text)
		if err != nil {
			if !errors.Is(err, library.ErrFormat) {
				t.Error(err)
			}
			return
		}
		if h.Text() != text || len(h.Blobs()) > 100 {
			t.Errorf("%q is not canonical", text)
		}
	})
}
