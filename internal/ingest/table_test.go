package ingest_test

import (
	"encoding/csv"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func known(name string) bool {
	name = strings.ToLower(name)
	return name == "text" || name == "label"
}

// flat writes a table's cells in one line, with "|" between cells and "/" behind rows.
func flat(t *ingest.Table) string {
	var b strings.Builder
	for _, row := range append([][]ingest.Cell{t.Columns}, t.Rows...) {
		for i, c := range row {
			if i > 0 {
				b.WriteString("|")
			}
			b.WriteString(c.Text)
		}
		b.WriteString("/")
	}
	return b.String()
}

// read reads a table through every entry point, and checks that they agree.
func read(t *testing.T, text string) (*ingest.Table, error) {
	t.Helper()
	const example = "text,label"
	file, err := ingest.Open([]byte(text), "", "")
	if err != nil {
		t.Fatal(err)
	}
	want, wantErr := file.Table(example, known)
	check := func(r *ingest.Rows, err error) {
		var rows [][]ingest.Cell
		for err == nil {
			var row []ingest.Cell
			if row, err = r.Next(); row == nil {
				break
			}
			rows = append(rows, row)
		}
		if r != nil && r.JSONLines && err != nil && wantErr != nil {
			return // Its errors are about lines.
		}
		if fmt.Sprint(err) != fmt.Sprint(wantErr) || err == nil &&
			(!reflect.DeepEqual(rows, want.Rows) || !reflect.DeepEqual(r.Columns, want.Columns)) {
			t.Errorf("%q: got %v, %v; want %v, %v", text, rows, err, want, wantErr)
		}
	}
	check(ingest.OpenRows(strings.NewReader(text), "", "", example, known))
	if !file.IsArray() {
		check(ingest.OpenStream(strings.NewReader(text), "", nil, example, known))
	}
	return want, wantErr
}

func TestShortLastRows(t *testing.T) {
	for text, want := range map[string]string{
		"text,label\na,b\nc\n":         "a|b/c|/",
		"text,label\na,b\nc,":          "a|b/c|/",
		"text,label\na,b\nc\x1a":       "a|b/c|/",
		"```\ntext,label\na,b\nc\n```": "a|b/c|/",
		"text,label\na\nb,c\nd":        "a|/b|c/d|/",
		"text,label\na":                "a|/",
	} {
		if table, err := read(t, text); err != nil || flat(table) != "text|label/"+want {
			t.Errorf("%q: %+v, %v", text, table, err)
		}
	}
}

func TestVerbatimCells(t *testing.T) {
	for text, want := range map[string][2]string{
		"text,label\na, e\u0301 \n":             {"é", " e\u0301 "},
		"text, label\na, e\u0301 \n":            {"é", "e\u0301"},
		"text,label\na,\"e\u0301\"\n":           {"é", "e\u0301"},
		"text,label\na,\" \"\n":                 {"", " "},
		`{"text":1,"label":""}`:                 {"", ""},
		"{\"text\":1,\"label\":\"e\u0301\\r\"}": {"é\n", "e\u0301\r"},
	} {
		table, err := read(t, text)
		if err != nil {
			t.Fatal(err)
		}
		if c := table.Rows[0][1]; c.Verbatim == nil || [2]string{c.Text, *c.Verbatim} != want {
			t.Errorf("%q: got %+v, want %q", text, c, want)
		}
	}
}

func TestTablesOfSpreadsheets(t *testing.T) {
	const want = "text|label/a joy, \"really\"|positive/dull;\nslow|negative/"
	for name, text := range map[string]string{
		"comma":         "text,label\n\"a joy, \"\"really\"\"\",positive\n\"dull;\nslow\",negative\n",
		"semicolon":     "text;label\n\"a joy, \"\"really\"\"\";positive\n\"dull;\nslow\";negative",
		"tab":           "text\tlabel\na joy, \"really\"\tpositive\n\"dull;\nslow\"\tnegative\n",
		"bar":           "text|label\na joy, \"really\"|positive\n\"dull;\nslow\"|negative\n",
		"named":         "sep=;\ntext;label\na joy, \"really\";positive\n\"dull;\nslow\";negative\n",
		"named in tabs": "sep=\t\ntext\tlabel\na joy, \"really\"\tpositive\n\"dull;\nslow\"\tnegative\n",
		"all quoted":    "\"text\" , \"label\"\n\"a joy, \"\"really\"\"\", \"positive\"\n\"dull;\nslow\", \"negative\"\n",
		"spaces":        " text ; label \n a joy, \"really\" ; positive\n\"dull;\nslow\" ;negative  \n",
		"blank rows":    "\n;;\ntext;label;;\n\na joy, \"really\";positive;;\n;;;\n\"dull;\nslow\";negative;;\n;;;\n",
		"titles":        "Reviews;\n2026, all\n\ntext;label\na joy, \"really\";positive\n\"dull;\nslow\";negative\n",
		"two headers":   "text;label\na joy, \"really\";positive\ntext;label\n\"dull;\nslow\";negative\n",
		"lines":         "{\"text\":\"a joy, \\\"really\\\"\",\"label\":\"positive\"}\n\n{\"label\":\"negative\",\"text\":\"dull;\\r\\nslow\"}\n",
		"array":         "[{\"text\":\"a joy, \\\"really\\\"\",\"label\":\"positive\"},\n{\"text\":\"dull;\\nslow\",\"label\":\"negative\"}]",
	} {
		if table, err := read(t, text); err != nil || flat(table) != want {
			t.Errorf("%s: %+v, %v", name, table, err)
		}
	}
}

func TestTableOfOneColumn(t *testing.T) {
	table, err := read(t, "Text\ndull, slow; far too long\n\"a\njoy\"\n")
	if err != nil || flat(table) != "Text/dull, slow; far too long/a\njoy/" {
		t.Errorf("%+v, %v", table, err)
	}
	if c := table.Rows[1][0]; c.Line != 3 || c.Column != 1 {
		t.Errorf("%+v", c)
	}
}

func TestTableErrors(t *testing.T) {
	for _, c := range []struct {
		text         string
		line, column int
		problem      string
	}{
		{"", 0, 0, "empty"},
		{"\n \n", 0, 0, "empty"},
		{"\na,b\n1,2\n", 2, 1, "the table has no header: add a first line with the column names, such as text,label"},
		{"a joy,positive\ntext,label\n", 1, 1, "the table has no header: add a first line with the column names, such as text,label"},
		{"text,label\né, \"open\n", 2, 4, "unterminated quote"},
		{"{\"text\":1}\n{\"text\":2,}", 2, 11, "invalid JSON"},
		{"{\"text\":[1]}", 1, 10, "not arrays"},
		{"[{\"text\":1}] x", 1, 14, "after the end"},
		{"[{\"text\":1}", 1, 12, "invalid JSON"},
		{"[1]", 1, 3, "a row must be an object"},
		{"{\"text\":1,\n\"text\":2}", 2, 9, "duplicate key"},
		{"{\"a\":{\"a\":{\"a\":{\"a\":{\"a\":1}}}}}", 1, 22, "not arrays"},
		{"text,label\na,b\nc", 3, 1, "ends in the middle of this row"},
		{"[]", 0, 0, "empty"},
	} {
		_, err := read(t, c.text)
		var e *ingest.InputError
		if !errors.As(err, &e) || e.Line != c.line || e.Column != c.column ||
			!strings.Contains(e.Text, c.problem) {
			t.Errorf("%q: %v, want %d, %d, %s", c.text, err, c.line, c.column, c.problem)
		}
	}
	var many strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&many, "{\"%d\":1}\n", i)
	}
	if _, err := ingest.ReadObjects(many.String()); err == nil {
		t.Error("rows of which each has its own column were put under all of them")
	}
}

