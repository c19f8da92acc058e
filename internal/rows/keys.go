package rows

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/ingest"
	sealed "github.com/cerberus-host/cerberus/internal/seal/list"
)

// titlesMax is how many lines can precede the header of a table.
const titlesMax = 20

// KeyColumns describes the key of a sealed list.
type KeyColumns struct {
	Names []string
	// Exact marks the columns whose bytes must not change.
	Exact []bool
	// Optional is the name of a column that a table may lack, and Party that of one for whole names,
	// whose parts are joined. Both may be empty.
	Optional, Party string
	// NoHeader names the columns of a table by their numbers.
	NoHeader bool
	// Lines reads one key on each line, even if the file may be a table.
	Lines bool
}

// ReadKeys reads the keys with which a sealed list is asked. name is the file's name, which may be
// empty. It returns one key for each row: its cells in the order of the key columns, or nil if the
// row has an error.
//
// A file that is no table has one key on each line. Asking whole rows of a table as keys would
// report all of them as not listed, so a file that may be a table without the key column is
// refused.
func ReadKeys(raw []byte, name string, k KeyColumns, o Options) (*List, [][]string, error) {
	columns := slices.DeleteFunc(slices.Clone(k.Names), func(n string) bool { return n == k.Optional })
	r := &keyReader{reader: reader{options: o}, KeyColumns: k}
	if err := r.assign(); err != nil {
		return nil, nil, err
	}
	if k.Lines && (len(columns) != 1 || len(o.Columns) > 0) {
		return nil, nil, &ingest.InputError{Text: "a file of lines has only one column; the list's key " +
			"has " + ingest.List(columns) + ", which need a table"}
	}
	if len(columns) != 1 || len(o.Columns) > 0 || k.NoHeader ||
		!k.Lines && ingest.MayBeTable(bytes.NewReader(raw), name, o.Encoding) {
		return r.readTable(raw)
	}
	only := slices.Index(k.Names, columns[0])
	lines, err := ingest.OpenLines(bytes.NewReader(raw), o.Encoding, k.Exact[only])
	if err != nil {
		return nil, nil, err
	}
	cells, err := collect(lines)
	if err != nil {
		return nil, nil, err
	}
	if !k.Lines && slices.ContainsFunc(cells[:min(len(cells), titlesMax)], r.isHeader) {
		return r.readTable(raw)
	}
	if !k.Lines && r.isAligned(cells[0]) {
		return nil, nil, cells[0][0].Errorf("the file seems to be a table whose columns are aligned " +
			"with spaces: save it as CSV, or pass --lines if each line is one key")
	}
	r.table = &ingest.Table{Columns: []ingest.Cell{{Text: columns[0]}}, Rows: cells}
	places := make([][]int, len(k.Names))
	places[only] = []int{0}
	list, keys := r.list(places, lines.Encoding)
	return list, keys, nil
}

