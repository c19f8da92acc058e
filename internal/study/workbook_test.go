package study

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest/ingesttest"
)

func TestOtherSheetsAreNamed(t *testing.T) {
	rows := heartHeader + "\n" + strings.Join(heartRows(t), "\n")
	book := ingesttest.Workbook(t, ingesttest.Sheet{Name: "Now", Text: rows},
		ingesttest.Sheet{Name: "Earlier", Text: rows, Hidden: true})

	for sheet, warns := range map[string]bool{"": true, "Now": false} {
		table, err := heart(t).ReadTable(bytes.NewReader(book), ReadOptions{Sheet: sheet})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(table.Notes, func(note string) bool {
			return strings.Contains(note, `the hidden "Earlier"`) && IsWarning(note) == warns
		}) {
			t.Errorf("with the sheet %q: got the notes %q", sheet, table.Notes)
		}
	}
}
