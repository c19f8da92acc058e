package ingest_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// saved returns a text as programs save it: its bytes by the name of the form.
func saved(text string) map[string][]byte {
	le, be := []byte("\xff\xfe"), []byte("\xfe\xff")
	for _, unit := range utf16.Encode([]rune(text)) {
		le = binary.LittleEndian.AppendUint16(le, unit)
		be = binary.BigEndian.AppendUint16(be, unit)
	}
	le32, be32 := []byte("\xff\xfe\x00\x00"), []byte("\x00\x00\xfe\xff")
	for _, r := range text {
		le32 = binary.LittleEndian.AppendUint32(le32, uint32(r))
		be32 = binary.BigEndian.AppendUint32(be32, uint32(r))
	}
	return map[string][]byte{
		"plain": []byte(text), "UTF-8 with a mark": []byte("\ufeff" + text),
		"UTF-16": le, "UTF-16, big-endian": be, "UTF-32": le32, "UTF-32, big-endian": be32,
		"Windows line ends": []byte(strings.ReplaceAll(text, "\n", "\r\n")),
		"old line ends":     []byte(strings.ReplaceAll(text, "\n", "\r")),
		"separate accents":  []byte(norm.NFD.String(text)),
		"mark in each line": []byte("\ufeff" + strings.ReplaceAll(text, "\n", "\n\ufeff")),
	}
}

func TestTextIsTheSameInEveryForm(t *testing.T) {
	const text = "Clichéd and naïve:\na 🎬 film, \ufffd Ω ≠ ≈\n\n"
	for form, raw := range saved(text) {
		if got, err := ingest.Text(raw); err != nil || got != text {
			t.Errorf("%s: %q, %v", form, got, err)
		}
	}
	for _, empty := range []string{"", "\ufeff", "\xff\xfe"} {
		if got, err := ingest.Text([]byte(empty)); err != nil || got != "" {
			t.Errorf("%q: %q, %v", empty, got, err)
		}
	}
}

func TestWhatIsNoTextIsNamed(t *testing.T) {
	for _, c := range []struct {
		name, raw    string
		line, column int
		text         string
	}{
		{"Windows-1252", "one\nclich\xe9d", 2, 6, "Windows-1252"},
		{"after U+FFFD", "\ufffd\xe9", 1, 2, "Windows-1252"},
		{"NUL", "one\ntwo\x00", 2, 4, "NUL"},
		{"UTF-16 without a mark", "a\x00 \x00j\x00o\x00y\x00", 0, 0, "UTF-16 without"},
		{"half a character", "\xff\xfea\x00b", 0, 0, "corrupt"},
		{"half a pair", "\xff\xfea\x00\x3d\xd8a\x00", 1, 2, "corrupt"},
		{"pair at the end", "\xff\xfea\x00\x3d\xd8", 1, 2, "corrupt"},
		{"NUL in UTF-16", "\xfe\xff\x00a\x00\x00", 1, 2, "corrupt"},
		{"large UTF-32", "\x00\x00\xfe\xff\xff\xff\xff\xff", 1, 1, "corrupt"},
		{"workbook", "PK\x03\x04\x14\x00", 0, 0, "CSV"},
		{"picture", "\x89PNG\r\n", 0, 0, "PNG"},
	} {
		_, err := ingest.Text([]byte(c.raw))
		var p *ingest.InputError
		if !errors.As(err, &p) || p.Line != c.line || p.Column != c.column ||
			!strings.Contains(p.Text, c.text) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, raw := range saved("é\n🎬") {
		f.Add(raw)
	}
	f.Add([]byte("a\x00b\x00"))
	f.Add([]byte("\xff\xfe\x00\xd8"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		text, err := ingest.Text(raw)
		if err != nil {
			if p := (*ingest.InputError)(nil); !errors.As(err, &p) || !utf8.ValidString(err.Error()) {
				t.Errorf("error %v", err)
			}
			return
		}
		if !utf8.ValidString(text) || len(text) > 5*len(raw) || strings.Contains(text, "\r") {
			t.Errorf("%q was read as %q", raw, text)
		}
		if again, err := ingest.Text([]byte(text)); err == nil && again != text &&
			!strings.Contains(text, "\ufeff") {
			t.Errorf("%q was read as %q", text, again)
		}
	})
}
