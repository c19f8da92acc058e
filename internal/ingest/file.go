package ingest

import (
	"slices"
	"strconv"
	"strings"
)

// namesShown is how many names a message lists.
const namesShown = 20

// File is a file with a table: delimited text, rows in JSON, or an xlsx workbook.
type File struct {
	// Encoding is the legacy encoding that the file was read in, as [Decode] returns it.
	Encoding string
	// Arrays apply to rows in JSON.
	Arrays ArrayRules

	text string
	book *workbook
	// sheet is the name of the sheet that the user chose, or empty.
	sheet string
	// keepsLoneName is passed to the [Table] of a workbook.
	keepsLoneName bool
}

// Open recognises the format of a file by its content. encoding is passed to [Decode]. sheet names
// the sheet of a workbook; if it is empty, [File.Table] chooses one.
func Open(raw []byte, encoding, sheet string) (*File, error) {
	f := &File{sheet: sheet}
	var err error
	if IsWorkbook(raw) {
		f.book, err = openWorkbook(raw)
	} else {
		f.text, f.Encoding, err = toUTF8(raw, encoding)
		f.text = unfenced(trimEndOfFile(unixLines(f.text)))
	}
	if err != nil {
		return nil, err
	}
	if f.book == nil && sheet != "" {
		return nil, Coded(CodeSheet, inputError("the file is not a workbook, so it has no sheet %.80q",
			sheet))
	}
	return f, nil
}

// unfenced removes the Markdown code fence around a table that was copied from a chat or a page.
// The lines keep their numbers.
func unfenced(text string) string {
	const fence = "```"
	body, closed := strings.CutSuffix(strings.TrimRight(text, " \n"), "\n"+fence)
	if at := strings.IndexByte(body, '\n'); closed && at >= 0 && strings.HasPrefix(body, fence) {
		return body[at:] + "\n"
	}
	return text
}

// Text returns the decoded text of a file that is not a workbook.
func (f *File) Text() string { return f.text }

// IsJSON reports whether the file has rows in JSON.
func (f *File) IsJSON() bool { return IsJSON(f.text) }

// IsArray reports whether the file is a JSON array.
func (f *File) IsArray() bool { return strings.HasPrefix(strings.TrimSpace(f.text), "[") }

// Sheets returns the names of a workbook's visible sheets, and nil for other files.
func (f *File) Sheets() (names []string) {
	if f.book == nil {
		return nil
	}
	for _, s := range f.book.sheets {
		if !s.hidden {
			names = append(names, s.name)
		}
	}
	return names
}

// Table reads the table; example and known are those of [ReadTable]. Unless a sheet was named, it
// reads the visible sheet of a workbook whose header has the most known names. If several have
// that many, the error has [CodeSheet], and the first of them as its value "first".
func (f *File) Table(example string, known func(name string) bool) (*Table, error) {
	switch {
	case f.IsJSON():
		return f.Arrays.ReadObjects(f.text)
	case f.book == nil:
		return ReadTable(f.text, example, known)
	}
	s, err := f.chooseSheet(known)
	if err != nil {
		return nil, err
	}
	g, err := f.book.readSheet(s, CellsMax)
	if err != nil {
		return nil, err
	}
	t := &Table{Sheet: s.name, OtherSheets: f.otherSheets(s.name), keepsLoneName: f.keepsLoneName}
	skip, names := findHeader(g.rows, known)
	if err := t.setColumns(g.rows, skip, names, example); err != nil {
		return nil, err
	}

	// The columns of a table without a header are in line 0.
	err = newRowWatcher(t, known, t.Columns[0].Line).takeSheet(g.rows[skip+1:])
	t.dropMargin()
	for _, row := range t.Rows {
		if _, hidden := slices.BinarySearch(g.hidden, row[0].Line); hidden {
			t.Hidden = append(t.Hidden, int(row[0].Line))
		}
	}
	return t, err
}

