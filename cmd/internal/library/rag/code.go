package rag

import (
	"regexp"
	"strings"
)

var (
	// fence matches the line that opens a fenced code block, also in a list or a quotation.
	fence = regexp.MustCompile("^[ \t>]*(?:(?:[-*+]|\\d+[.)]) +)?(?:(`{3,})[^`]*$|(~{3,}))")
	// listItem matches the first line of an item of a list.
	listItem = regexp.MustCompile(`^\s*(?:[-*+]|\d+[.)]) `)
	ticks    = regexp.MustCompile("`+")
)

// blankCode returns a Markdown text with every byte of its code replaced by a space, so that
// offsets stay valid. Code is fenced, indented, or between backticks. If unclosed is set, a fence
// that is never closed extends to the end, as in an answer that was cut.
func blankCode(text string, unclosed bool) string {
	out := []byte(text)
	var (
		open      string // the fence of the current block
		start, at int
		mayIndent = true // an indented line here is code
		inList    bool
	)
	for line := range strings.Lines(text) {
		end, bare := at+len(line), strings.Trim(line, " \t>\r\n")
		indented := strings.HasPrefix(line, "    ") || line[0] == '\t'
		switch m := fence.FindStringSubmatch(line); {
		case open != "":
			if strings.HasPrefix(bare, open) && strings.Trim(bare, open[:1]) == "" {
				blank(out[start:end])
				open = ""
			}
		case m != nil:
			open, start = m[1]+m[2], at
		case bare == "":
			mayIndent = true
		case indented && mayIndent && !inList:
			blank(out[at:end])
		default:
			mayIndent, inList = false, listItem.MatchString(line) || inList && indented
			blankSpans(out[at:end])
		}
		at = end
	}
	if open != "" && unclosed {
		blank(out[start:])
	}
	return string(out)
}

// blankSpans blanks the code spans of a line: the text between two runs of equally many backticks.
func blankSpans(line []byte) {
	opened := make(map[int]int) // the offset of the first unmatched run of each length
	for _, run := range ticks.FindAllIndex(line, -1) {
		if start, ok := opened[run[1]-run[0]]; ok {
			blank(line[start:run[1]])
			opened = make(map[int]int)
		} else {
			opened[run[1]-run[0]] = run[0]
		}
	}
}

func blank(b []byte) {
	for i := range b {
		b[i] = ' '
	}
}
