package ingest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// pieceBytes is how much of a large file is decoded at once. It bounds a row.
const pieceBytes = 1 << 20

// linesMax bounds the lines of a file, whose numbers have 32 bits.
const linesMax = 1 << 30

// trimEndOfFile removes the character that ends text files from DOS.
func trimEndOfFile(text string) string {
	if body, ok := strings.CutSuffix(strings.TrimRight(text, "\n"), "\x1a"); ok {
		return body + "\n"
	}
	return text
}

// pieces decodes a file in pieces of whole lines. Each piece but the first begins with the line
// break before it, so that its first bytes are never taken for the signature of a file format.
type pieces struct {
	from io.Reader
	size int
	// name is the encoding that the user named or that was detected, and legacy the one to report.
	name   string
	legacy *string
	// utf16 reports that from decodes UTF-16.
	utf16, verbatim bool

	pending []byte
	// lines counts the line breaks that were returned.
	lines int
	ended bool
}

func newPieces(from *bufio.Reader, size int, name string, legacy *string) (*pieces, error) {
	if err := CheckEncoding(name); err != nil {
		return nil, err
	}
	p := &pieces{from: from, size: size, name: name, legacy: legacy}
	head, _ := from.Peek(sampleBytes) // an error recurs when the bytes are read
	if bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")) || bytes.HasPrefix(head, []byte("\x00\x00")) {
		p.size = max(size, TableBytesMax) // UTF-32 is decoded as a whole
		return p, nil
	}
	p.decodeWide(head)
	return p, nil
}

// decodeWide makes p.from yield UTF-8 if the file that begins with head is in UTF-16.
func (p *pieces) decodeWide(head []byte) {
	if e, legacy := wideOf(head, p.name); e != nil {
		p.from = e.NewDecoder().Reader(p.from)
		p.utf16, *p.legacy = true, legacy
	}
}

// extend appends pieces to text until it has the length or the file ends.
func (p *pieces) extend(text string, length int) (string, error) {
	if len(text) >= length || p.ended {
		return text, nil
	}
	parts := []string{text}
	for have := len(text); have < length && !p.ended; {
		piece, err := p.next()
		if e, ok := errors.AsType[*InputError](err); ok && e.Line > 0 {
			e.Line += p.lines
		}
		if err != nil {
			return "", err
		}
		if p.lines += strings.Count(piece, "\n"); p.lines > linesMax {
			return "", Coded(CodeTooLarge, inputError("the file has more than %d lines: split it", linesMax))
		}
		parts, have = append(parts, piece), have+len(piece)
	}
	return strings.Join(parts, ""), nil
}

func (p *pieces) next() (string, error) {
	more, err := io.ReadAll(io.LimitReader(p.from, int64(p.size)))
	raw := slices.Concat(p.pending, more)
	if end := bytes.LastIndexByte(raw, '\n'); err != nil && end > 0 {
		// The complete lines come first, and the next call returns the error.
		p.from, p.pending = failingReader{err}, nil
		return p.decode(raw[:end+1])
	}
	if err != nil {
		return "", err
	}
	if p.ended = len(more) < p.size; p.ended {
		return p.decode(raw)
	}
	end := bytes.LastIndexAny(raw, "\r\n")
	if end > 0 && raw[end-1] == '\r' {
		end--
	}
	if end <= 0 {
		if kindOf(raw) != "" {
			return Text(raw)
		}
		return "", Coded(CodeTooLarge, &InputError{
			Line: 1 + min(len(p.pending), 1), Text: "the line is too long: check that the file is text",
		})
	}
	p.pending = raw[end:]
	return p.decode(raw[:end])
}

type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

func (p *pieces) decode(raw []byte) (string, error) {
	if at := bytes.Index(raw, []byte("\ufffd")); p.utf16 && at >= 0 {
		return "", At(string(raw), int64(at), "invalid UTF-16 character: the file is corrupt; save it "+
			"again as UTF-8")
	}
	named := p.name != "" && !utf8.Valid(raw)
	if p.verbatim && !named && kindOf(raw) == "" && bytes.IndexByte(raw, 0) < 0 {
		return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(
			strings.TrimPrefix(string(raw), mark)), nil
	}
	text, legacy, err := toUTF8(raw, p.name)
	if legacy != "" {
		p.name, *p.legacy = legacy, legacy
	}
	if text = unixLines(text); p.ended && !p.verbatim {
		text = trimEndOfFile(text)
	}
	return text, err
}

// row returns the next row of a table, or nil at its end. It keeps a piece of text ahead of the
// cutter, in which a quoted cell can end.
func (p *pieces) row(c *cutter, w *rowWatcher) ([]Cell, error) {
	for {
		c.at = min(c.at, len(c.text))
		c.at = len(c.text) - len(strings.TrimLeft(c.text[c.at:], "\n"))
		if !p.ended && len(c.text)-c.at < p.size {
			c.place(c.at)
			text, err := p.extend(c.text[c.at:], 2*p.size)
			if err != nil {
				return nil, err
			}
			c.text, c.at, c.counted = text, 0, 0
			continue
		}
		if c.at == len(c.text) {
			return nil, nil
		}
		c.cells = 0
		row, err := c.row()
		if err != nil {
			return nil, err
		}
		if row, err = w.take(row, c.lastLine()); row != nil || err != nil {
			return row, err
		}
	}
}
