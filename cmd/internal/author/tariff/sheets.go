package tariff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func isKnown(column string) bool { return roleOf(column) != "" }

// isHeader reports whether some names are those of the columns that a table of bins needs.
func isHeader(names []string) bool {
	has := func(roles ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			return slices.Contains(roles, roleOf(name))
		})
	}
	return has(roleVariable) && has(roleBin, roleFrom, roleAbove, roleTo, roleBelow) &&
		has(rolePoints, roleFactors, roleLogOdds)
}

// HasBins reports whether a file is a workbook that has a table of bins in the named sheet.
func HasBins(raw []byte, sheet string) bool {
	file, err := ingest.Open(raw, "", sheet)
	return err == nil && slices.ContainsFunc(file.Outlines(isKnown), func(o ingest.Outline) bool {
		return strings.EqualFold(o.Name, ingest.Normal(sheet)) && isHeader(o.Header)
	})
}

// readSheets returns the entries of the chosen sheet, or else of all visible sheets with bins. A
// file of text counts as one sheet.
func (b *builder) readSheets(file *ingest.File) ([]entry, error) {
	outlines := file.Outlines(isKnown)
	var names []string
	for _, o := range outlines {
		if b.options.Sheet == "" && !o.Hidden && isHeader(o.Header) {
			names = append(names, o.Name)
		}
	}
	if names == nil {
		names = []string{b.options.Sheet}
	}

	var entries []entry
	var read []string
	for _, name := range names {
		r := &reader{builder: b}
		if len(names) > 1 {
			r.sheet = sheetName(name)
		}

		more, err := r.read(file.WithSheet(name))
		if err != nil {
			return nil, r.sheet.locate(err)
		}
		if cause := b.conflict(r, entries, more); cause != "" {
			return nil, ingest.Coded(ingest.CodeSheet, &ingest.InputError{Text: fmt.Sprintf(
				"the sheets %s have bins, but cannot be parts of one model, because %s; if each is a "+
					"whole model, choose one with --sheet, and otherwise copy the parts into one sheet",
				ingest.List(names), cause)})
		}

		b.kind = r.values
		entries = append(entries, more...)
		read = append(read, r.table.Sheet)
	}

	b.reportSheets(read, outlines)
	return entries, nil
}

// conflict returns the reason why a sheet's entries cannot join the earlier ones, or "". Versions
// of a model share their base value or a variable's table, and parts of a model do not.
func (b *builder) conflict(r *reader, earlier, entries []entry) string {
	if b.kind != "" && b.kind != r.values {
		return fmt.Sprintf("one has %s and another %s", b.kind, r.values)
	}

	tableOf := func(e entry) string {
		var names []string
		for _, name := range e.variables {
			names = append(names, ingest.FoldColumn(name))
		}
		slices.Sort(names)
		return strings.Join(names, " ")
	}
	sheets := make(map[string]sheetName)
	for _, e := range earlier {
		sheets[tableOf(e)] = e.sheet
	}

	for _, e := range entries {
		if sheet, repeated := sheets[tableOf(e)]; repeated {
			return fmt.Sprintf("%.80q and %.80q both have %s", sheet, e.sheet, e.tableName())
		}
	}
	return ""
}

// reportSheets names the sheets that were joined, and those that were left out.
func (b *builder) reportSheets(read []string, all []ingest.Outline) {
	if len(read) > 1 {
		b.warnf("the model joins the bins of the sheets %s; if one is no part of it, hide that sheet",
			ingest.List(read))
	}

	others := slices.DeleteFunc(all, func(o ingest.Outline) bool {
		return slices.Contains(read, o.Name)
	})
	if len(others) == 0 {
		return
	}

	text := fmt.Sprintf("the model has the bins of %s, and nothing from the sheets %s",
		ingest.List(read), ingest.ListSheets(others))
	if b.options.Sheet != "" {
		b.model.Notes = append(b.model.Notes, text)
		return
	}
	b.warnf("%s; a part of the model needs a visible sheet with a header such as variable, bin, "+
		"points", text)
}

// A sheetName is empty unless the model has several sheets, which messages must then tell apart.
type sheetName string

// locate adds the sheet to an error, which may be nil.
func (s sheetName) locate(err error) error {
	if s == "" || err == nil {
		return err
	}
	return fmt.Errorf("sheet %.80q: %w", s, err)
}
