package abi

import (
	"strings"
	"unicode"
)

// Printable sanitises untrusted text for display: control characters and bidirectional overrides
// become U+FFFD, and the text is truncated to bytesMax.
func Printable(s string, bytesMax int) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return unicode.ReplacementChar
	}, s)
	if len(s) > bytesMax {
		s = strings.ToValidUTF8(s[:bytesMax], "") + "…"
	}
	return s
}