// FuzzReadTable: what encoding/csv writes is read as it was, and nothing takes long.
func FuzzReadTable(f *testing.F) {
	f.Add("a \"joy\", really", "x;\ty\n", ";")
	f.Add("\"\"\"\"", "", "sep=")
	f.Add("{\"text\":{\"a\":1}}", "[{}]", ",")
	f.Fuzz(func(t *testing.T, first, second, other string) {
		for _, text := range []string{other, first + "\n" + second} {
			table, err := ingest.ReadTable(text, "text,label", known)
			if err == nil && len(table.Columns) == 0 {
				t.Errorf("%q has no columns", text)
			}
			if table, err := ingest.ReadObjects(text); err == nil && len(table.Rows) == 0 {
				t.Errorf("%q has no rows", text)
			}
		}
		clean := func(s string) string {
			return strings.TrimSpace(ingest.Normal(strings.ToValidUTF8(s, "")))
		}
		first, second = clean(first), clean(second)
		if first == "" || second == "" || known(first) || known(second) {
			return
		}
		for _, comma := range ",;\t|" {
			var b strings.Builder
			w := csv.NewWriter(&b)
			w.Comma = comma
			if err := w.WriteAll([][]string{{"text", "label"}, {first, second}}); err != nil {
				t.Fatal(err)
			}
			table, err := ingest.ReadTable(b.String(), "text,label", known)
			if err != nil || len(table.Rows) != 1 || table.Rows[0][0].Text != first ||
				table.Rows[0][1].Text != second {
				t.Errorf("%q: %+v, %v", b.String(), table, err)
			}
		}
	})
}
