package csvask

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
)

// WriteScreening writes the rows of a table with a list's answers beside them. If a key has several
// entries, each cell has their texts in the same order, separated by " | ".
func WriteScreening(
	out io.Writer, table *client.ListRows, s *client.Screening, separator rune,
) error {
	if _, err := io.WriteString(out, ByteOrderMark); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	columns := entryColumns(&s.ListInfo)
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.name
	}
	rows := [][]string{distinct(cellTexts(table.Columns), []string{"answer"}, cellTexts(names),
		[]string{"note", "edition"})}
	for i := range s.Answers {
		a, cells := &s.Answers[i], make([]string, len(columns))
		for j, c := range columns {
			texts := make([]string, len(a.Entries))
			for k, entry := range a.Entries {
				texts[k] = c.text(entry)
			}
			cells[j] = Cell(strings.Join(texts, " | "))
		}
		note := cmp.Or(a.Cause, a.Incomplete())
		rows = append(rows, slices.Concat(
			[]string{strconv.Itoa(table.List[i].Line)},
			spreadsheetCells(table.List[i].Cells, table.List[i].Numeric, separator),
			[]string{string(a.Status)}, cells, []string{Cell(note), strconv.FormatUint(s.Edition, 10)}))
	}
	w := csv.NewWriter(out)
	w.Comma = separator
	if err := w.WriteAll(rows); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// entryColumn is a column that shows one field of the entries found.
type entryColumn struct {
	name string
	text func(client.ListEntry) string
}

func entryColumns(info *client.ListInfo) (columns []entryColumn) {
	if info.QuestionsPerKey > 1 { // only tolerant rules take several
		columns = []entryColumn{
			{"listed name", func(e client.ListEntry) string { return e.Name }},
			{"similarity", func(e client.ListEntry) string { return strconv.Itoa(e.Similarity) }},
		}
	}
	for i, k := range info.Keys {
		if info.Optional(i) {
			columns = append(columns, entryColumn{
				"listed " + k.Column, func(e client.ListEntry) string { return e.Date },
			})
		}
	}
	for _, name := range info.Values {
		columns = append(columns, entryColumn{
			"listed " + name, func(e client.ListEntry) string { return e.Values[name] },
		})
	}
	return columns
}
