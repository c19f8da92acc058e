package ingest

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"golang.org/x/text/unicode/norm"
)

// pieceBytes is how much of a large file is decoded at once. It bounds a row.
const pieceBytes = 1 << 20

// endOfFile is the last character of text files from DOS.
const endOfFile = "\x1a"

// Rows reads a table or a file of lines row by row. Delimited text and lines can have any length,
// and take constant memory.
type Rows struct {
	// Columns, Separator, Sheet and Hidden are those of a [Table]. A file of lines has no Columns.
	Columns   []Cell
	Separator byte
	Sheet     string
	Hidden    []int
	// Encoding is the legacy encoding of the rows read so far, as [Decode] returns it.
	Encoding string

	// next returns nil at the end.
	next func() ([]Cell, error)
	// composed reports that the text read so far was not in NFC.
	composed bool
}

// All yields the remaining rows, and stops after an error.
func (r *Rows) All() iter.Seq2[[]Cell, error] {
	return func(yield func([]Cell, error) bool) {
		for {
			row, err := r.next()
			for i := 0; r.composed && i < len(row); i++ {
				row[i].Changed = row[i].Changed || utf8.RuneCountInString(row[i].Text) < len(row[i].Text)
			}
			if row == nil && err == nil || !yield(row, err) || err != nil {
				return
			}
		}
	}
}

// OpenRows reads a table like [Open] and [File.Table], with one difference: in a table of a single
// column, a row that equals the header is data. A list of passwords contains "password".
func OpenRows(from io.Reader, encoding, sheet, example string, known func(name string) bool,
) (*Rows, error) {
	return openRows(from, pieceBytes, encoding, sheet, example, known)
}

// OpenNumbered is like [OpenRows] for a table without a header. Its columns are named "1", "2" and
// so on.
func OpenNumbered(from io.Reader, encoding, sheet string) (*Rows, error) {
	return openRows(from, pieceBytes, encoding, sheet, "", nil)
}

func openRows(from io.Reader, size int, encoding, sheet, example string, known func(string) bool,
) (*Rows, error) {
	r, in := new(Rows), bufio.NewReaderSize(from, max(size, sampleBytes))
	if head, _ := in.Peek(size); IsWorkbook(head) || sheet != "" {
		raw, err := io.ReadAll(io.LimitReader(in, WorkbookBytesMax+1))
		if err != nil {
			return nil, err
		}
		if len(raw) > WorkbookBytesMax {
			return nil, Coded(CodeTooLarge, inputError("the workbook is larger than %d MiB: save it as CSV",
				WorkbookBytesMax>>20))
		}
		f, err := Open(raw, encoding, sheet)
		if err != nil {
			return nil, err
		}
		f.keepsLoneName = true
		return r.fromTable(f.Table(example, known))
	}
	p, err := newPieces(in, size, encoding, &r.Encoding)
	if err != nil {
		return nil, err
	}
	p.composed = &r.composed
	text, err := p.extend("", size)
	if err == nil && p.ended {
		text = unfenced(text)
	}
	if err == nil && IsJSON(text) {
		if text, err = p.extend(text, TableBytesMax+1); err == nil {
			return r.fromTable(ReadObjects(text))
		}
	}
	if err != nil {
		return nil, err
	}
	c, header, names := newCutter(text, known)
	rows, err := c.rows(header + 1)
	t := &Table{keepsLoneName: true}
	if err == nil {
		err = t.fill(rows, header, names, example)
	}
	if err != nil {
		return nil, err
	}
	r.Separator = c.separator
	r.Columns, r.next = t.Columns, func() ([]Cell, error) { return p.row(c, t) }
	return r, nil
}

func (r *Rows) fromTable(t *Table, err error) (*Rows, error) {
	if err != nil {
		return nil, err
	}
	r.Columns, r.Sheet, r.Hidden = t.Columns, t.Sheet, t.Hidden
	r.next = func() (row []Cell, _ error) {
		if len(t.Rows) > 0 {
			row, t.Rows = t.Rows[0], t.Rows[1:]
		}
		return row, nil
	}
	return r, nil
}

// OpenLines reads a file with one cell in each line that is not blank. If verbatim is set, a cell
// has the bytes of its line even if they are not UTF-8 or only spaces, and is not normalised; only
// UTF-16 and a named encoding are decoded.
func OpenLines(from io.Reader, encoding string, verbatim bool) (*Rows, error) {
	return openLines(from, pieceBytes, encoding, verbatim)
}

func openLines(from io.Reader, size int, encoding string, verbatim bool) (*Rows, error) {
	r := new(Rows)
	p, err := newPieces(bufio.NewReaderSize(from, max(size, sampleBytes)), size, encoding, &r.Encoding)
	if err != nil {
		return nil, err
	}
	p.verbatim = verbatim
	var text, line string
	var number int32
	r.next = func() ([]Cell, error) {
		for {
			if text, err = p.extend(text, size); err != nil || text == "" {
				return nil, err
			}
			line, text, _ = strings.Cut(text, "\n")
			if number++; verbatim && line != "" || strings.TrimSpace(line) != "" {
				return []Cell{{Text: line, Line: number}}, nil
			}
		}
	}
	return r, nil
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
	// composed, if not nil, is set when a piece is not in NFC.
	composed *bool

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
	order, wide := unicode.LittleEndian, ""
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe\x00\x00")), bytes.HasPrefix(head, []byte("\x00\x00")):
		p.size = max(size, TableBytesMax) // UTF-32 is decoded as a whole
		return p, nil
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xfe\xff")):
	case bytes.IndexByte(head, 0) >= 0 && kindOf(head) == "":
		wide = cmp.Or(name, detectUTF16(head[:len(head)&^1]))
		switch encodingOf(wide) {
		case encodingOf("utf-16be"):
			order = unicode.BigEndian
		case encodingOf("utf-16le"):
		default:
			return p, nil
		}
	default:
		return p, nil
	}
	p.from = transform.NewReader(from, unicode.UTF16(order, unicode.UseBOM).NewDecoder())
	p.utf16, *legacy = true, wide
	return p, nil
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
		p.lines += strings.Count(piece, "\n")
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
		text, ok := bytes.CutSuffix(bytes.TrimRight(raw, "\r\n"), []byte(endOfFile))
		if ok && !p.verbatim {
			raw = text
		}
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
	if p.composed != nil && utf8.Valid(raw) && !norm.NFC.IsNormal(raw) {
		*p.composed = true
	}
	text, legacy, err := Decode(raw, p.name)
	if legacy != "" {
		p.name, *p.legacy = legacy, legacy
	}
	return text, err
}

// row returns the next row of a table, or nil at its end. It keeps a piece of text ahead of the
// cutter, in which a quoted cell can end.
func (p *pieces) row(c *cutter, t *Table) ([]Cell, error) {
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
		if row = t.complete(row); row != nil {
			return row, nil
		}
	}
}
