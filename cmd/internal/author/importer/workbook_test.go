package importer_test

import (
	"archive/zip"
	"bytes"
	"html"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
)

// workbookOf saves a CSV file as an xlsx workbook with a title above the table.
func workbookOf(t *testing.T, csv string) string {
	t.Helper()
	raw, err := os.ReadFile(csv)
	if err != nil {
		t.Fatal(err)
	}
	sheet := ""
	for line := range strings.SplitSeq("Held-out rows\n"+strings.TrimSpace(string(raw)), "\n") {
		sheet += "<row><c/><c/>"
		for cell := range strings.SplitSeq(line, ",") {
			if _, err := strconv.ParseFloat(cell, 64); err == nil {
				sheet += "<c><v>" + cell + "</v></c>"
			} else {
				sheet += `<c t="inlineStr"><is><t>` + html.EscapeString(cell) + "</t></is></c>"
			}
		}
		sheet += "</row>"
	}
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, content := range map[string]string{
		"_rels/.rels":             `<Relationship Type="x/officeDocument" Target="workbook.xml"/>`,
		"_rels/workbook.xml.rels": `<Relationship Id="1" Type="x/worksheet" Target="rows.xml"/>`,
		"workbook.xml":            `<sheet name="Rows" id="1"/>`,
		"rows.xml":                "<sheetData>" + sheet + "</sheetData>",
	} {
		f, err := w.Create(name)
		if err == nil {
			_, err = f.Write([]byte(content))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rows.xlsx")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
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
