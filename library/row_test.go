package library_test

import (
	"bytes"
	"compress/flate"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/library"
)

// deflated returns a row with a text.
func deflated(t testing.TB, text string) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func TestRowIsRefused(t *testing.T) {
	const passage = "Title\x00a.txt\x00\x00Text\x00"
	good := deflated(t, passage)
	if got, err := library.OpenRow(append(good, 0, 0)); err != nil || len(got) != 1 ||
		got[0] != (library.Passage{Title: "Title", Source: "a.txt", Text: "Text"}) {
		t.Fatalf("%v, %v", got, err)
	}
	for _, c := range []struct {
		name string
		row  []byte
		says string
	}{
		{"more than a row may hold", deflated(t, strings.Repeat(passage, 1<<16)), "bytes of text"},
		{"a long row", make([]byte, library.RowBytesMax+1), "more than 131072"},
		{"no row", []byte("text"), "inflate"},
		{"cut", good[:len(good)-2], "inflate"},
		{"something behind", append(bytes.Clone(good), 0, 1), "after the texts"},
		{"half a passage", deflated(t, passage+"Title\x00"), "in the middle of a passage"},
		{"no end", deflated(t, passage+"a"), "in the middle of a passage"},
		{"control character", deflated(t, "Title\x00a\x00\x00\x1b[2J\x00"), "control characters"},
	} {
		_, err := library.OpenRow(c.row)
		if !errors.Is(err, library.ErrFormat) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func FuzzOpenRow(f *testing.F) {
	f.Add(deflated(f, "Title\x00a.txt\x00Place\x00Text\x00"))
	f.Fuzz(func(t *testing.T, row []byte) {
		passages, err := library.OpenRow(row)
		if err != nil && !errors.Is(err, library.ErrFormat) {
			t.Error(err)
		}
		for _, p := range passages {
			if p.Check() != nil {
				t.Errorf("%q", p)
			}
		}
	})
}
