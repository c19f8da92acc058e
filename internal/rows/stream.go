package rows

import (
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// sampleCells bounds the first rows of a stream, from which the roles of its columns follow. A
// long cell counts once for every cellBytes.
const sampleCells, cellBytes = 1 << 15, 256

// A Source is delimited text or JSON Lines that can be read several times.
type Source struct {
	// Open returns the text from its beginning.
	Open func() (io.ReadCloser, error)
	// Columns, if not nil, are the keys of JSON Lines, and Count is the number of their rows. The text
	// is then read only once.
	Columns []string
	Count   int
}

// A Stream is a table of any length as requests.
type Stream struct {
	// List describes the table, but has no rows.
	List
	// Count is the number of rows that can be read. Err is the error that follows them, if any.
	Count int
	Err   error

	reader *reader
	source Source
	// columns are those of JSON Lines.
	columns []ingest.Cell
}

// OpenStream reads a table as [Read] does, but keeps only its first rows. It makes one pass over
// the rest, to count them and to find all keys and the decimal separator.
func OpenStream(
	ctx context.Context, source Source, m *abi.Manifest, texts *about.Section, o Options,
) (*Stream, error) {
	r := newReader(m, texts, o)
	s := &Stream{reader: r, source: source}
	for _, name := range source.Columns {
		s.columns = append(s.columns, ingest.Cell{Text: ingest.Normal(name)})
	}
	if err := s.survey(ctx); err != nil {
		return nil, err
	}
	if s.Count == 0 && (!o.AllowEmpty || s.Err != nil || len(r.table.Columns) == 0) {
		return nil, cmp.Or(s.Err, ingest.Coded(ingest.CodeEmpty,
			&ingest.InputError{Text: "the table has no rows"}))
	}
	list, err := r.describe()
	if err != nil {
		return nil, err
	}
	list.Encoding = s.Encoding
	list.Warnings = append(list.Warnings, s.Warnings...)
	s.List = *list
	return s, nil
}

// open begins a pass over the table.
func (s *Stream) open() (*ingest.Rows, io.Closer, error) {
	file, err := s.source.Open()
	if err != nil {
		return nil, nil, err
	}
	r := s.reader
	in, err := ingest.OpenStream(file, r.options.Encoding, slices.Clip(s.columns),
		strings.Join(Fields(r.manifest), ", "), r.known)
	if err != nil {
		return nil, nil, errors.Join(err, file.Close())
	}
	in.Arrays = r.arrayRules()
	return in, file, nil
}

// survey sets the count, the sample and the decimal separators of each column.
func (s *Stream) survey(ctx context.Context) error {
	in, file, err := s.open()
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	r, cells := s.reader, 0
	r.presence = new(presence)
	var sample [][]ingest.Cell
	whole, seen := s.source.Columns == nil || HasKeySets(r.manifest), make(map[[2]string]bool)
	for ; ctx.Err() == nil && (cells < sampleCells || whole); s.Count++ {
		row, err := in.Next()
		if s.Err = err; row == nil || err != nil {
			break
		}
		if r.selectsNewKeys(in.Columns, row, seen) || cells < sampleCells {
			row = slices.Clone(row)
			sample = append(sample, row)
			for i, c := range row {
				// A cell would keep its whole piece of the text in memory.
				row[i].Text, row[i].Verbatim = strings.Clone(c.Text), nil
				cells += 1 + len(c.Text)/cellBytes
			}
		}
		r.noteDecimals(row)
		r.presence.add(row)
	}
	if !whole && s.Err == nil && s.Count > 0 {
		s.Count = s.source.Count
	}
	s.Warnings = in.LayoutWarnings()
	if in.JSONLines {
		s.columns = in.Columns
	}
	r.keyed = in.JSONLines && s.source.Columns == nil
	most := max(1, ingest.CellsMax/max(1, len(in.Columns)))
	if len(sample) > most && HasKeySets(r.manifest) { // Each row of the sample may select keys.
		return in.Columns[0].Errorf("the rows have %d different keys: remove those that the Brain does "+
			"not read", len(in.Columns))
	}
	sample = sample[:min(len(sample), most)]
	for i, row := range sample { // JSON Lines may have gained columns since.
		sample[i] = append(row, make([]ingest.Cell, max(0, len(in.Columns)-len(row)))...)
	}
	r.table = &ingest.Table{Columns: in.Columns, Separator: in.Separator, Rows: sample}
	if s.Encoding = in.Encoding; len(in.Columns) == 0 {
		s.Count = 0
	}
	return ctx.Err()
}

// HasKeySets reports whether a field of a request selects the keys of another.
func HasKeySets(m *abi.Manifest) bool {
	return slices.ContainsFunc(m.Request, func(f abi.Field) bool { return f.KeysBy != "" })
}

// selectsNewKeys reports whether a row is the first with its text in a column that may select keys.
// The columns that the table needs depend on those texts.
func (r *reader) selectsNewKeys(columns, row []ingest.Cell, seen map[[2]string]bool) (first bool) {
	const textsMax = 256
	for _, f := range r.manifest.Request {
		for i := 0; f.KeysBy != "" && i < len(columns) && len(seen) < textsMax; i++ {
			name := columns[i].Text
			if to, _ := r.names.find(name); to.field != f.KeysBy &&
				!ingest.SameColumn(name, r.options.Columns[f.KeysBy]) {
				continue
			}
			key := [2]string{name, row[i].Text}
			first, seen[key] = first || !seen[key], true
		}
	}
	return first
}

// noteDecimals records the decimal separators that the cells of a row show.
func (r *reader) noteDecimals(row []ingest.Cell) {
	for i, c := range row[:min(len(row), sampleCells)] {
		if i == len(r.notations) {
			r.notations = append(r.notations, ingest.Notation{})
		}
		r.notations[i].Add(c)
	}
}

// All yields the rows from the first on, and then [Stream.Err] if there is one. Those before the
// index from have only their lines and cells.
func (s *Stream) All(from int) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		in, file, err := s.open()
		if err != nil {
			yield(Row{}, err)
			return
		}
		defer func() { _ = file.Close() }()
		s.each(in, from, yield)
	}
}

// each makes one pass for [Stream.All].
func (s *Stream) each(in *ingest.Rows, from int, yield func(Row, error) bool) {
	values := s.reader.form.newValues()
	for i := range s.Count {
		cells, err := in.Next()
		if err == nil && (cells == nil || len(in.Columns) != len(s.Columns)) {
			err = &ingest.InputError{Text: "the file changed while it was read"}
		}
		if err != nil {
			yield(Row{}, err)
			return
		}
		var numbers []bool
		for k := 0; in.JSONLines && k < len(cells); k++ {
			if numbers = append(numbers, cells[k].Exact); s.source.Columns != nil {
				cells[k].Column = 0 // The text is a conversion, whose columns mean nothing to the user.
			}
		}
		var row Row
		if i < from {
			row = s.reader.shown(cells)
		} else {
			source := sourceRow{index: i, cells: cells, objects: in.Nested, nulls: in.Null, values: values}
			row = s.reader.checkedRow(source, i > 0 && i == s.Count-1 && s.Err == nil)
		}
		if row.JSONNumbers = numbers; !yield(row, nil) {
			return
		}
	}
	if s.Err != nil {
		yield(Row{}, s.Err)
	}
}
