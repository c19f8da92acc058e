package tariff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// checkLeftovers records the cells above and beside the table as unused. It refuses those that are
// evidently a part of the model.
func (r *reader) checkLeftovers(file *ingest.File, entries []entry) error {
	rows, err := file.Leftovers(r.table)
	if err != nil {
		return err
	}
	beside, lone := r.besideBins()
	rows = append(rows, beside...)

	for _, row := range rows {
		cells := filled(row)
		if isHeader(ingest.Texts(cells)) {
			return cells[0].Errorf("this is the header of a second table of bins, besides that in row %d; "+
				"put all bins below one header, which may have both \"bin\" and \"from\"",
				r.table.Columns[0].Line)
		}
		r.unused = append(r.unused, cells...)
	}

	if slices.ContainsFunc(entries, func(e entry) bool { return len(e.variables) == 0 }) {
		return nil
	}
	return checkBase(slices.Concat(rows, lone, [][]ingest.Cell{r.table.Columns}))
}

// checkBase refuses a name of the base value that a number follows.
func checkBase(rows [][]ingest.Cell) error {
	for _, row := range rows {
		cells := filled(row)
		for i := 1; i < len(cells); i++ {
			name, value := cells[i-1], cells[i]
			if isBase(strings.TrimSuffix(name.Text, ":")) && single.MatchString(value.Text) {
				return name.Errorf("%.40q is outside the table, which has no base value; move it into a row "+
					"below the header", name.Text)
			}
		}
	}
	return nil
}

// reportUnused lists the unused cells. Without a digit they are titles or footnotes, and get a note
// instead of a warning.
func (r *reader) reportUnused() {
	if len(r.unused) == 0 {
		return
	}
	slices.SortStableFunc(r.unused, func(a, b ingest.Cell) int { return cmp.Compare(a.Line, b.Line) })

	var rows []string
	hasDigit := false
	for i, c := range r.unused {
		hasDigit = hasDigit || strings.ContainsAny(c.Text, digits)
		if i == 0 || c.Line != r.unused[i-1].Line {
			rows = append(rows, fmt.Sprintf("%.40q in row %d", c.Shown(), c.Line))
		}
	}
	if more := len(rows) - errorsMax; more > 0 {
		rows = append(rows[:errorsMax], fmt.Sprintf("and %d more rows", more))
	}

	text := r.sheet.locate(fmt.Errorf("the model does not use the cells outside its bins: %s",
		strings.Join(rows, ", "))).Error()
	if hasDigit {
		r.warnf("%s; if they belong to it, write them as rows of the table", text)
	} else {
		r.model.Notes = append(r.model.Notes, text)
	}
}

// filled returns the cells that are not blank.
func filled(row []ingest.Cell) []ingest.Cell {
	return slices.DeleteFunc(slices.Clone(row), func(c ingest.Cell) bool {
		return strings.TrimSpace(c.Text) == ""
	})
}
