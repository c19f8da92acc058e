package search

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/library/embed"
)

// wordBytesMax bounds the prefix by which a long word is compared.
const wordBytesMax = 64

// term is a word, or a pair of characters in a script that has no spaces.
type term struct {
	// key is the hash of the stem.
	key uint32
	// start and end are byte offsets in the text.
	start, end int
}

// terms returns the terms of a text in order.
func terms(text string) iter.Seq[term] {
	return func(yield func(term) bool) {
		var buffer [wordBytesMax + utf8.UTFMax]byte
		for at := 0; at < len(text); {
			letter, next := letterAt(text, at)
			switch {
			case letter == 0:
				at = next
			case unspaced(letter):
				var more bool
				if at, more = bigrams(text, at, yield); !more {
					return
				}
			default:
				word, start := buffer[:0], at
				for letter != 0 && !unspaced(letter) {
					if len(word) < wordBytesMax {
						word = utf8.AppendRune(word, letter)
					}
					at = next
					letter, next = letterAt(text, at)
				}
				if !yield(term{hash(stem(word)), start, at}) {
					return
				}
			}
		}
	}
}

// bigrams yields the overlapping pairs of the run of unspaced characters that begins at start, or
// its only character. It returns the end of the run.
func bigrams(text string, start int, yield func(term) bool) (end int, more bool) {
	var buffer [2 * utf8.UTFMax]byte
	first, end := letterAt(text, start)
	second, next := letterAt(text, end)
	if !unspaced(second) {
		return end, yield(term{hash(utf8.AppendRune(buffer[:0], first)), start, end})
	}
	for unspaced(second) {
		pair := utf8.AppendRune(utf8.AppendRune(buffer[:0], first), second)
		if !yield(term{hash(pair), start, next}) {
			return next, false
		}
		first, start, end = second, end, next
		second, next = letterAt(text, end)
	}
	return end, true
}

// letterAt returns the letter at an offset, or 0 for a separator or the end of the text. next is
// the offset after the letter and its combining marks.
func letterAt(text string, at int) (letter rune, next int) {
	if at == len(text) {
		return 0, at
	}
	r, size := utf8.DecodeRuneInString(text[at:])
	if letter, next = embed.Letter(r), at+size; letter <= 0 {
		return 0, next
	}
	for next < len(text) && text[next] >= utf8.RuneSelf {
		if r, size = utf8.DecodeRuneInString(text[next:]); embed.Letter(r) >= 0 {
			break
		}
		next += size
	}
	return letter, next
}

// unspaced reports whether a letter is Thai, Lao, Chinese, Japanese or Korean. Korean has spaces,
// but joins particles to its words.
func unspaced(r rune) bool {
	return r >= 0x0E00 && (r < 0x0F00 || 0x3040 <= r && r < 0x3100 || 0x3400 <= r && r < 0xA000 ||
		0xAC00 <= r && r < 0xD7B0 || 0xF900 <= r && r < 0xFB00 || 0x20000 <= r && r < 0x40000)
}

// stem removes English inflections in place, so that "copy", "copies" and "copied" are equal.
func stem(word []byte) []byte {
	const shortest = 3
	cut := func(ending string) bool {
		found := len(word) >= shortest+len(ending) && bytes.HasSuffix(word, []byte(ending))
		if found {
			word = word[:len(word)-len(ending)]
		}
		return found
	}
	if !bytes.HasSuffix(word, []byte("ss")) && !bytes.HasSuffix(word, []byte("us")) {
		cut("s")
	}
	_ = cut("ing") || cut("ed") || cut("e")
	n := len(word)
	switch {
	case n <= shortest:
	case word[n-1] == 'y':
		word[n-1] = 'i'
	case word[n-1] == word[n-2] && 'a' <= word[n-1] && word[n-1] <= 'z':
		word = word[:n-1]
	}
	return word
}

// hash is 32-bit FNV-1a.
func hash(word []byte) uint32 {
	h := uint32(2166136261)
	for _, b := range word {
		h = (h ^ uint32(b)) * 16777619
	}
	return h
}

// functionWords say little about a subject. Some of them are common in questions and rare in
// manuals, so their frequency in a library does not show that.
const functionWords = " a about after all also am an and any are as at be been before but by can " +
	"could did do does for from get had has have how i if in into is it its just may me might must " +
	"my of on or our s should so some t than that the their them then there these they this to us " +
	"want was way we were what when where which who why will with would you your "

// isFunctionWord reports whether a term is an English function word or consists of hiragana, in
// which Japanese writes its particles and endings.
func isFunctionWord(word string) bool {
	hiragana := !strings.ContainsFunc(word, func(r rune) bool { return r < 0x3040 || r >= 0x30A0 })
	return hiragana || strings.Contains(functionWords, " "+strings.ToLower(word)+" ")
}

// Marks returns the sorted, disjoint byte ranges of text that have a term of words.
func Marks(words, text string) [][2]int {
	var keys []uint32
	for t := range terms(words) {
		keys = append(keys, t.key)
	}
	var marks [][2]int
	for t := range terms(text) {
		switch last := len(marks) - 1; {
		case !slices.Contains(keys, t.key):
		case last >= 0 && marks[last][1] >= t.start:
			marks[last][1] = t.end
		default:
			marks = append(marks, [2]int{t.start, t.end})
		}
	}
	return marks
}
