package rag

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/abi"
)

// sourceNumbers finds what an answer names its sources by: [2], [1, 3], [2-4].
var sourceNumbers = regexp.MustCompile(`\[\s*\d+(?:\s*[,;–-]\s*\d+)*\s*\]`)

var number = regexp.MustCompile(`\d+`)

// beforeIndex matches the text before an index or a list in code that is not marked as code.
var beforeIndex = regexp.MustCompile(`(?:[\w\[]|= ?|\w\()$`)

// Piece is a part of an answer: a text, or a number by which it names a source.
type Piece struct {
	Text string
	// Source is the number of a passage; 0 for a text, and for a number that no passage has.
	Source int
	// Unknown tells that the text is such a number: a model can make up a source as it makes up a
	// statement.
	Unknown bool
}

// Pieces splits an answer from so many passages into text and citations. Code has no citations.
// Brackets that could be code, as in a[0], are a citation only if all their numbers are passages.
func Pieces(answer string, passages int) []Piece {
	var list []Piece
	at := 0
	text := func(end int) {
		if end > at {
			list = append(list, Piece{Text: answer[at:end]})
		}
		at = end
	}
	codeEnd := -1 // of the last brackets that could be code, for a[1][0]
	for _, found := range sourceNumbers.FindAllStringIndex(blankCode(answer, true), -1) {
		if found[0] == codeEnd || beforeIndex.MatchString(answer[max(0, found[0]-2):found[0]]) {
			codeEnd = found[1]
			if slices.ContainsFunc(number.FindAllString(answer[found[0]:found[1]], -1),
				func(digits string) bool { return source(digits, passages) == 0 }) {
				continue
			}
		}
		for _, digits := range number.FindAllStringIndex(answer[found[0]:found[1]], -1) {
			text(found[0] + digits[0])
			at = found[0] + digits[1]
			p := Piece{Text: answer[found[0]+digits[0] : at]}
			p.Source = source(p.Text, passages)
			p.Unknown = p.Source == 0
			list = append(list, p)
		}
	}
	text(len(answer))
	return list
}

// source returns the passage that digits name, or 0 if there is none.
func source(digits string, passages int) int {
	if n, err := strconv.Atoi(digits); err == nil && n <= passages {
		return n
	}
	return 0
}

// Mark marks the numbers in an answer that no passage has, and returns them.
func Mark(answer string, passages int) (marked string, unknown []string) {
	var b strings.Builder
	for _, p := range Pieces(answer, passages) {
		b.WriteString(p.Text)
		if !p.Unknown {
			continue
		}
		b.WriteString(": no such passage")
		if !slices.Contains(unknown, p.Text) {
			unknown = append(unknown, p.Text)
		}
	}
	return b.String(), unknown
}

// Lines makes a text of several lines safe for a terminal. It keeps tabs and all kinds of spaces,
// which code may need.
func Lines(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || unicode.IsGraphic(r) {
			return r
		}
		return unicode.ReplacementChar
	}, strings.ReplaceAll(text, "\r\n", "\n"))
}

// plain takes out of a text of others what could move the cursor.
func plain(s string) string { return abi.Printable(s, math.MaxInt) }
