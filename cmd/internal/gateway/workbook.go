package gateway

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// sheetWarnings names the sheets that were left out of a workbook. A caller that read the table
// itself has already shown them, and one that chose the sheet expects it.
func (t *Table) sheetWarnings(table *client.Rows) []string {
	if t.Read != nil || t.Options.Sheet != "" || table.Sheet == "" {
		return nil
	}

	warnings := slices.Clone(table.Warnings)
	if len(table.Sheets) > 1 {
		warnings = append(warnings, fmt.Sprintf("of the sheets %s, only %.80q was read",
			ingest.List(table.Sheets), table.Sheet))
	}
	return warnings
}
