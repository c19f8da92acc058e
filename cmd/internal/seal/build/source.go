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
	"github.com/cerberus-host/cerberus/internal/suggest"
)

// examplesMax is how many skipped rows are reported one by one.
const examplesMax = 5

// source reads the entries of the author's file, once for each pass of the build.
type source struct {
	*Config
	from io.ReaderAt
	size int64

	// passes counts the passes that have begun. The other fields describe the first.
	passes   int
	rows     *ingest.Rows
	skipped  int
	examples []*ingest.InputError
	// notUTF8 and padded count the verbatim lines that are not UTF-8, or have white space at an end.
	notUTF8, padded int
	// doubts are the kinds of cells that may not match as their author expects.
	doubts []*doubt
}

func (s *source) reader() io.Reader { return io.NewSectionReader(s.from, 0, s.size) }

// entries is an [iter.Seq2].
func (s *source) entries(yield func(list.Entry, error) bool) {
	rows, indices, err := s.open()
	if err != nil {
		yield(list.Entry{}, err)
		return
	}
	if s.passes++; s.passes == 1 {
		s.rows = rows
	}
	for row, err := range rows.All() {
		var e list.Entry
		if err == nil {
			var invalid *ingest.InputError
			if e, invalid = s.entry(row, len(rows.Columns), indices); invalid != nil {
				if err = s.skip(invalid, "fix the row"); err == nil {
					continue
				}
			}
		}
		if !yield(e, err) || err != nil {
			return
		}
	}
}

// open returns the rows, and the index of each key column and value column.
func (s *source) open() (*ingest.Rows, []int, error) {
	if s.Lines != "" {
		rows, err := ingest.OpenLines(s.reader(), s.Encoding, s.Lines == list.Exact)
		return rows, nil, err
	}
	var wanted []string
	for _, c := range s.Keys {
		wanted = append(wanted, c.Name)
	}
	wanted = append(wanted, s.Values...)
	rows, err := ingest.OpenRows(s.reader(), s.Encoding, s.Sheet, strings.Join(wanted, ","),
		func(name string) bool { return ingest.HasColumn(name, wanted, sameName) })
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeNoHeader {
		if names := Columns(s.reader(), s.Encoding, s.Sheet); len(names) > 0 {
			err = fmt.Errorf("%w; if these are not column names, add a first line with them",
				noColumn(wanted[0], names))
		}
	}
	if err != nil {
		return nil, nil, err
	}
	indices := make([]int, len(wanted))
	for i, name := range wanted {
		if indices[i], err = findColumn(name, ingest.Texts(rows.Columns)); err != nil {
			return nil, nil, err
		}
	}
	return rows, indices, nil
}

// Columns returns the likely column names of a table, or nil if it cannot be read.
func Columns(from io.Reader, encoding, sheet string) []string {
	anyName := func(name string) bool { return name != "" }
	rows, err := ingest.OpenRows(from, encoding, sheet, "", anyName)
	if err != nil {
		return nil
	}
	return ingest.Texts(rows.Columns)
}

// sameName ignores case, and whether spaces or underscores separate the words. It takes precedence
// over [ingest.SameColumn], so "a_b" prefers the column "A B" to the column "ab".
func sameName(a, b string) bool {
	plain := func(name string) string {
		return strings.Join(strings.Fields(strings.ReplaceAll(ingest.Normal(name), "_", " ")), " ")
	}
	return strings.EqualFold(plain(a), plain(b))
}

// findColumn returns the index of the column with a name.
func findColumn(name string, columns []string) (int, error) {
	switch i, err := ingest.FindColumn(name, columns, sameName); {
	case err != nil:
		return 0, fmt.Errorf("the table has several columns %q: rename all but one", name)
	case i < 0:
		return 0, noColumn(name, columns)
	default:
		return i, nil
	}
}

func noColumn(name string, columns []string) error {
	hint := ""
	if strings.Contains(name, ",") {
		hint = " (repeat the flag for each column)"
	} else if near, ok := suggest.Near(name, columns); ok {
		hint = fmt.Sprintf(" (did you mean %.80q?)", near)
	}
	return fmt.Errorf("the table has no column %q%s; its columns are %s", name, hint,
		ingest.List(columns))
}