// collect reads all rows. There must be at least one.
func collect(source *ingest.Rows) (rows [][]ingest.Cell, err error) {
	cells := 0
	for row, err := range source.All() {
		if err != nil {
			return nil, err
		}
		if cells += len(row); cells > ingest.CellsMax {
			return nil, ingest.Coded(ingest.CodeTooLarge, &ingest.InputError{
				Text: fmt.Sprintf("the file has more than %d cells: split it", ingest.CellsMax),
			})
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		return nil, ingest.Coded(ingest.CodeEmpty, &ingest.InputError{Text: "the file has no keys"})
	}
	return rows, nil
}

// keyReader finds the key columns of a list in a table.
type keyReader struct {
	reader
	KeyColumns

	// headers has the name of each field's column.
	headers []string
	// guessed is the legacy encoding that was detected. Many are alike, so only ASCII is certain.
	guessed string
}

// assign sets the header of each field: the column that the options name, or the field's own name.
func (r *keyReader) assign() error {
	r.headers = slices.Clone(r.Names)
	assigned := make(map[int]bool)
	for _, field := range slices.Sorted(maps.Keys(r.options.Columns)) {
		column := r.options.Columns[field]
		i, _ := ingest.FindColumn(field, r.Names) // An ambiguous name is no field.
		if i < 0 {
			return ingest.Coded(CodeUnknownField, &ingest.InputError{Text: fmt.Sprintf(
				"the list has no key column %.80q; it has %s", field, ingest.List(r.Names))}, "field", field)
		}
		if other := r.headers[i]; assigned[i] && other != column {
			return ingest.Coded(CodeDuplicateColumn, &ingest.InputError{Text: fmt.Sprintf(
				"both %.80q and %.80q are assigned to the key column %.80q: choose one", other, column,
				r.Names[i])}, "name", column, "other", other, "field", r.Names[i])
		}
		r.headers[i], assigned[i] = column, true
	}
	return nil
}

func (r *keyReader) isKey(name string) bool {
	return ingest.HasColumn(name, r.headers) ||
		name != "" && ingest.HasColumn(name, strings.Split(strings.Join(r.headers, "+"), "+")) ||
		r.Party != "" && ingest.IsGivenName(name)
}

// isHeader reports whether a line names the key column among others.
func (r *keyReader) isHeader(line []ingest.Cell) bool {
	names := strings.FieldsFunc(strings.ReplaceAll(line[0].Text, `"`, ""), func(c rune) bool {
		return strings.ContainsRune(",;|\t", c)
	})
	return len(names) > 1 && slices.ContainsFunc(names, r.isKey)
}

// isAligned reports whether a line names the key column between runs of spaces.
func (r *keyReader) isAligned(line []ingest.Cell) bool {
	names := strings.Split(strings.TrimSpace(line[0].Text), "  ")
	return len(names) > 1 && slices.ContainsFunc(names, func(name string) bool {
		return r.isKey(strings.TrimSpace(name))
	})
}

// warnings names the signs that the keys of a table are not the intended ones.
func (r *keyReader) warnings(source *ingest.Rows, places [][]int) (list []string) {
	list = source.LayoutWarnings()
	names := r.wantedColumns()
	for i, at := range places {
		switch field := r.Names[i]; {
		case len(at) == 0:
			list = append(list, fmt.Sprintf("the table has no column %.80q, so that every date matches; "+
				"--column names one", field))
		case len(at) > 1 && r.headers[i] == field:
			list = append(list, fmt.Sprintf("read the names from %.200q", ingest.JoinedName(names, at)))
		case isName(field) || field == r.Party:
			if parts := ingest.WholeName(names, at, r.headers); len(parts) > len(at) {
				spec := field + "=" + ingest.JoinedName(names, parts)
				unused := slices.DeleteFunc(parts, func(i int) bool { return i == at[0] })
				list = append(list, fmt.Sprintf("the column %.80q is not part of the key, and half a name "+
					"does not find a full one: pass --column %.200q, or --ignore", names[unused[0]], spec))
			}
		}
	}
	return list
}

func isName(field string) bool { return ingest.HasColumn(field, []string{"name", "full name"}) }

// readTable reads cells in the same way as the builder of lists does.
func (r *keyReader) readTable(raw []byte) (*List, [][]string, error) {
	o, example := r.options, strings.Join(r.Names, ", ")
	var source *ingest.Rows
	var err error
	if r.NoHeader {
		source, err = ingest.OpenNumbered(bytes.NewReader(raw), o.Encoding, o.Sheet)
	} else {
		source, err = ingest.OpenRows(bytes.NewReader(raw), o.Encoding, o.Sheet, example, r.isKey)
	}
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeNoHeader {
		return nil, nil, r.explainHeader(raw, example, err)
	}
	if err != nil {
		return nil, nil, err
	}
	r.table = &ingest.Table{Columns: source.Columns, Sheet: source.Sheet, Hidden: source.Hidden}
	places, err := r.findKeys()
	if err != nil {
		return nil, nil, err
	}
	if r.table.Rows, err = collect(source); err != nil {
		return nil, nil, err
	}
	list, keys := r.list(places, source.Encoding)
	list.Sheet, list.Warnings = source.Sheet, r.warnings(source, places)
	if source.Sheet != "" {
		list.Warnings = append(list.Warnings, source.HiddenSheetWarnings()...)
		if file, err := ingest.Open(raw, o.Encoding, o.Sheet); err == nil {
			list.Sheets = file.Sheets()
		}
	}
	return list, keys, nil
}

// explainHeader replaces the error for a table without a key column by one that lists its columns.
func (r *keyReader) explainHeader(raw []byte, example string, cause error) error {
	file, err := ingest.Open(raw, r.options.Encoding, r.options.Sheet)
	if err == nil {
		r.table, err = file.Guess(example)
	}
	if err != nil {
		return cause
	}
	_, err = r.findKeys()
	return cmp.Or(err, cause)
}

// list returns the rows of the table and their keys, whose columns are at places.
func (r *keyReader) list(places [][]int, encoding string) (*List, [][]string) {
	list := &List{Columns: r.columnNames(), Encoding: encoding}
	if r.options.Encoding == "" && !strings.HasPrefix(encoding, "UTF-") {
		r.guessed = encoding
	}
	used := slices.Concat(places...)
	for i, column := range list.Columns {
		if !slices.Contains(used, i) && !ingest.HasColumn(column, r.options.Ignore) {
			r.kept = append(r.kept, i)
		}
	}
	list.Kept, list.KeptNames = r.kept, r.keptNames()
	rows := r.table.Rows
	keys := make([][]string, min(cmp.Or(r.options.Limit, len(rows)), len(rows)))
	for i := range keys {
		row := r.shown(rows[i])
		if row.Err == nil {
			keys[i], row.Err = r.key(rows[i], places)
		}
		if _, hidden := slices.BinarySearch(r.table.Hidden, row.Line); hidden {
			list.Hidden++
		}
		list.Rows = append(list.Rows, row)
	}
	return list, keys
}

// wantedColumns returns the names of the columns, with one that matches nothing for each ignored
// one.
func (r *keyReader) wantedColumns() []string {
	names := r.columnNames()
	for i, name := range names {
		if slices.Contains(r.options.Ignore, name) {
			names[i] = "\x00"
		}
	}
	return names
}

// findKeys returns the indices of each field's columns. An ignored column serves only if no other
// matches, and two fields share a column only if both name it in the same way.
func (r *keyReader) findKeys() (places [][]int, err error) {
	names, wanted := r.columnNames(), r.wantedColumns()
	for i, header := range r.headers {
		at, err := ingest.FindJoined(header, wanted)
		if at == nil && err == nil {
			at, err = ingest.FindJoined(header, names)
		}
		if e, ok := errors.AsType[*ingest.AmbiguousColumnError](err); ok {
			first, second := names[e.First], r.table.Columns[e.Second]
			return nil, ingest.Coded(CodeDuplicateColumn, second.Errorf("two columns are named %.80q "+
				"and %.80q: rename one", first, second.Text),
				"name", second.Text, "other", first, "field", r.Names[i])
		}
		if header == r.Party {
			at = ingest.WholeName(wanted, at, r.headers)
		}
		if at == nil && header != r.Optional {
			return nil, r.missing(i, names)
		}
		other := slices.IndexFunc(places, func(p []int) bool { return at != nil && slices.Equal(p, at) })
		if other >= 0 && r.headers[other] != header {
			if names[at[0]] == header {
				return nil, r.missing(other, names)
			}
			return nil, r.missing(i, names)
		}
		places = append(places, at)
	}
	return places, nil
}

// missing returns the error for a table without the column of the field with index i.
func (r *keyReader) missing(i int, names []string) error {
	field := r.Names[i]
	text := fmt.Sprintf("no column is named %.80q; the columns are %s: choose one with --column "+
		"%s=COLUMN", r.headers[i], ingest.List(names), field)
	if len(r.Names) == 1 && r.table.Sheet == "" {
		text += ", or pass --lines if each line is one key"
	}
	return ingest.Coded(CodeMissingColumn, &ingest.InputError{Text: text},
		"field", field, "columns", strings.Join(names, ", "))
}

func (r *keyReader) key(cells []ingest.Cell, places [][]int) (key []string, err error) {
	for i, indices := range places {
		var parts []string
		for _, at := range indices {
			err = errors.Join(err, r.checkCell(cells[at], i))
			if len(indices) == 1 || !sealed.IsNull(cells[at].Text) {
				parts = append(parts, cells[at].Text)
			}
		}
		key = append(key, ingest.JoinTexts(parts))
	}
	if err != nil {
		return nil, err
	}
	return key, nil
}

// checkCell returns an error if a cell of the field with index i may not have been read as
// intended.
func (r *keyReader) checkCell(c ingest.Cell, i int) error {
	err := unusable(c, r.Names[i])
	if r.guessed != "" && utf8.RuneCountInString(c.Text) < len(c.Text) {
		err = errors.Join(err, ingest.Coded(ingest.CodeEncoding, c.Errorf("%s: the key depends on the "+
			"file's encoding: save it as UTF-8, or confirm the guess with --encoding %s", r.Names[i],
			r.guessed)))
	}
	if r.Exact[i] && c.Exact && sealed.Text.Damage(c.Text) != "" { // a rounded number
		err = errors.Join(err, c.Errorf("%s: %s", r.Names[i], sealed.Text.Damage(c.Text)))
	}
	if r.Exact[i] && c.Changed {
		err = errors.Join(err, c.Errorf("%s: %s", r.Names[i], ingest.ChangedText))
	}
	return err
}
