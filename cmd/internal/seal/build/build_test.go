package build

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/seal/list"
)

func config(t *testing.T) Config {
	dir := t.TempDir()
	return Config{
		Name: "watch", Out: filepath.Join(dir, "watch.list"), Home: filepath.Join(dir, "home"),
		Keys: []list.Column{{Name: "name", Rule: list.Name}}, Values: []string{"reason"},
		Now: time.Date(2027, 1, 12, 0, 0, 0, 0, time.UTC),
	}
}

// buildList builds a list from files that are named a, b and so on.
func buildList(t *testing.T, c Config, sources ...string) (*Built, error) {
	files := make([]File, len(sources))
	for i, text := range sources {
		content := io.NewSectionReader(strings.NewReader(text), 0, int64(len(text)))
		files[i] = File{string(rune('a' + i)), content}
	}
	return Build(t.Context(), files, c)
}

// lookup asks the built file with the stored key, and returns the first match.
func lookup(t *testing.T, c Config, cells ...string) string {
	t.Helper()
	data, err := os.ReadFile(c.Out)
	if err != nil {
		t.Fatal(err)
	}
	f, err := list.OpenFile(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	key, err := list.LoadKey(c.Home, f.Header)
	if err != nil {
		t.Fatal(err)
	}
	a, err := f.Lookup(key, cells...)
	if err != nil {
		t.Fatal(err)
	}
	if len(a.Matches) == 0 {
		return string(a.Verdict)
	}
	return a.Matches[0].String()
}

func TestTables(t *testing.T) {
	for _, source := range []string{
		"name,reason\nMüller Trading,\"fraud, 2024\"\n",
		"Watch list\r\n\r\nid;Reason; NAME \r\n1;fraud, 2024;M\xfcller Trading\r\n",
		"N-A-M-E,rea.son\nMüller Trading,\"fraud, 2024\"\n",
		"n-ame,Name,reason\nother,Müller Trading,\"fraud, 2024\"\n",
		`[{"name": "Müller Trading", "reason": "fraud, 2024"}]`,
	} {
		c := config(t)
		if _, err := buildList(t, c, source); err != nil {
			t.Fatal(err)
		}
		if got := lookup(t, c, "Trading, MULLER"); got != "listed: fraud, 2024" {
			t.Errorf("%q: got %q", source, got)
		}
	}
}

func TestLinesKeepTheirBytes(t *testing.T) {
	c := config(t)
	c.Keys, c.Values, c.Lines = nil, nil, list.Exact
	keys := []string{"key", `"a,b"`, " c ", "e\u0301", "\xfc"}
	built, err := buildList(t, c, strings.Join(keys, "\r\n")+"\r\n\r\nkey")
	if err != nil {
		t.Fatal(err)
	}
	if built.Entries != len(keys) || built.Duplicates != 1 || len(built.Notices) != 2 {
		t.Errorf("got %+v with %q", built.Report, built.Notices)
	}
	for _, key := range append(keys, "a,b", "c", "é", "ü") {
		if got := lookup(t, c, key); (got == "listed") != slices.Contains(keys, key) {
			t.Errorf("%q is %s", key, got)
		}
	}
}

func TestErrors(t *testing.T) {
	const header = "name,born,reason\nA,1,x\n"
	for source, want := range map[string]string{
		header + "-,1,x\n":         `line 3: column "name": invalid key: it has no letters or digits; fix`,
		header + "B,,x\n":          `line 3: column "born": invalid key: it is empty`,
		header + "B,1.23E+11,x\n":  `line 3: column "born": the number is written as a float`,
		header + "B,#DIV/0!,x\n":   `line 3: column "born": the cell has the error #DIV/0!`,
		header + "B,1970.0,x\n":    `line 3: column "born": the number is written as a float`,
		header + "B, Ltd,1,x\n":    `line 3, column 10: the row has 4 cells, but the header has 3`,
		header + "B,1,\"x\n":       `line 3, column 5: unterminated quote`,
		"name,born,reason\n":       `the list has no entries`,
		"name,born,reasons\nA,1,x": `the table has no column "reason" (did you mean "reasons"?)`,
		"Name,NAME,born,reason\n":  `the table has several columns "name"`,
		"A,1,x\n":                  `the table has no column "name"; its columns are "A", "1", "x"; if`,

		header + "B,1," + strings.Repeat("x", 257): `line 3: column "reason": invalid value`,
	} {
		c := config(t)
		c.Keys = append(c.Keys, list.Column{Name: "born", Rule: list.Digits})
		if _, err := buildList(t, c, source); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.50q: got %v, want %s", source, err, want)
		}
	}
}