// entry returns the entry of a row, or the reason why its cells cannot be trusted.
func (s *source) entry(row []ingest.Cell, columns int, indices []int,
) (list.Entry, *ingest.InputError) {
	e := list.Entry{Line: int(row[0].Line)}
	if s.Lines != "" {
		e.Keys = []string{row[0].Text}
		s.inspectLine(row[0].Text)
		s.inspectKey(row[0], s.Lines)
		return e, checkCell(row[0], "key", s.Lines)
	}
	if len(row) > columns && s.rows.Sheet == "" { // a sheet can have notes beside its table
		return e, &ingest.InputError{Line: e.Line, Column: int(row[columns].Column), Text: fmt.Sprintf(
			"the row has %d cells, but the header has %d; a cell that contains the separator needs quotes",
			len(row), columns)}
	}
	for i, c := range s.Keys {
		if err := checkCell(row[indices[i]], c.Name, c.Rule); err != nil {
			return e, err
		}
		e.Keys = append(e.Keys, row[indices[i]].Text)
		s.inspectKey(row[indices[i]], c.Rule)
	}
	if cell, joined := s.rows.JoinedRows(row); joined {
		s.suspect(cell, "cells with lines that look like rows", "remove a stray quote")
	}
	for i, name := range s.Values {
		cell := row[indices[len(s.Keys)+i]]
		if err := checkCell(cell, name, ""); err != nil {
			return e, err
		}
		e.Values = append(e.Values, cell.Shown())
	}
	return e, nil
}

// checkCell rejects a cell that a spreadsheet has damaged. rule is empty for a value.
func checkCell(c ingest.Cell, column string, rule list.Rule) *ingest.InputError {
	var problem string
	switch {
	case c.Kind == ingest.CellError:
		problem = "the cell has the error " + c.Text
	case c.Kind == ingest.CellFormula:
		problem = "the cell has a formula without a saved result"
	case rule == list.Exact && c.Changed:
		problem = ingest.ChangedText
	case rule != "" && rule.Damage(c.Text) != "":
		problem = rule.Damage(c.Text)
	default:
		return nil
	}
	return &ingest.InputError{Line: int(c.Line), Text: fmt.Sprintf("column %q: %s", column, problem)}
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
	return s.skip(&ingest.InputError{Line: err.Entry.Line, Text: text}, fix)
}

// skip records an invalid row, or returns its error if such rows are not to be skipped.
func (s *source) skip(err *ingest.InputError, fix string) error {
	if !s.SkipInvalid {
		return fmt.Errorf("%w; %s, or leave out such rows with --skip-invalid", err, fix)
	}
	if s.passes == 1 {
		s.skipped++
		s.examples = append(s.examples, err)
		slices.SortFunc(s.examples, func(a, b *ingest.InputError) int {
			return cmp.Compare(a.Line, b.Line)
		})
		s.examples = s.examples[:min(len(s.examples), examplesMax)]
	}
	return nil
}

// notices reports how the file was read.
func (s *source) notices() (notices []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			notices = append(notices, fmt.Sprintf(format, args...))
		}
	}
	r := s.rows
	add(r.Encoding != "" && s.Encoding == "", "read the file as %s; --encoding names another encoding",
		r.Encoding)
	add(r.Sheet != "" && s.Sheet == "", "read the sheet %q; --sheet names another one", r.Sheet)
	add(len(r.Hidden) > 0, "rows that the sheet hides, and that are in the list: %d", len(r.Hidden))
	add(s.notUTF8 > 0, "lines that are not UTF-8: %d; they match only the same bytes, unless "+
		"--encoding names their encoding", s.notUTF8)
	add(s.padded > 0, "lines that begin or end with white space: %d; the rule exact keeps it, and "+
		"--lines text ignores it", s.padded)
	for _, d := range s.doubts {
		add(true, "warning: %s: %d, first in line %d; %s", d.kind, d.count, d.line, d.fix)
	}
	for _, err := range s.examples {
		add(true, "skipped %v", err)
	}
	add(s.skipped > len(s.examples), "skipped %d more", s.skipped-len(s.examples))
	return notices
}
