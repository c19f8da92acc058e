package ingest

import (
	"fmt"
	"slices"
	"strings"
)

// An Outline describes a sheet by its first rows.
type Outline struct {
	Name   string
	Hidden bool
	// Header has the names of its columns. It is nil unless one is known and a row follows.
	Header []string
}

// Outlines describes the sheets of a workbook that are not empty, and returns nil for other files.
// known is that of [ReadTable].
func (f *File) Outlines(known func(name string) bool) (outlines []Outline) {
	if f.book == nil {
		return nil
	}

	// The copy has its own budget, so that the other sheets cannot make a table too large.
	book, cells := *f.book, 0
	for _, s := range book.sheets {
		o := Outline{Name: s.name, Hidden: s.hidden}
		if cells > CellsMax {
			outlines = append(outlines, o)
			continue
		}

		// A sheet that cannot be read is listed too, since it may have cells.
		g, err := book.readSheet(s, headerSearch)
		if err != nil {
			outlines = append(outlines, o)
			continue
		}
		cells += g.cells

		if at, names := findHeader(g.rows, known); names > 0 && at+1 < len(g.rows) {
			o.Header = Texts(g.rows[max(at, 0)])
		}
		if len(g.rows) > 0 {
			outlines = append(outlines, o)
		}
	}
	return outlines
}

// HasSheet reports whether the file is a workbook with a sheet of that name, even a hidden one.
func (f *File) HasSheet(name string) bool {
	return f.book != nil && slices.ContainsFunc(f.book.sheets, func(s sheet) bool {
		return strings.EqualFold(s.name, Normal(name))
	})
}

// WithSheet returns the same workbook with another choice of sheet.
func (f *File) WithSheet(name string) *File {
	chosen := *f
	chosen.sheet = name
	return &chosen
}

// otherSheets returns the sheets that have cells, except the one that was read.
func (f *File) otherSheets(read string) []Outline {
	if len(f.book.sheets) == 1 {
		return nil
	}
	if f.book.outlines == nil {
		f.book.outlines = f.Outlines(func(string) bool { return false })
	}

	isRead := func(o Outline) bool { return o.Name == read }
	return slices.DeleteFunc(slices.Clone(f.book.outlines), isRead)
}

// ListSheets is [List] for sheets. It marks the hidden ones, which users would not find.
func ListSheets(sheets []Outline) string {
	var visible, hidden []string
	for _, s := range sheets {
		if s.Hidden {
			hidden = append(hidden, s.Name)
		} else {
			visible = append(visible, s.Name)
		}
	}

	switch {
	case hidden == nil:
		return List(visible)
	case visible == nil:
		return "the hidden " + List(hidden)
	}
	return List(visible) + " and the hidden " + List(hidden)
}

// HiddenSheetWarnings names the hidden sheets that were left out. It is for callers that offer a
// choice among [File.Sheets], where those are missing.
func (t *Table) HiddenSheetWarnings() []string {
	var names []string
	for _, s := range t.OtherSheets {
		if s.Hidden {
			names = append(names, s.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{"the workbook hides the sheets " + List(names) + ", which were not read"}
}

// SheetNotice names the sheets that were left out, or returns "" if there are none.
func (t *Table) SheetNotice() string {
	if len(t.OtherSheets) == 0 {
		return ""
	}
	return fmt.Sprintf("only the sheet %.80q was read, and not %s", t.Sheet, ListSheets(t.OtherSheets))
}
