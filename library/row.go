package library

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// TextBytesMax bounds the text of a passage.
	TextBytesMax = 4096
	// LabelBytesMax bounds each of title, source and place.
	LabelBytesMax = 1024
	// fieldsOfPassage are the texts of a passage: title, source, place, text.
	fieldsOfPassage = 4
)

// Passage is a search result: a piece of a document and its location.
type Passage struct {
	// Title is that of the document.
	Title string `json:"title"`
	// Source is the document's file, as a path with slashes inside the folder.
	Source string `json:"source"`
	// Place is where in the document the passage stands: its headings, or a page.
	Place string `json:"place,omitempty"`
	// Text is the body of the passage.
	Text string `json:"text"`
}

// Whole returns title, place and text as one string.
func (p Passage) Whole() string {
	if p.Place == "" {
		return p.Title + "\n" + p.Text
	}
	return p.Title + "\n" + p.Place + "\n" + p.Text
}

// Check tells whether a passage can be in a collection: UTF-8 without control characters, and not
// too long. Only its text has several lines.
func (p Passage) Check() error {
	for _, f := range []struct {
		name, text string
		max        int
	}{
		{"title", p.Title, LabelBytesMax},
		{"source", p.Source, LabelBytesMax},
		{"place", p.Place, LabelBytesMax},
		{"text", p.Text, TextBytesMax},
	} {
		if len(f.text) > f.max {
			return fmt.Errorf("%w: a passage's %s has %d bytes, more than %d", ErrFormat, f.name,
				len(f.text), f.max)
		}
		control := strings.IndexFunc(f.text, func(r rune) bool {
			return unicode.IsControl(r) && (f.name != "text" || r != '\n')
		})
		if control >= 0 || !utf8.ValidString(f.text) {
			return fmt.Errorf("%w: a passage's %s contains control characters or invalid UTF-8",
				ErrFormat, f.name)
		}
	}
	if p.Text == "" {
		return fmt.Errorf("%w: a passage without text", ErrFormat)
	}
	return nil
}

// appendPassage writes a passage as it is in a row: each of its texts with a zero byte behind it.
func appendPassage(b []byte, p Passage) []byte {
	for _, text := range []string{p.Title, p.Source, p.Place, p.Text} {
		b = append(append(b, text...), 0)
	}
	return b
}

// OpenRow returns the passages of a row.
func OpenRow(row []byte) ([]Passage, error) {
	if len(row) > RowBytesMax {
		return nil, fmt.Errorf("%w: a row of %d bytes, more than %d", ErrFormat, len(row), RowBytesMax)
	}
	packed := bytes.NewReader(row) // a io.ByteReader, so that nothing behind the texts is read
	text, err := io.ReadAll(io.LimitReader(flate.NewReader(packed), RowTextBytesMax+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: inflate a row: %w", ErrFormat, err)
	case len(text) > RowTextBytesMax:
		return nil, fmt.Errorf("%w: a row has more than %d bytes of text", ErrFormat, RowTextBytesMax)
	case len(bytes.Trim(row[len(row)-packed.Len():], "\x00")) > 0:
		return nil, fmt.Errorf("%w: trailing data after the texts of a row", ErrFormat)
	}
	fields := strings.Split(string(text), "\x00")
	if fields[len(fields)-1] != "" || len(fields)%fieldsOfPassage != 1 {
		return nil, fmt.Errorf("%w: a row ends in the middle of a passage", ErrFormat)
	}
	passages := make([]Passage, len(fields)/fieldsOfPassage)
	for i := range passages {
		f := fields[i*fieldsOfPassage:]
		passages[i] = Passage{Title: f[0], Source: f[1], Place: f[2], Text: f[3]}
		if err := passages[i].Check(); err != nil {
			return nil, err
		}
	}
	return passages, nil
}