func TestSkipInvalid(t *testing.T) {
	c := config(t)
	c.SkipInvalid = true
	built, err := buildList(t, c, "name,reason\n,x\nA,x\n"+strings.Repeat("B,x,y\n", 6))
	if err != nil {
		t.Fatal(err)
	}
	notices := built.Notices
	if built.Entries != 1 || built.Skipped != 7 || len(notices) != examplesMax+1 ||
		!strings.HasPrefix(notices[0], "skipped line 2:") || notices[examplesMax] != "skipped 2 more" {
		t.Errorf("kept %d and skipped %d: %q", built.Entries, built.Skipped, notices)
	}
	if _, err = buildList(t, c, "name,reason\n,x\n"); err == nil || !strings.Contains(err.Error(), "line 2") {
		t.Errorf("only invalid rows: %v", err)
	}
}

func TestKeyIsKeptFor30Days(t *testing.T) {
	const day = 24 * time.Hour
	c := config(t)
	var last list.PublicKey
	for i, step := range []struct {
		after         time.Duration
		flag, wantNew bool
	}{
		{0, false, true},
		{30*day - time.Second, false, false},
		{time.Second, false, true},
		{day, true, true},
		{29 * day, false, false},
		{-365 * day, false, true},
	} {
		c.Now, c.NewKey = c.Now.Add(step.after), step.flag
		built, err := buildList(t, c, "name,reason\nA,x\n")
		if err != nil {
			t.Fatal(err)
		}
		h := built.Header
		if h.Edition != uint64(i+1) || (h.PublicKey != last) != step.wantNew ||
			built.NewKey != step.wantNew {
			t.Errorf("build %d: edition %d, new key %v", i+1, h.Edition, built.NewKey)
		}
		last = h.PublicKey
	}
	c.NewKey = true
	if _, err := buildList(t, c, "name,reason\n,x\n"); err == nil || lookup(t, c, "A") != "listed: x" {
		t.Errorf("a failed build must keep the file and its key: %v", err)
	}
	c.Home = t.TempDir()
	if built, err := buildList(t, c, "name,reason\nA,x\n"); err != nil || built.Header.Edition != 7 {
		t.Errorf("in a new home, the edition must follow the file's: %+v, %v", built, err)
	}
}

func TestNationalPhonePrefixesAreNamed(t *testing.T) {
	c := config(t)
	c.Keys = []list.Column{{Name: "phone", Rule: list.Phone}}
	built, err := buildList(t, c, "phone,reason\n+54 9 11 2345 6789,x\n011 15 2345 6780,x\n8 65 123456,x")
	if err != nil {
		t.Fatal(err)
	}
	const want = "telephone numbers that seem to have a national prefix: 2, first in line 3"
	if got := strings.Join(built.Notices, "\n"); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestKeysThatWouldNotMatchAreNamed(t *testing.T) {
	for rows, want := range map[string]string{
		"A,1,x\nB,+4420794601,x\nC,+4420794602,x": "telephone numbers under the rule digits: 2, first in line 3",
		"A,1965-03-02,x":                   "dates under the rule digits: 1",
		"A,GB82WEST12345698765432,x":       "account numbers under the rule digits: 1",
		"JÃ¼rn,1,x":                        "read as Windows-1252",
		"A,1,\"call\nB,2,x\nC,3,15\"":      "lines that look like rows: 1, first in line 2",
		"A,1,\"a note\nof two lines, ok\"": "",
	} {
		c := config(t)
		c.Keys = append(c.Keys, list.Column{Name: "born", Rule: list.Digits})
		built, err := buildList(t, c, "name,born,reason\n"+rows)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(built.Notices, "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", rows, got, want)
		}
	}
}
