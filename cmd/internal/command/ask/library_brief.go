package ask

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
)

const (
	// sourcesShown is how many sources the brief form lists, and guessesShown how many if no passage
	// fits.
	sourcesShown, guessesShown = 5, 3
	// excerptRunes is the length of an excerpt, and excerptLead how much of it precedes a match.
	excerptRunes, excerptLead = 140, 30
	// matchedShown is how many of a passage's matched words are listed.
	matchedShown = 6

	noFitLine = "no passage fits this question; these are only the nearest"
	guessLine = "     a guess, which may not answer the question:\n"

	truncatedLine = "the question is long: only its beginning was searched by meaning; " +
		"put the main point first"
)

// briefFound returns a library's result for a person: the written answer with the sources that it
// cites, or else the best passage and excerpts of the next. If no passage fits, the best is
// shown as a guess, because that verdict can be wrong.
func briefFound(f *client.Found, answer *gateway.Written, bold bool) string {
	var b strings.Builder
	switch {
	case len(f.Passages) == 0:
		b.WriteString("nothing was found\n")
	case f.NoFit:
		b.WriteString(noFitLine + "\n\n")
	}

	var shown []int
	if answer != nil {
		b.WriteString(writtenText(answer))
		shown = cited(answer, len(f.Passages))
		if len(shown) == 0 {
			b.WriteString("  the answer cites no passage; these are the best:\n")
		}
	}

	if len(shown) == 0 {
		shown = bestSources(f)
	}

	for _, i := range shown {
		p := f.Passages[i]
		b.WriteString(sourceLine(i, p) + matchedLine(p))
		switch {
		case answer != nil || f.NoFit && i > 0:
		case f.NoFit:
			b.WriteString(guessLine + indent(emphasize(p, p.Text, bold)) + "\n")
		case i == 0:
			b.WriteString(indent(emphasize(p, p.Text, bold)) + "\n")
		default:
			b.WriteString(indent(emphasize(p, excerpt(p), bold)))
		}
	}

	b.WriteString("\n" + refusedLines(f))
	fmt.Fprintf(&b, "  %s\n  the nodes cannot read the question; --verbose shows all passages found\n",
		searched(f))
	return b.String()
}

// cited returns the sorted indexes of the passages that an answer cites.
func cited(answer *gateway.Written, passages int) (list []int) {
	for _, piece := range rag.Pieces(answer.Raw, passages-answer.LeftOut) {
		if piece.Source > 0 {
			list = append(list, piece.Source-1)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// bestSources returns the indexes of the passages that are worth listing.
func bestSources(f *client.Found) (list []int) {
	n := sourcesShown
	if f.NoFit {
		n = guessesShown
	}
	for i := range min(n, len(f.Passages)) {
		list = append(list, i)
	}
	return list
}

// matchedLine lists the words that a passage shares with the question, if there are any.
func matchedLine(p client.Passage) string {
	words := strings.Fields(p.Matched)
	if len(words) == 0 {
		return ""
	}

	words = words[:min(len(words), matchedShown)]
	return "     matched: " + display.Plain(strings.Join(words, ", ")) + "\n"
}

// excerpt returns a short part of a passage on one line, around its rarest matched word.
func excerpt(p client.Passage) string {
	text := strings.Join(strings.Fields(p.Text), " ")
	runes := []rune(text)
	start := 0
	p.Matched, _, _ = strings.Cut(p.Matched, " ")
	if marks := p.Marks(text); len(marks) > 0 {
		at := utf8.RuneCountInString(text[:marks[0][0]])
		start = max(0, min(at-excerptLead, len(runes)-excerptRunes))
		if i := slices.Index(runes[start:at], ' '); start > 0 && i >= 0 {
			start += i + 1
		}
	}

	text = string(runes[start:min(len(runes), start+excerptRunes)])
	if start+excerptRunes < len(runes) {
		if i := strings.LastIndexByte(text, ' '); i > len(text)-excerptLead {
			text = text[:max(i, 0)]
		}
		text += "…"
	}
	if start > 0 {
		text = "…" + text
	}

	return text
}

// emphasize returns a text of p, with the matched words in bold if bold is set.
func emphasize(p client.Passage, text string, bold bool) string {
	if !bold {
		return text
	}

	var b strings.Builder
	at := 0
	for _, m := range p.Marks(text) {
		b.WriteString(text[at:m[0]] + "\x1b[1m" + text[m[0]:m[1]] + "\x1b[22m")
		at = m[1]
	}

	return b.String() + text[at:]
}

// allowsBold reports whether the user's terminal should get bold text.
func allowsBold() bool { return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" }
