package ingest

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// InputError says what is wrong with an input, and what to do about it.
type InputError struct {
	// Line and Column count from 1; 0 means that the input as a whole is meant.
	Line, Column int
	// Text names the cause and the way out.
	Text string
}

// Error implements error.
func (p *InputError) Error() string {
	switch {
	case p.Line == 0:
		return p.Text
	case p.Column == 0:
		return fmt.Sprintf("line %d: %s", p.Line, p.Text)
	}
	return fmt.Sprintf("line %d, column %d: %s", p.Line, p.Column, p.Text)
}

func inputError(format string, args ...any) *InputError {
	return &InputError{Text: fmt.Sprintf(format, args...)}
}

// At returns a problem at an offset of a text, in bytes.
func At(text string, offset int64, format string, args ...any) error {
	before := text[:max(0, min(offset, int64(len(text))))]
	return &InputError{
		Line:   1 + strings.Count(before, "\n"),
		Column: 1 + utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:]),
		Text:   fmt.Sprintf(format, args...),
	}
}
