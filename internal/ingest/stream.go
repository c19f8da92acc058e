package ingest

import (
	"bufio"
	"encoding/json"
	"io"
	"strings"
)

// A Stream reads delimited text or JSON Lines of any length, row by row and in constant memory. Its
// rows are those that [File.Table] returns.
type Stream struct {
	// Table has the columns and the separator, but no rows. Each new key of JSON Lines adds a column.
	Table
	// Encoding is the legacy encoding of the rows read so far, as [Decode] returns it.
	Encoding string
	// Truncated reports that the last row lacks both cells and its line break.
	Truncated bool

	next func() (row []Cell, objects []string, err error)
}

// Next returns the next row, or nil at the end, and the names of its members that are objects.
func (s *Stream) Next() (row []Cell, objects []string, err error) { return s.next() }

// OpenStream reads the header of a table; example and known are those of [ReadTable]. If columns is
// not nil, the text is JSON Lines and has those columns first.
func OpenStream(
	from io.Reader, encoding string, columns []Cell, example string, known func(name string) bool,
) (*Stream, error) {
	s := new(Stream)
	p, err := newPieces(bufio.NewReaderSize(from, sampleBytes), pieceBytes, encoding, &s.Encoding)
	if err != nil {
		return nil, err
	}
	text, err := p.extend("", 1)
	if err != nil {
		return nil, err
	}
	if columns != nil || IsJSON(text) {
		s.readLines(p, text, columns)
		return s, nil
	}
	c, header, names := newCutter(text, known)
	rows, err := c.rows(header + 1)
	if err == nil {
		err = s.fill(rows, header, names, example)
	}
	s.Separator, s.next = c.separator, func() ([]Cell, []string, error) {
		row, err := p.row(c, &s.Table)
		// The cutter has stepped over a line break that is not there.
		s.Truncated = row != nil && p.ended && c.at > len(c.text) && c.cells < len(s.Columns)
		return row, nil, err
	}
	return s, err
}

// IsJSON reports whether the rows are JSON objects.
func (s *Stream) IsJSON() bool { return s.Objects != nil }

// readLines makes the stream read one object from each line.
func (s *Stream) readLines(p *pieces, text string, columns []Cell) {
	r := &objects{columns: make(map[string]int), names: columns, nested: make(map[int][]string)}
	for i, c := range columns {
		r.columns[c.Text] = i
	}
	s.Columns, s.Objects = columns, r.nested
	number := 0
	s.next = func() (row []Cell, objects []string, err error) {
		for line := ""; ; number++ {
			if !strings.Contains(text, "\n") {
				text, err = p.extend(text, len(text)+1)
			}
			if err != nil || text == "" {
				return nil, nil, err
			}
			if line, text, _ = strings.Cut(text, "\n"); strings.TrimSpace(line) != "" {
				row, err = r.line(line, number)
				number++
				s.Columns, objects = r.names, r.nested[0]
				return row, objects, err
			}
		}
	}
}

// line reads the object on a line, whose number counts from 0.
func (r *objects) line(text string, number int) ([]Cell, error) {
	var valid bool
	r.text, r.places, r.cells = text, cutter{text: text, line: number}, 0
	clear(r.nested)
	r.decoder, valid = NewTokenizer(text)
	if token, _ := r.decoder.Token(); !valid || token != json.Delim('{') {
		return nil, Coded(CodeSyntax, r.places.place(0).Errorf("the line is not one valid JSON object"))
	}
	begin, cells := r.places.place(int(r.decoder.InputOffset())), make(map[int]Cell, len(r.names))
	if err := r.object(cells, "", 1); err != nil {
		return nil, err
	}
	if len(r.names) > streamColumnsMax {
		return nil, Coded(CodeTooLarge, begin.Errorf("the rows have more than %d different keys: use "+
			"the same keys in every row", streamColumnsMax))
	}
	row := make([]Cell, max(1, len(r.names)))
	for at := range row {
		cell, ok := cells[at]
		if row[at] = begin; ok {
			row[at] = cell
		}
	}
	return row, nil
}

// streamColumnsMax bounds the keys of JSON Lines.
const streamColumnsMax = 1 << 14
