package importer_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// changed writes the table of [people] after change has edited its lines, the header first.
func changed(t *testing.T, change func(rows []string) []string) string {
	t.Helper()
	path := people(t, 90, header)
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows := change(strings.Split(strings.TrimSpace(string(raw)), "\n"))
	if err := os.WriteFile(path, []byte(strings.Join(rows, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestTables checks that the refusal of a table names the cause and a fix.
func TestTables(t *testing.T) {
	replaced := func(pairs ...string) func([]string) []string {
		return func(rows []string) []string {
			text := strings.NewReplacer(pairs...).Replace(strings.Join(rows, "\n"))
			return strings.Split(text, "\n")
		}
	}
	for _, c := range []struct {
		name, want string
		change     func([]string) []string
	}{
		{"no header", "the table has no header", func(r []string) []string { return r[1:] }},
		{"a unit", `"chol" has "`, func(r []string) []string {
			for i := range r[1:] {
				r[i+1] = strings.Replace(r[i+1], ",", ",mg ", 1)
			}
			return r
		}},
		{"other labels", "the model predicts >50 % (gut), krank; write", replaced("krank", "1", ">50 % (gut)", "0")},
		{"no label and a column less", `"disease" has "`, func(r []string) []string {
			for i := range r {
				r[i] = r[i][strings.Index(r[i], ",")+1:]
			}
			return r
		}},
	} {
		_, err := importer.Import(t.Context(), options(t, file(t, 2, risk()), changed(t, c.change)))
		if !errors.Is(err, spec.ErrModel) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	o := options(t, file(t, 2, unnamed()), changed(t, replaced(">50 % (gut)", "well")))
	if _, err := importer.Import(t.Context(), o); err == nil ||
		!strings.Contains(err.Error(), `--labels "well,krank", with which the accuracy is 100.0 %`) {
		t.Errorf("labels in another order: %v", err)
	}
}

// TestIndexAndEmptyCells checks that pandas' index and rows without an answer are skipped.
func TestIndexAndEmptyCells(t *testing.T) {
	o := options(t, file(t, 2, risk()), changed(t, func(r []string) []string {
		for i := range r {
			r[i] = "7," + r[i]
		}
		r[0], r[5] = ","+header, "5,,200,krank"
		return r
	}))
	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if r.All.Rows != 89 || r.All.Differ != 0 || !slices.Equal(r.Ignored, []string{""}) ||
		len(r.Unread) != 1 || !strings.Contains(r.Unread[0], "is empty in 1 rows") ||
		!strings.Contains(r.Text(), "the model cannot answer 1 of the") {
		t.Errorf("%s", r.Text())
	}
	if _, err := imported(t, o, "risk").Trace([]byte(`{"features": {"chol": 200}}`)); err == nil {
		t.Error("a request without an age was answered")
	}
}

// TestOtherColumns checks that the extra column with the model's labels is taken for the targets.
func TestOtherColumns(t *testing.T) {
	const dir = "testdata/trained/complaint/"
	raw, err := os.ReadFile(dir + "rows.csv")
	if err != nil {
		t.Fatal(err)
	}
	rows := strings.Split(strings.TrimSpace(string(raw)), "\n")
	for i := range rows {
		rows[i] += ",yesterday"
	}
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(strings.Join(rows, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := importer.Import(t.Context(), options(t, dir+"model.onnx", path))
	if err != nil || r.Original == nil || !slices.Equal(r.Ignored, []string{"yesterday"}) {
		t.Fatalf("%+v, %v", r, err)
	}

	const warning = "the import ignores the columns yesterday"
	if !slices.Contains(r.Brief(), display.Line{Label: "warning", Text: warning}) {
		t.Error(r.Brief())
	}
}
