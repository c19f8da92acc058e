package ingest_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func decodeLines(from io.Reader) (texts []string, legacy string, _ error) {
	for line, err := range ingest.DecodeLines(from, 64) {
		if err != nil {
			return texts, legacy, err
		}
		texts, legacy = append(texts, line.Text), line.Encoding
	}
	return texts, legacy, nil
}

func TestDecodeLinesReadsWhatDecodeReads(t *testing.T) {
	// In UTF-16, 上 contains the byte of a line feed.
	const text = "hello there\r\n\r\n上の申請です\r\n男\r\n"
	want := []string{"hello there", "", "上の申請です", "男"}

	for _, name := range []string{"Shift_JIS", "EUC-JP", "ISO-2022-JP", "UTF-16LE", "UTF-16BE"} {
		got, legacy, err := decodeLines(bytes.NewReader(encoded(t, name, text)))
		if !slices.Equal(got, want) || legacy != name || err != nil {
			t.Errorf("%s: %q in %s, %v", name, got, legacy, err)
		}
	}

	for _, form := range []string{"plain", "UTF-8 with a mark", "UTF-16", "UTF-16, big-endian"} {
		got, legacy, err := decodeLines(iotest.OneByteReader(bytes.NewReader(saved(text)[form])))
		if !slices.Equal(got, want) || legacy != "" || err != nil {
			t.Errorf("%s: %q in %s, %v", form, got, legacy, err)
		}
	}
}

func TestDecodeLinesSplitsAtCarriageReturns(t *testing.T) {
	got, _, err := decodeLines(strings.NewReader("a\rb\r"))
	if !slices.Equal(got, []string{"a", "b"}) || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

func TestDecodeLinesStopsAtAnError(t *testing.T) {
	for raw, want := range map[string]string{
		"a\n\xcf\xf0\xe8\xe2\xe5\xf2\nb\n": "line 2, column 1: a character is not UTF-8",
		"\xff\xfea\x00\n\x00b":             "line 2, column 1: invalid UTF-16",
		"a\n" + strings.Repeat("b", 99):    "too long",
	} {
		got, _, err := decodeLines(strings.NewReader(raw))
		if !slices.Equal(got, []string{"a"}) || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v; want %s", raw, got, err, want)
		}
	}
}

// silent stands for a person who waits for the answer to a line.
type silent struct{ t *testing.T }

func (s silent) Read([]byte) (int, error) {
	s.t.Error("it waits for more than the line")
	return 0, errors.ErrUnsupported
}

func TestDecodeLinesDoesNotReadAhead(t *testing.T) {
	for raw, want := range map[string]string{"\n": "", "y\n": "y", "\xff\xfey\x00\n\x00": "y"} {
		from := io.MultiReader(strings.NewReader(raw), silent{t})
		for line, err := range ingest.DecodeLines(from, 64) {
			if line.Text != want || err != nil {
				t.Errorf("%q: %q, %v", raw, line.Text, err)
			}
			break
		}
	}
}

// On a terminal, a read after Ctrl-D waits for more.
func TestDecodeLinesEndsAtTheFirstEndOfFile(t *testing.T) {
	if got, _, err := decodeLines(&endsOnce{Reader: silent{t}}); got != nil || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}

type endsOnce struct {
	io.Reader
	ended bool
}

func (r *endsOnce) Read(b []byte) (int, error) {
	if r.ended {
		return r.Reader.Read(b)
	}

	r.ended = true
	return 0, io.EOF
}
