package abi

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// LabelBytesMax bounds what [ValidLabel] accepts.
const LabelBytesMax = 256

// ValidLabel reports whether s can be the name of something that only the client's machine sees: a
// private field of a request, a value or a key of one, a label or a number of an answer. It is text
// as people have it, such as "pressure (mmHg)", ">50K" or "größe": 1 to [LabelBytesMax] bytes of
// letters, digits, marks, symbols and inner spaces, which a terminal can show as they are. Every
// [ValidName] is one.
func ValidLabel(s string) bool {
	return s != "" && len(s) <= LabelBytesMax && utf8.ValidString(s) && strings.Trim(s, " ") == s &&
		!strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// What a refusal says about names.
const (
	nameRule = "is not a valid name: use 1 to 64 letters from a to z, digits, spaces, _, - and ."
	// labelRule is about texts as people have them.
	labelRule = "is not printable: use 1 to 256 bytes of text without line breaks, hidden " +
		"characters, or leading or trailing spaces"
)