// dropMargin removes the blank columns to the left of a table.
func (t *Table) dropMargin() {
	used := func(c Cell) bool { return !c.blank() }
	margin := slices.IndexFunc(t.Columns, used)
	for _, row := range t.Rows {
		margin = min(margin, slices.IndexFunc(row, used))
	}
	margin = max(margin, 0)
	t.Columns = t.Columns[margin:]
	for i, row := range t.Rows {
		t.Rows[i] = row[margin:]
	}
}

// chooseSheet returns the sheet that the user named, or else the one with the best header.
func (f *File) chooseSheet(known func(name string) bool) (sheet, error) {
	var best []sheet
	most, cells := -1, 0
	for _, s := range f.book.sheets {
		if f.sheet != "" && strings.EqualFold(s.name, Normal(f.sheet)) {
			return s, nil
		}
		if f.sheet != "" || s.hidden {
			continue
		}
		g, err := f.book.readSheet(s, headerSearch)
		if err != nil {
			return sheet{}, err
		}
		if cells += g.cells; cells > CellsMax {
			return sheet{}, manyCells()
		}
		_, names := findHeader(g.rows, known)
		if len(g.rows) < 2 { // an empty template does not compete with a sheet that has rows
			names = min(names, 1) - 1
		}
		if names > most {
			best, most = nil, names
		}
		if names == most {
			best = append(best, s)
		}
	}
	switch {
	case len(best) == 0 && f.sheet == "":
		return sheet{}, Coded(CodeEmpty, inputError("the workbook has no visible sheet with cells"))
	case len(best) == 0:
		all := List(f.Sheets())
		return sheet{}, Coded(CodeSheet, inputError("the workbook has no sheet %.80q; its sheets are %s",
			f.sheet, all), "sheets", all)
	case len(best) == 1 || most <= 0:
		return best[0], nil
	}
	names := make([]string, len(best))
	for i, s := range best {
		names[i] = s.name
	}
	return sheet{}, Coded(CodeSheet, inputError("the sheets %s fit equally well: choose one with "+
		"--sheet %.80q", List(names), names[0]), "sheets", List(names), "first", names[0])
}

// List quotes the first names for a message, and counts the others.
func List(names []string) string {
	const runesMax = 40
	quoted := make([]string, min(len(names), namesShown))
	for i := range quoted {
		name := []rune(names[i])
		if len(name) > runesMax {
			name = append(name[:runesMax], '…')
		}
		quoted[i] = strconv.Quote(string(name))
	}
	text := strings.Join(quoted, ", ")
	if more := len(names) - len(quoted); more > 0 {
		text += " and " + strconv.Itoa(more) + " more"
	}
	return text
}

// Guess reads a table none of whose column names is known, so that its columns can be offered to
// the user. It takes the first row for the header, or a later one below a title.
func (f *File) Guess(example string) (*Table, error) {
	var header []Cell
	if f.book != nil {
		s, err := f.chooseSheet(func(string) bool { return false })
		if err != nil {
			return nil, err
		}
		g, err := f.book.readSheet(s, headerSearch)
		if err != nil {
			return nil, err
		}
		header = likelyHeader(g.rows)
	} else {
		from, separators := separatorsOf(f.text)
		for _, separator := range separators {
			rows, _ := (&cutter{text: f.text, at: from, separator: separator}).rows(headerSearch)
			if row := likelyHeader(rows); filled(row) > filled(header) {
				header = row
			}
		}
	}
	numeric := slices.ContainsFunc(header, func(c Cell) bool {
		_, number := readNumber(c.Text)
		return number
	})
	return f.Table(example, func(name string) bool {
		return !numeric && name != "" &&
			slices.ContainsFunc(header, func(c Cell) bool { return c.Text == name })
	})
}

// likelyHeader returns the first row with several cells if those above it look like titles, and
// otherwise the first row: the separator may be part of the texts of a single column.
func likelyHeader(rows [][]Cell) []Cell {
	at := slices.IndexFunc(rows, func(row []Cell) bool { return filled(row) > 1 })
	switch {
	case len(rows) == 0:
		return nil
	case at > 0 && (rows[0][0].inSheet || len(rows[0]) > 1 || gap(rows[at-1], rows[at])):
		return rows[at]
	}
	return rows[0]
}
