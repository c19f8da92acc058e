package inputs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// Coverage counts the rows that were not tested. The other figures of a report describe only the
// rows that are neither Unanswered nor Surplus.
type Coverage struct {
	Rows int `json:"rows"`
	// Unanswered counts the rows that cannot be read, or for which the model is not defined. Surplus
	// counts the others beyond the most that an import tests.
	Unanswered int `json:"unanswered"`
	Surplus    int `json:"surplus"`
	// Uncompared counts those of both kinds that have a production score, and Unscored the tested
	// rows that lack one.
	Uncompared int `json:"uncompared"`
	Unscored   int `json:"unscored"`
}

// An obstacle is the reason why the model has no answer to some rows.
type obstacle struct {
	// kind is the same for all those rows, and text describes the first.
	kind, text string
	first      int
	rows       int
}

// account explains each row of the file that is not among the table's rows. A bin that the model
// lacks may show only in those, so it also examines the rows beyond [readMax]. undefined returns
// the obstacle to a row that can be read, or nil.
func (t *Table) account(scoreColumns []string, undefined func(row []Cell) *obstacle) {
	file := t.file
	t.file = nil
	t.Coverage.Rows = len(file.Rows)

	// A client records the unknown categories that it reads, so these rows get a copy.
	c := *t.Client
	c.Columns = slices.Clone(c.Columns)

	scoresIn := scoreCounter(file, scoreColumns)
	obstacles := make(map[string]*obstacle)
	scoredObstacles := 0

	for place, r := range file.Rows {
		scores := scoresIn(r)
		if _, tested := slices.BinarySearch(t.Places, place); tested {
			t.Coverage.Unscored += num.Bit(scores < len(scoreColumns))
			continue
		}
		t.Coverage.Uncompared += num.Bit(scores > 0)

		var found *obstacle
		if row, err := c.take(r); err != nil {
			found = unreadable(err)
		} else {
			found = undefined(row)
		}
		if found == nil {
			t.Coverage.Surplus++
			continue
		}

		t.Coverage.Unanswered++
		scoredObstacles += num.Bit(scores > 0)
		if obstacles[found.kind] == nil {
			found.first = place + 1
			obstacles[found.kind] = found
		}
		obstacles[found.kind].rows++
	}

	if t.Coverage.Unanswered > 0 {
		t.warnOfObstacles(obstacles, scoredObstacles)
	}
	if n := t.Coverage.Uncompared - scoredObstacles; n > 0 {
		t.Omissions = append(t.Omissions,
			fmt.Sprintf("the import tests only the first %d usable rows, so "+
				"it did not compare the production scores of %s; shuffle the rows, or put the rare ones first",
				rowsMax, show.Count(n, "further row")))
	}
}

// scoreCounter returns a function that counts the production scores of a row.
func scoreCounter(file *rows.List, names []string) func(rows.Row) int {
	var columns []int
	for _, name := range names {
		if at, _ := ingest.FindColumn(name, file.Columns, SamePlain); at >= 0 {
			columns = append(columns, at)
		}
	}

	return func(r rows.Row) (scores int) {
		for _, at := range columns {
			scores += num.Bit(at < len(r.Cells) && !ingest.Missing(r.Cells[at]))
		}
		return scores
	}
}

// unreadable returns the obstacle of a row's error, which is the same wherever the row is.
func unreadable(err error) *obstacle {
	text := ingest.TrimLine(err.Error())
	if e, ok := errors.AsType[*ingest.InputError](err); ok {
		text = e.Text
	}
	return &obstacle{kind: text, text: text}
}

// warnOfObstacles counts the unanswered rows by their causes, the commonest first. scored is the
// number of those that have a production score.
func (t *Table) warnOfObstacles(obstacles map[string]*obstacle, scored int) {
	const causesMax = 10

	sorted := slices.SortedFunc(maps.Values(obstacles), func(a, b *obstacle) int {
		return cmp.Or(b.rows-a.rows, a.first-b.first)
	})
	var causes []string
	rest := t.Coverage.Unanswered
	for _, o := range sorted[:min(len(sorted), causesMax)] {
		cause := fmt.Sprintf("%s, first row %d (%s)", show.Count(o.rows, "row"), o.first, o.text)
		causes = append(causes, cause)
		rest -= o.rows
	}
	if rest > 0 {
		causes = append(causes, show.Count(rest, "row")+" with other causes")
	}

	text := fmt.Sprintf("the model cannot answer %d of the %d rows", t.Coverage.Unanswered,
		t.Coverage.Rows)
	if scored > 0 {
		text += fmt.Sprintf(", although production scored %d of those", scored)
	}
	t.Omissions = append(t.Omissions, text+": "+strings.Join(causes, "; ")+
		"; clients will refuse such rows, so complete the model, or correct or remove them")
}

// gapIn returns the obstacle to a row that lacks a number that the model needs, or nil.
func (c *Client) gapIn(row []Cell) *obstacle {
	for i := range c.Columns {
		col := &c.Columns[i]
		if col.takes(row[i].Number) {
			continue
		}

		text := fmt.Sprintf("%q is empty", col.Name)
		if col.Formula != nil {
			text = "the model is not defined for the values of " + show.List(c.ReadBy(col.Formula))
		}
		return &obstacle{kind: text, text: text}
	}
	return nil
}

// noteSheets names the sheets of a workbook that were left out. It warns, unless the author chose
// the sheet.
func (t *Table) noteSheets(header *ingest.Table, o spec.Options) {
	t.sheet, t.otherSheets = header.Sheet, header.SheetNotice()
	if t.otherSheets == "" || o.Sheet != "" {
		return
	}

	fix := "if those have rows too, copy them into that sheet"
	if !o.ChoseBins {
		fix += ", and otherwise confirm it with --sheet"
	}
	t.Omissions = append(t.Omissions, "of the workbook of rows, "+t.otherSheets+"; "+fix)
	t.otherSheets = ""
}
