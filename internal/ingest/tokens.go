package ingest

import (
	"encoding/json"
	"io"
	"strings"
)

// A Tokenizer returns the tokens of JSON text as a [json.Decoder] with UseNumber does.
type Tokenizer interface {
	Token() (json.Token, error)
	More() bool
	InputOffset() int64
}

// NewTokenizer returns a tokenizer for UTF-8 text, and reports whether the text is one valid value.
//
// [json.Decoder.Token] starts a new decoder for each token, which takes most of the time of a
// table's row. Text that is known to be valid, as one value or as one on each line, needs none.
func NewTokenizer(text string) (t Tokenizer, valid bool) {
	valid = json.Valid([]byte(text))
	if valid || validLines(text) {
		return &validTokens{text: text}, valid
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	return decoder, false
}

func validLines(text string) bool {
	for line := range strings.Lines(text) {
		if line != "\n" && !json.Valid([]byte(line)) {
			return false
		}
	}
	return true
}

// validTokens splits valid JSON. at is the end of the last token.
type validTokens struct {
	text string
	at   int
}

// start returns the offset of the next token.
func (t *validTokens) start() int {
	i := t.at
	for ; i < len(t.text); i++ {
		if c := t.text[i]; c > ' ' && c != ',' && c != ':' {
			break
		}
	}
	return i
}

// More implements [Tokenizer].
func (t *validTokens) More() bool {
	i := t.start()
	return i < len(t.text) && t.text[i] != ']' && t.text[i] != '}'
}

// InputOffset implements [Tokenizer].
func (t *validTokens) InputOffset() int64 { return int64(t.at) }

// Token implements [Tokenizer].
func (t *validTokens) Token() (json.Token, error) {
	from := t.start()
	if from == len(t.text) {
		return nil, io.EOF
	}
	t.at = from + 1
	switch c := t.text[from]; c {
	case '{', '}', '[', ']':
		return json.Delim(c), nil
	case '"':
		return t.quoted(from)
	}
	for t.at < len(t.text) && t.text[t.at] > ' ' && strings.IndexByte(",]}", t.text[t.at]) < 0 {
		t.at++
	}
	switch word := t.text[from:t.at]; word {
	case "null":
		return nil, nil //nolint:nilnil // It is the token for null.
	case "true", "false":
		return word == "true", nil
	default:
		return json.Number(word), nil
	}
}

// quoted reads the string that begins at an offset.
func (t *validTokens) quoted(from int) (json.Token, error) {
	escaped := false
	for ; t.text[t.at] != '"'; t.at++ {
		if t.text[t.at] == '\\' {
			escaped = true
			t.at++
		}
	}
	t.at++
	s := t.text[from+1 : t.at-1]
	if !escaped {
		return s, nil
	}
	var unquoted string
	err := json.Unmarshal([]byte(t.text[from:t.at]), &unquoted)
	return unquoted, err
}
