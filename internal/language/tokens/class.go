package tokens

import (
	"encoding/binary"
	"unicode/utf8"
)

// rangeBytes is the size of an entry of [SectionClasses]: a first code point and a Class.
const rangeBytes = 7

// class returns the properties of r.
func (t *Tokenizer) class(r rune) Class {
	ranges := t.sections[SectionClasses]
	low, high := 0, len(ranges)/rangeBytes
	if r < utf8.RuneSelf && int(r) < high {
		low, high = int(r)+1, 0 // Each ASCII character has a range of its own.
	}
	for low < high {
		if middle := (low + high) / 2; uint24(ranges, middle*rangeBytes) <= int(r) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	if low == 0 {
		return 0
	}
	return Class(binary.LittleEndian.Uint32(ranges[low*rangeBytes-4:]))
}

// first returns the class and the size of the first character of s. Both are 0 if s is empty.
func (t *Tokenizer) first(s string) (Class, int) {
	if s == "" {
		return 0, 0
	}
	r, size := utf8.DecodeRuneInString(s)
	return t.class(r), size
}

// last is like first for the last character.
func (t *Tokenizer) last(s string) (Class, int) {
	if s == "" {
		return 0, 0
	}
	r, size := utf8.DecodeLastRuneInString(s)
	return t.class(r), size
}

// span returns the length of the longest prefix of s whose characters have, of the properties in
// mask, exactly those in want.
func (t *Tokenizer) span(s string, mask, want Class) int {
	for i, r := range s {
		if t.class(r)&mask != want {
			return i
		}
	}
	return len(s)
}

// trimRight returns s without its trailing white space.
func (t *Tokenizer) trimRight(s string) string {
	for {
		class, size := t.last(s)
		if class&Space == 0 {
			return s
		}
		s = s[:len(s)-size]
	}
}

// hasPrefix is [strings.HasPrefix]. That package would link the Unicode tables into the guest.
func hasPrefix(s, prefix string) bool { return len(s) >= len(prefix) && s[:len(prefix)] == prefix }
