package importer_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/internal/ingest/ingesttest"
)

// workbookOf saves a CSV file as an xlsx workbook with a title above the table.
func workbookOf(t *testing.T, csv string) string {
	t.Helper()
	raw, err := os.ReadFile(csv)
	if err != nil {
		t.Fatal(err)
	}
	text := ""
	for line := range strings.Lines("Held-out rows\n" + string(raw)) {
		text += ",," + line
	}
	book := ingesttest.Workbook(t, ingesttest.Sheet{Name: "Rows", Text: text})

	path := filepath.Join(t.TempDir(), "rows.xlsx")
	if err := os.WriteFile(path, book, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWorkbook(t *testing.T) {
	o := options(t, file(t, 2, risk()), workbookOf(t, people(t, 90, header)))
	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if r.All.Rows != 90 || r.All.Differ != 0 || len(r.Ignored) > 0 ||
		!slices.Contains(r.Notes, `the table was read from the sheet "Rows"`) {
		t.Errorf("%s", r.Text())
	}
}
