package ingest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding"
)

// OpenIndependent reads delimited text or a workbook so that no row affects how another is read.
// Unlike [OpenRows], it detects nothing from the rows:
//
//   - The header is the first row that is not blank, and it alone decides the separator.
//   - Text is UTF-8 unless it has a byte order mark or encodingName is set. An invalid byte becomes
//     U+FFFD in its cell.
//   - A row is one line. A quote that is not closed in its line is an error, because it would
//     otherwise absorb the rows that follow.
//   - A workbook with several sheets needs the name of one. A merged range has its value only in
//     its first row.
func OpenIndependent(from io.Reader, encodingName, sheet string, known func(name string) bool,
) (*Rows, error) {
	if err := CheckEncoding(encodingName); err != nil {
		return nil, err
	}
	in := bufio.NewReader(from)
	head, _ := in.Peek(8) // A later read reports the error.
	if IsWorkbook(head) || sheet != "" {
		return openIndependentSheet(in, sheet, known)
	}

	lines := newLineReader(in, head, encodingName)
	var header string
	for strings.Trim(header, " \t,;|") == "" {
		var err error
		header, err = lines.next()
		if errors.Is(err, io.EOF) {
			return nil, errNoKnownHeader()
		}
		if err != nil {
			return nil, err
		}
	}

	r := new(Rows)
	r.Columns, r.Separator = splitHeader(header, lines.number, known)
	if r.Columns == nil || strings.HasPrefix(header, "{") {
		return nil, errNoKnownHeader()
	}

	r.keepsLoneName = true
	r.next = func() ([]Cell, error) { return lines.row(&r.Table) }
	return r, nil
}

func errNoKnownHeader() error {
	return Coded(CodeNoHeader, inputError("the first row is no header with a known column: use CSV "+
		"or a workbook without a title above the columns' names, and --encoding if it is not UTF-8"))
}

// splitHeader returns the cells of a line for the separator that yields the most known names, or
// nil if none does.
func splitHeader(line string, number int, known func(string) bool) (cells []Cell, separator byte) {
	most := 0
	for _, candidate := range []byte{',', ';', '\t', '|'} {
		row, err := (&cutter{text: line, separator: candidate, line: number - 1}).row()
		unknown := slices.DeleteFunc(Texts(row), known)
		if names := len(row) - len(unknown); err == nil && names > most {
			most, cells, separator = names, trimmed(row), candidate
		}
	}
	return cells, separator
}

// A lineReader decodes each line of a file by itself.
type lineReader struct {
	scanner *bufio.Scanner
	// encoding is nil for UTF-8.
	encoding encoding.Encoding
	// number is that of the last line.
	number int
}

func newLineReader(in io.Reader, head []byte, encodingName string) *lineReader {
	l := new(lineReader)
	named := encodingOf(encodingName)
	switch marked := markedWide(head); {
	case bytes.HasPrefix(head, []byte(mark)):
	case marked != nil:
		in = marked.NewDecoder().Reader(in)
	case isUTF16(encodingName):
		in = named.NewDecoder().Reader(in)
	case encodingName != "":
		l.encoding = named
	}

	// The first line break decides whether a lone carriage return ends a line.
	buffered := bufio.NewReaderSize(in, sampleBytes)
	start, _ := buffered.Peek(sampleBytes)
	end := byte('\n')
	if at := bytes.IndexAny(start, "\r\n"); at >= 0 && start[at] == '\r' &&
		!bytes.HasPrefix(start[at:], []byte("\r\n")) {
		end = '\r'
	}

	l.scanner = bufio.NewScanner(buffered)
	l.scanner.Buffer(nil, pieceBytes)
	l.scanner.Split(func(data []byte, ended bool) (int, []byte, error) {
		if at := bytes.IndexByte(data, end); at >= 0 {
			return at + 1, data[:at], nil
		}
		if ended && len(data) > 0 {
			return len(data), data, nil
		}
		return 0, nil, nil
	})
	return l
}

// next returns the next line without its end, or [io.EOF].
func (l *lineReader) next() (string, error) {
	l.number++
	if !l.scanner.Scan() {
		err := l.scanner.Err()
		if errors.Is(err, bufio.ErrTooLong) || l.number > linesMax {
			return "", Coded(CodeTooLarge, &InputError{
				Line: l.number, Text: "the line is too long: check that the file is text",
			})
		}
		if err == nil {
			err = io.EOF
		}
		return "", err
	}

	raw := l.scanner.Bytes()
	if l.encoding != nil {
		raw, _ = l.encoding.NewDecoder().Bytes(raw) // Decoders replace invalid bytes.
	}
	line := strings.ToValidUTF8(string(raw), "\ufffd")
	line = strings.TrimSuffix(strings.TrimPrefix(line, mark), "\r")
	return strings.ReplaceAll(line, "\n", " "), nil
}

// row returns the next row of a table, or nil at its end.
func (l *lineReader) row(t *Table) ([]Cell, error) {
	for {
		line, err := l.next()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}

		cells, err := (&cutter{text: line, separator: t.Separator, line: l.number - 1}).row()
		if err != nil || t.Separator == '\t' && leavesQuoteOpen(line) {
			return nil, Coded(CodeSyntax, &InputError{Line: l.number, Text: "a quoted cell does not end " +
				"in this line: remove its line breaks or its quote, or save the table as a workbook"})
		}
		if row := t.complete(cells); row != nil {
			return row, nil
		}
	}
}

// leavesQuoteOpen reports whether a line with tabs ends inside a quoted cell.
func leavesQuoteOpen(line string) bool {
	open := false
	for cell := range strings.SplitSeq(line, "\t") {
		if (open || strings.HasPrefix(cell, `"`)) && strings.Count(cell, `"`)%2 == 1 {
			open = !open
		}
	}
	return open
}

func openIndependentSheet(in io.Reader, name string, known func(string) bool) (*Rows, error) {
	raw, err := io.ReadAll(io.LimitReader(in, WorkbookBytesMax+1))
	if err != nil {
		return nil, err
	}
	if len(raw) > WorkbookBytesMax {
		return nil, largeWorkbook()
	}
	f, err := Open(raw, "", name)
	if err != nil {
		return nil, err
	}

	sheets := f.Sheets()
	if name == "" && len(sheets) > 1 {
		return nil, Coded(CodeSheet, inputError("choose one of the sheets %s with --sheet", List(sheets)))
	}
	s, err := f.chooseSheet(known)
	if err != nil {
		return nil, err
	}
	g := &sheetReader{book: f.book, rowsMax: CellsMax, ignoresMerges: true}
	if err := f.book.scan(s.part, true, g.visit); err != nil {
		return nil, err
	}

	if len(g.rows) == 0 || !slices.ContainsFunc(Texts(g.rows[0]), known) {
		return nil, errNoKnownHeader()
	}
	t := &Table{Sheet: s.name, OtherSheets: f.otherSheets(s.name), keepsLoneName: true}
	for _, line := range g.hidden {
		t.Hidden = append(t.Hidden, int(line))
	}
	if err := t.setColumns(g.rows, 0, 1, ""); err != nil {
		return nil, err
	}
	for _, cells := range g.rows[1:] {
		if row := t.complete(cells); row != nil {
			t.Rows = append(t.Rows, row)
		}
	}
	return t.Stream(), nil
}
