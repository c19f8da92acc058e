package build

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

// examplesMax is how many skipped rows are reported one by one.
const examplesMax = 5

// File is one of the author's files. Its content is read several times.
type File struct {
	Name    string
	Content *io.SectionReader
}

func (f File) reader() io.Reader { return io.NewSectionReader(f.Content, 0, f.Content.Size()) }

// input is a file with the location of each key and value.
type input struct {
	File

	columns []string
	sample  [][]ingest.Cell
	fields  []field
	// rows and entries are those of the first pass.
	rows    *ingest.Rows
	entries int
}

// source reads the entries of the author's files, once for each pass of the build.
type source struct {
	*Config
	inputs []*input
	// specs has the columns of each key and value, as the author wrote them.
	specs []string
	// previous has the key columns of the last edition. If they are unknown because an earlier release
	// built it, released is set.
	previous []list.Column
	released bool

	// file and line are the position of the current row.
	file string
	line int
	// passes counts the passes that have begun. The other fields describe the first.
	passes   int
	skipped  int
	examples []skippedRow
	// notUTF8 and padded count the verbatim lines that are not UTF-8, or have white space at an end.
	notUTF8, padded int
	// doubts are the kinds of cells that may not match as their author expects.
	doubts []*doubt
	notes  []string
	// first, probes, seen and stride belong to [source.sampleEntry].
	first        [][]string
	probes       []list.Entry
	seen, stride int
}

type skippedRow struct {
	line int
	err  error
}

func (s *source) isLines() bool { return s.Lines != "" || len(s.Keys) == 0 }

func (s *source) notef(format string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(format, args...))
}

// inFile adds a file's name to an error if there are several files.
func (s *source) inFile(name string, err error) error {
	if len(s.inputs) == 1 {
		return err
	}
	return fmt.Errorf("%s: %w", name, err)
}

func (s *source) position(file string, line int) string {
	return s.inFile(file, fmt.Errorf("line %d", line)).Error()
}

// entries is an [iter.Seq2].
func (s *source) entries(yield func(list.Entry, error) bool) {
	s.passes++
	for _, in := range s.inputs {
		rows, err := s.open(in.File)
		if err != nil {
			yield(list.Entry{}, s.inFile(in.Name, err))
			return
		}
		in.rows = cmp.Or(in.rows, rows)
		for row, err := range rows.All() {
			var entries []list.Entry
			if err == nil {
				entries, err = s.rowEntries(in, row)
			} else {
				err = s.inFile(in.Name, err)
			}
			if err != nil {
				yield(list.Entry{}, err)
				return
			}
			for _, e := range entries {
				if s.sampleEntry(in, e); !yield(e, nil) {
					return
				}
			}
		}
	}
}

// rowEntries returns the entries of a row, of which an invalid row that is skipped has none.
func (s *source) rowEntries(in *input, row []ingest.Cell) (entries []list.Entry, err error) {
	s.file, s.line = in.Name, int(row[0].Line)
	var keys [][]string
	var values []string
	column := 0
	switch n := len(in.columns); {
	case s.isLines():
		keys, values, err = s.lineCells(row[0])
	case len(row) < n:
		return nil, errors.New("the file changed during the build: build the list again")
	case len(row) > n && in.rows.Sheet == "": // A sheet can have notes beside its table.
		column, err = int(row[n].Column), fmt.Errorf("the row has %d cells, but the header has %d; a "+
			"cell that contains the separator needs quotes", len(row), n)
	default:
		keys, values, err = s.tableCells(row, in.fields)
	}
	if err == nil {
		keys, err = combinations(keys)
	}
	if err != nil {
		invalid := &ingest.InputError{Line: s.line, Column: column, Text: err.Error()}
		return nil, s.skip(in.Name, invalid, "fix the row")
	}
	for _, key := range keys {
		entries = append(entries, list.Entry{Keys: key, Values: values, File: in.Name, Line: s.line})
	}
	return entries, nil
}

func (s *source) inspectLine(text string) {
	if s.passes > 1 || s.Lines != list.Exact {
		return
	}
	if !utf8.ValidString(text) {
		s.notUTF8++
	}
	if len(strings.TrimSpace(text)) < len(text) {
		s.padded++
	}
}

// invalid is the [list.Options.Invalid] of a build.
func (s *source) invalid(err *list.CellError) error {
	fix := "fix the row"
	if errors.Is(err, list.ErrValue) {
		fix = fmt.Sprintf("shorten them, truncate all values with --value-bytes %d", list.ValueBytesMax)
	}
	text := fmt.Sprintf("column %q: %v", err.Column, err.Err)
	return s.skip(err.Entry.File, &ingest.InputError{Line: err.Entry.Line, Text: text}, fix)
}

// skip records an invalid row, or returns its error if such rows are not to be skipped.
func (s *source) skip(file string, invalid *ingest.InputError, fix string) error {
	err := s.inFile(file, invalid)
	if !s.SkipInvalid {
		return fmt.Errorf("%w; %s, or leave out such rows with --skip-invalid", err, fix)
	}
	if s.passes == 1 {
		s.skipped++
		s.examples = append(s.examples, skippedRow{invalid.Line, err})
		slices.SortStableFunc(s.examples, func(a, b skippedRow) int { return a.line - b.line })
		s.examples = s.examples[:min(len(s.examples), examplesMax)]
	}
	return nil
}

// notices reports how the files were read.
func (s *source) notices() (notices []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			notices = append(notices, fmt.Sprintf(format, args...))
		}
	}
	for _, in := range s.inputs {
		r := in.rows
		add(r.Encoding != "" && s.Encoding == "", "read %s as %s; --encoding names another encoding",
			in.Name, r.Encoding)
		add(r.Sheet != "" && s.Sheet == "", "read the sheet %q; --sheet names another one", r.Sheet)
		add(len(r.OtherSheets) > 0, "warning: in %s, %s", in.Name, r.SheetNotice())
		add(len(r.Hidden) > 0, "rows that the sheet hides, and that are in the list: %d", len(r.Hidden))
		for _, warning := range r.LayoutWarnings() {
			add(true, "warning: %v", s.inFile(in.Name, errors.New(warning)))
		}
	}
	add(s.notUTF8 > 0, "lines that are not UTF-8: %d; they match only the same bytes, unless "+
		"--encoding names their encoding", s.notUTF8)
	add(s.padded > 0, "lines that begin or end with white space: %d; the rule exact keeps it, and "+
		"--lines text ignores it", s.padded)
	for _, d := range s.doubts {
		add(true, "warning: %s: %d, first in %s; %s", d.kind, d.count, d.first, d.fix)
	}
	for _, row := range s.examples {
		add(true, "skipped %v", row.err)
	}
	add(s.skipped > len(s.examples), "skipped %d more", s.skipped-len(s.examples))
	return append(notices, s.notes...)
}
