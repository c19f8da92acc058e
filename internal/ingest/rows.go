package ingest

import (
	"bufio"
	"cmp"
	"io"
	"iter"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Rows reads a table or a file of lines row by row. Delimited text and lines can have any length,
// and take constant memory.
type Rows struct {
	// Table describes the columns. A file of lines has none, and each new key of JSON Lines adds one.
	Table
	// JSONLines reports that [OpenStream] has found that format.
	JSONLines bool
	// Nested and Null have the names of the last row's members that are objects, and that are null.
	Nested, Null []string
	// Arrays apply to JSON Lines.
	Arrays ArrayRules
	// Encoding is the legacy encoding of the rows read so far, as [Decode] returns it.
	Encoding string

	next func() ([]Cell, error)
}

// Next returns the next row, or nil at the end.
func (r *Rows) Next() ([]Cell, error) { return r.next() }

// All yields the remaining rows, and stops after an error.
func (r *Rows) All() iter.Seq2[[]Cell, error] {
	return func(yield func([]Cell, error) bool) {
		for {
			row, err := r.next()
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
			return nil, largeWorkbook()
		}
		f, err := Open(raw, encoding, sheet)
		if err != nil {
			return nil, err
		}
		f.keepsLoneName = true
		return r.fromTable(f.Table(example, known))
	}
	p, text, err := r.begin(in, size, encoding)
	if err == nil && IsJSON(text) {
		if text, err = p.extend(text, TableBytesMax+1); err == nil {
			return r.fromTable(ReadObjects(text))
		}
	}
	if err != nil {
		return nil, err
	}
	r.keepsLoneName = true
	return r, r.readDelimited(p, text, example, known)
}

func largeWorkbook() error {
	return Coded(CodeTooLarge, inputError("the workbook is larger than %d MiB: save it as CSV",
		WorkbookBytesMax>>20))
}

// OpenStream reads delimited text or JSON Lines in constant memory, with the rows that [File.Table]
// returns. If columns is not nil, the text is JSON Lines and has those columns first.
func OpenStream(
	from io.Reader, encoding string, columns []Cell, example string, known func(name string) bool,
) (*Rows, error) {
	r := new(Rows)
	p, text, err := r.begin(bufio.NewReaderSize(from, sampleBytes), pieceBytes, encoding)
	if err != nil {
		return nil, err
	}
	if columns != nil || IsJSON(text) {
		r.readJSONLines(p, text, columns)
		return r, nil
	}
	return r, r.readDelimited(p, text, example, known)
}

// begin decodes the first piece of a table.
func (r *Rows) begin(in *bufio.Reader, size int, encoding string) (*pieces, string, error) {
	p, err := newPieces(in, size, encoding, &r.Encoding)
	if err != nil {
		return nil, "", err
	}
	text, err := p.extend("", 1)
	if p.ended {
		text = unfenced(text)
	}
	return p, text, err
}

// readDelimited reads the header from the first piece of a text, and makes r read the rows below.
//
// Some programs omit the empty cells at the end of a row, and some the last line break. A file thus
// counts as truncated only if its last row has no line break, and fewer cells than the header and
// each of the one or more rows between them.
func (r *Rows) readDelimited(p *pieces, text, example string, known func(string) bool) error {
	c, header, names := newCutter(text, known)
	rows, err := c.rows(header + 1)
	if err == nil {
		err = r.setColumns(rows, header, names, example)
	}
	c.padded = slices.ContainsFunc(r.Columns, func(name Cell) bool {
		return name.Verbatim != nil && strings.TrimSpace(*name.Verbatim) != *name.Verbatim
	})
	var headerEnd int32
	if len(rows) > 0 {
		headerEnd = c.lastLine()
	}
	watcher := newRowWatcher(&r.Table, known, headerEnd)
	fewest := 0
	r.Separator, r.next = c.separator, func() ([]Cell, error) {
		row, err := p.row(c, watcher)
		// At the end of a text without a line break, the cutter has stepped beyond it.
		if row != nil && p.ended && c.at > len(c.text) && c.cells < fewest {
			return nil, Coded(CodeSyntax, row[0].Errorf("the file ends in the middle of this row: "+
				"copy the file again, or end the row with a line break"))
		}
		fewest = min(cmp.Or(fewest, len(r.Columns)), c.cells)
		return row, err
	}
	return err
}

func (r *Rows) fromTable(t *Table, err error) (*Rows, error) {
	if err != nil {
		return nil, err
	}
	rows := t.Stream()
	rows.Encoding = r.Encoding
	return rows, nil
}

// Stream returns a reader of the table's rows.
func (t *Table) Stream() *Rows {
	r, i := &Rows{Table: *t}, 0
	r.next = func() (row []Cell, _ error) {
		if i < len(t.Rows) {
			row, r.Nested, r.Null = t.Rows[i], t.Objects[i], t.Nulls[i]
			i++
		}
		return row, nil
	}
	return r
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
			if line, text, _ = strings.Cut(text, "\n"); !verbatim || r.Encoding != "" && !p.utf16 {
				line = norm.NFC.String(line)
			}
			if number++; verbatim && line != "" || strings.TrimSpace(line) != "" {
				return []Cell{{Text: line, Line: number}}, nil
			}
		}
	}
	return r, nil
}
