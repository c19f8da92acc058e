package rag

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// sourceNumbers finds what an answer names its sources by: [2], [1, 3], [2-4].
var sourceNumbers = regexp.MustCompile(`\[\s*\d+(?:\s*[,;–-]\s*\d+)*\s*\]`)

var number = regexp.MustCompile(`\d+`)

// Piece is a part of an answer: a text, or a number by which it names a source.
type Piece struct {
	Text string
	// Source is the number of a passage; 0 for a text, and for a number that no passage has.
	Source int
	// Unknown tells that the text is such a number: a model can make up a source as it makes up a
	// statement.
	Unknown bool
}

// Pieces takes an answer from so many passages apart.
func Pieces(answer string, passages int) []Piece {
	var list []Piece
	at := 0
	text := func(end int) {
		if end > at {
			list = append(list, Piece{Text: answer[at:end]})
		}
		at = end
	}
	for _, found := range sourceNumbers.FindAllStringIndex(answer, -1) {
		for _, digits := range number.FindAllStringIndex(answer[found[0]:found[1]], -1) {
			text(found[0] + digits[0])
			at = found[0] + digits[1]
			p := Piece{Text: answer[found[0]+digits[0] : at]}
			n, err := strconv.Atoi(p.Text)
			if p.Unknown = err != nil || n < 1 || n > passages; !p.Unknown {
				p.Source = n
			}
			list = append(list, p)
		}
	}
	text(len(answer))
	return list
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

// Lines makes a text of several lines fit for a terminal.
func Lines(text string) string {
	lines := strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = plain(strings.ReplaceAll(lines[i], "\t", "    "))
	}
	return strings.Join(lines, "\n")
}

// plain takes out of a text of others what could move the cursor.
func plain(s string) string { return abi.Printable(s, math.MaxInt) }
