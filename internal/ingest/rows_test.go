package ingest

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func knownName(name string) bool { return name == "name" }

func allRows(r *Rows, err error) (rows [][]Cell, _ error) {
	if err != nil {
		return nil, err
	}
	for row, err := range r.All() {
		if err != nil {
			return rows, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func wholeTable(raw string) ([][]Cell, error) {
	f, err := Open([]byte(raw), "", "")
	if err != nil {
		return nil, err
	}
	t, err := f.Table("name", knownName)
	if err != nil {
		return nil, err
	}
	return t.Rows, nil
}

func TestRowsInPiecesEqualTheWholeTable(t *testing.T) {
	text := "Customers\n\nname;note\n"
	for i := range 40 {
		text += fmt.Sprintf("%%PDF-%d;plain\n\nMüller;\"two\nlines; \"\"quoted\"\"\"\nname;note\nshort\n", i)
	}
	crlf := strings.ReplaceAll(text, "\n", "\r\n")
	latin, _ := charmap.Windows1252.NewEncoder().String(crlf)
	marked, _ := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(crlf)
	unmarked, _ := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(text)
	for name, raw := range map[string]string{
		"LF": text, "CRLF": mark + crlf, "CR": strings.ReplaceAll(text, "\n", "\r"),
		"tabs": strings.ReplaceAll(text, ";", "\t"), "no last break": strings.TrimSpace(text),
		"Windows-1252": latin, "UTF-16": marked, "UTF-16 without a mark": unmarked,
		"JSON":       strings.Repeat(`{"name": "a"}`+"\n", 40),
		"open quote": text + `a;"b`,
		"NUL":        text + "a;\x00",
	} {
		want, wantErr := wholeTable(raw)
		for size := 64; size < 96; size++ {
			got, err := allRows(openRows(strings.NewReader(raw), size, "", "", "name", knownName))
			if fmt.Sprint(err) != fmt.Sprint(wantErr) || err == nil && !reflect.DeepEqual(got, want) {
				t.Fatalf("%s in pieces of %d: %d rows, %v; want %d, %v", name, size, len(got), err,
					len(want), wantErr)
			}
		}
	}
}

func TestRowsKeepTheNameOfASingleColumn(t *testing.T) {
	//nolint:dupword // The first row repeats the header.
	rows, err := allRows(OpenRows(strings.NewReader("name\nname\nother\n"), "", "", "", knownName))
	if err != nil || len(rows) != 2 {
		t.Errorf("got %v, %v", rows, err)
	}
}

func TestLines(t *testing.T) {
	for _, c := range []struct {
		raw, encoding string
		verbatim      bool
		want          []string
	}{
		{mark + " a,\"b \r\n\r\n \n", "", true, []string{"1 a,\"b ", "3 "}},
		{"e\u0301\n\xff", "", true, []string{"1e\u0301", "2\xff"}},
		{"a\n\n \ne\u0301\n", "", false, []string{"1a", "4é"}},
		{"M\xfcller\n", "", false, []string{"1Müller"}},
		{"M\xfcller\n", "latin1", true, []string{"1Müller"}},
		{"\xff\xfea\x00\n\x00b\x00", "", true, []string{"1a", "2b"}},
		{"\xff\xfea\x00\n\x00\x00\xd8", "", true, []string{"line 2, column 1: invalid UTF-16"}},
		{"%PDF-1.7\n", "", true, []string{"it is a PDF file"}},
		{"a\n" + strings.Repeat("b", 99), "", true, []string{"line 2: the line is too long"}},
	} {
		rows, err := allRows(openLines(strings.NewReader(c.raw), 12, c.encoding, c.verbatim))
		var got []string
		for _, row := range rows {
			got = append(got, fmt.Sprint(row[0].Line, row[0].Text))
		}
		if !slices.Equal(got, c.want) && (err == nil || !strings.HasPrefix(err.Error(), c.want[0])) {
			t.Errorf("%q: got %q, %v; want %q", c.raw, got, err, c.want)
		}
	}
}

func FuzzRows(f *testing.F) {
	f.Add("name,note\r\na,\"b\nc\"\n\nd\n" + strings.Repeat("e,f\n", 20))
	f.Add("\xff\xfen\x00a\x00m\x00e\x00\n\x00a\x00")
	f.Fuzz(func(t *testing.T, raw string) {
		r, err := openRows(strings.NewReader(raw), 16, "", "", "name", knownName)
		rows, _ := allRows(r, err)
		for _, row := range rows {
			if len(row) < len(r.Columns) {
				t.Errorf("a row has %d cells for %d columns", len(row), len(r.Columns))
			}
		}
		_, _ = allRows(openLines(strings.NewReader(raw), 16, "", len(raw)%2 == 0))
	})
}
