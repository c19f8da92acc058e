package ingest

import (
	"bytes"
	"cmp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// mark is the byte order mark, as a character.
const mark = "\ufeff"

// Text returns what a text file says: without a byte order mark, with "\n" at the end of each line,
// and with composed characters (NFC). It reads UTF-8, and UTF-16 and UTF-32 that begin with a mark.
// The result has at most five times the bytes of raw.
func Text(raw []byte) (string, error) {
	decoded, err := decode(raw)
	if err != nil {
		return "", err
	}
	return Normal(decoded), nil
}

// Normal gives a text that is UTF-8 already the one form that [Text] returns.
func Normal(text string) string { return norm.NFC.String(unixLines(text)) }

// unixLines removes byte order marks, and ends each line with "\n".
func unixLines(text string) string {
	text = strings.TrimPrefix(text, mark)
	if strings.Contains(text, "\r") {
		text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	}
	// Files that were put together from several have a mark where each begins.
	return strings.ReplaceAll(text, "\n"+mark, "\n")
}

// decode turns the bytes of a file into UTF-8.
func decode(raw []byte) (string, error) {
	if w := markedWide(raw); w != nil {
		return w.decode(raw)
	}
	if kind := kindOf(raw); kind != "" {
		return "", Coded(CodeNotText, inputError("it is %s, not text", kind))
	}
	text := string(raw)
	if at := strings.IndexByte(text, 0); at >= 0 {
		if detectUTF16(raw[:len(raw)&^1]) != "" {
			return "", inputError("it is UTF-16 without a byte order mark: save it as UTF-8")
		}
		return "", Coded(CodeNotText,
			At(text, int64(at), "unexpected NUL byte: the file is binary or corrupt"))
	}
	if at := invalidAt(text); at >= 0 {
		return "", At(text, int64(at), "a character is not UTF-8: the file is in an older encoding, "+
			"such as %s; save it as UTF-8 (in a spreadsheet: \"CSV UTF-8\")",
			cmp.Or(detect(raw), "Windows-1252"))
	}
	return text, nil
}

// invalidAt returns where a text is not UTF-8, -1 if it is.
func invalidAt(text string) int {
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRuneInString(text[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

// kindOf names the kind of a file that people take for a text, or want to be one; empty for what
// may be text.
func kindOf(raw []byte) string {
	for _, k := range []struct{ magic, name string }{
		{"PK\x03\x04", "an Excel, Word or ZIP file (in a spreadsheet, save the table as CSV)"},
		{"\xd0\xcf\x11\xe0", "an old Excel or Word file (in a spreadsheet, save the table as CSV)"},
		{"%PDF-", "a PDF file (copy the text out of it)"},
		{"\x89PNG", "a PNG image"},
		{"\xff\xd8\xff", "a JPEG image"},
		{"GIF87a", "a GIF image (save it as PNG)"},
		{"GIF89a", "a GIF image (save it as PNG)"},
		{"II*\x00", "a TIFF image (save it as PNG)"},
		{"MM\x00*", "a TIFF image (save it as PNG)"},
		{"\x1f\x8b", "a compressed file (unpack it first)"},
		{"\x28\xb5\x2f\xfd", "a compressed file (unpack it first)"},
		{"\xfd7zXZ\x00", "a compressed file (unpack it first)"},
		{"PAR1\x15", "a Parquet file (ask a Brain about it with `cerberus ask NAME @FILE`, or from Python)"},
		{"\x00asm", "a WebAssembly module"},
	} {
		if bytes.HasPrefix(raw, []byte(k.magic)) {
			return k.name
		}
	}
	if len(raw) < 14 {
		return ""
	}
	switch {
	case string(raw[:4]) == "RIFF" && string(raw[8:12]) == "WEBP":
		return "a WebP image (save it as PNG)"
	case len(raw) > 265 && bytes.HasPrefix(raw[257:], []byte("ustar")) &&
		bytes.IndexByte(raw[257:265], 0) >= 0:
		return "a tar archive (unpack it first)"
	case raw[0] == 0 && string(raw[4:8]) == "ftyp":
		return "a HEIC image or a video (save an image as JPEG or PNG)"
	case string(raw[:2]) == "BM" && string(raw[6:10]) == "\x00\x00\x00\x00":
		return "a BMP image (save it as PNG)"
	}
	return ""
}
