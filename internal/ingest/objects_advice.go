package ingest

import (
	"encoding/json"
	"errors"
	"strings"
)

// SyntaxAdvice returns the end of a message about JSON that is invalid from an offset on: a
// semicolon and the fix for a common mistake, or "".
func SyntaxAdvice(text string, offset int64) string {
	at := max(0, min(offset, int64(len(text))))
	rest := strings.TrimLeft(text[at:], " \t\r\n:,-")

	switch {
	case strings.HasPrefix(rest, "NaN"), strings.HasPrefix(rest, "Infinity"):
		return "; JSON has no NaN or Infinity: write null for a missing value, as pandas' to_json does"
	case strings.HasPrefix(rest, "[") && strings.HasSuffix(strings.TrimSpace(text[:at]), "]"):
		return "; a second array begins: put all rows into one array, or one row on each line"
	}
	return ""
}

// DocumentAdvice is [SyntaxAdvice] for the first error of a text that must be one value.
func DocumentAdvice(text string) string {
	e, ok := errors.AsType[*json.SyntaxError](json.Unmarshal([]byte(text), new(struct{})))
	if !ok {
		return ""
	}
	return SyntaxAdvice(text, e.Offset-1)
}
