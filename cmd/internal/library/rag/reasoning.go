package rag

import (
	"regexp"
	"strings"
	"unicode"
)

// thinkEnd ends the reasoning of most models. Some chat templates put the opening tag into the
// prompt, so that the output has only this one.
const thinkEnd = "</think>"

// dropReasoning removes the reasoning that precedes the answer in w.Text. Reasoning that never ends
// leaves an answer that is empty and cut.
func (w *Written) dropReasoning() {
	start := strings.TrimSpace(w.Text)
	for _, tags := range [][2]string{
		{"<think>", thinkEnd}, {"<thinking>", "</thinking>"}, {"[THINK]", "[/THINK]"},
	} {
		if strings.HasPrefix(start, tags[0]) {
			_, answer, ended := strings.Cut(start, tags[1])
			w.Text, w.Cut = trim(answer), w.Cut || !ended
			return
		}
	}
	// A tag in code is part of the answer, unless the code never ends: reasoning can be untidy.
	if i := strings.Index(blankCode(w.Text, false), thinkEnd); i >= 0 {
		w.Text = w.Text[i+len(thinkEnd):]
	}
	w.Text = trim(w.Text)
}

// leadingSpace matches blank lines, and spaces that are too few to indent code.
var leadingSpace = regexp.MustCompile(`^(?:[ \t\r]*\n)*(?: {1,3}(\S))?`)

// trim removes the space around an answer, except for the indentation of code.
func trim(s string) string {
	return leadingSpace.ReplaceAllString(strings.TrimRightFunc(s, unicode.IsSpace), "$1")
}
