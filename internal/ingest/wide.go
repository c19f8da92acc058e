package ingest

import (
	"bytes"
	"cmp"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// wide is UTF-16 or UTF-32 in one byte order. Its decoder passes the byte order mark on.
type wide struct {
	encoding.Encoding
	name string
	// mark has the length of one code unit.
	mark string
}

// markedWide returns the encoding that the byte order mark at the start of raw announces, or nil if
// raw has none, or that of UTF-8.
func markedWide(raw []byte) *wide {
	for _, w := range []wide{
		// The mark of UTF-32 begins as that of UTF-16 does.
		{utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), "UTF-32", "\xff\xfe\x00\x00"},
		{utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM), "UTF-32", "\x00\x00\xfe\xff"},
		{unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "UTF-16", "\xff\xfe"},
		{unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "UTF-16", "\xfe\xff"},
	} {
		if bytes.HasPrefix(raw, []byte(w.mark)) {
			return &w
		}
	}
	return nil
}

// decode converts a whole file to UTF-8, without its byte order mark.
func (w *wide) decode(raw []byte) (string, error) {
	if len(raw)%len(w.mark) != 0 {
		return "", inputError("it is %s and ends in the middle of a character: it is corrupt; save it "+
			"again", w.name)
	}

	raw = raw[len(w.mark):]
	text, _ := w.NewDecoder().Bytes(raw) // Decoders replace invalid bytes.

	// A valid file may contain the replacement character too, so only a round trip tells.
	invalid := "\x00"
	if again, _ := w.NewEncoder().Bytes(text); !bytes.Equal(again, raw) {
		invalid += "\ufffd"
	}
	if at := bytes.IndexAny(text, invalid); at >= 0 {
		return "", At(string(text), int64(at), "invalid %s character: the file is corrupt; save it "+
			"again as UTF-8", w.name)
	}

	return string(text), nil
}

// wideOf returns the UTF-16 or UTF-32 of a stream that begins with head, or nil if it is in
// neither. Such a stream must be decoded before it is split into lines. name and legacy are those
// of [Decode].
func wideOf(head []byte, name string) (_ encoding.Encoding, legacy string) {
	if w := markedWide(head); w != nil {
		return w, ""
	}
	if bytes.IndexByte(head, 0) < 0 || kindOf(head) != "" {
		return nil, ""
	}

	legacy = cmp.Or(name, detectUTF16(head[:len(head)&^1]))
	if !isUTF16(legacy) {
		return nil, ""
	}

	return encodingOf(legacy), legacy
}

func isUTF16(name string) bool {
	e := encodingOf(name)
	return e == encodingOf("utf-16le") || e == encodingOf("utf-16be")
}
