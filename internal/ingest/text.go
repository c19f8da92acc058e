package ingest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strings"
	"unicode/utf16"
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
	for _, e := range []struct {
		mark  string
		bytes int
		order binary.ByteOrder
	}{
		// The mark of UTF-32 begins as that of UTF-16 does.
		{"\xff\xfe\x00\x00", 4, binary.LittleEndian},
		{"\x00\x00\xfe\xff", 4, binary.BigEndian},
		{"\xff\xfe", 2, binary.LittleEndian},
		{"\xfe\xff", 2, binary.BigEndian},
	} {
		if rest, ok := bytes.CutPrefix(raw, []byte(e.mark)); ok {
			return wide(rest, e.bytes, e.order)
		}
	}
	if kind := kindOf(raw); kind != "" {
		return "", Coded(CodeNotText, inputError("it is %s, not text", kind))
	}
	text := string(raw)
	if at := strings.IndexByte(text, 0); at >= 0 {
		if halfEmpty(raw) {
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

// wide decodes UTF-16 or UTF-32.
func wide(raw []byte, size int, order binary.ByteOrder) (string, error) {
	name := map[int]string{2: "UTF-16", 4: "UTF-32"}[size]
	if len(raw)%size != 0 {
		return "", inputError("it is %s and ends in the middle of a character: it is corrupt; save it "+
			"again", name)
	}
	text := make([]byte, 0, len(raw))
	var high rune
	for i := 0; i < len(raw); i += size {
		var r rune
		if size == 4 {
			u := order.Uint32(raw[i:])
			r = rune(min(u, utf8.MaxRune+1))
		} else {
			r = rune(order.Uint16(raw[i:]))
		}
		switch {
		case size == 2 && high != 0:
			r, high = utf16.DecodeRune(high, r), 0
			if r == utf8.RuneError {
				r = -1
			}
		case size == 2 && utf16.IsSurrogate(r) && i+size < len(raw):
			high = r
			continue
		}
		if r == 0 || !utf8.ValidRune(r) {
			return "", At(string(text), int64(len(text)), "invalid %s character: the file is corrupt; "+
				"save it again as UTF-8", name)
		}
		text = utf8.AppendRune(text, r)
	}
	return string(text), nil
}

// halfEmpty reports whether most of the characters at the beginning have a zero byte, as Latin
// letters have in UTF-16.
func halfEmpty(raw []byte) bool {
	head := raw[:min(len(raw), 256)&^1]
	even, odd := 0, 0
	for i, b := range head {
		if b == 0 {
			even += 1 - i%2
			odd += i % 2
		}
	}
	return len(head) > 0 && (even == 0 || odd == 0) && 4*max(even, odd) >= len(head)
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
