package rows_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/rows"
)

func TestReadKeys(t *testing.T) {
	name := rows.KeyColumns{Names: []string{"name"}, Exact: []bool{false}}
	lines := name
	lines.Lines = true
	both := rows.KeyColumns{Names: []string{"name", "born"}, Exact: []bool{false, false}}
	password := rows.KeyColumns{Names: []string{"password"}, Exact: []bool{true}}
	for _, c := range []struct {
		about, file, text string
		columns           rows.KeyColumns
		assigned          map[string]string
		want              string
	}{
		{"table", "a.csv", "id,Name\n7,\"Doe, J\"\n8,\n", name, nil, `2["Doe, J"] 3[""]`},
		{"two columns", "", "born;name\n1970;Doe\n", both, nil, `2["Doe" "1970"]`},
		{"assigned", "a.csv", "id,firm\n7,A\n", name, map[string]string{"name": "firm"}, `2["A"]`},
		{"lines", "", "A\n\nB, C\n", name, nil, `1["A"] 3["B, C"]`},
		{"lines with commas", "a.txt", "Doe, J\nRoe, R\n", lines, nil, `1["Doe, J"] 2["Roe, R"]`},
		{"table on a pipe", "", "id,name\n7,A\n", name, nil, `2["A"]`},
		{"tabs in a text file", "a.txt", "id\tname\n7\tA\n", name, nil, `2["A"]`},
		{"JSON lines", "", "{\"name\":\"A\"}\n", name, nil, `1["A"]`},
		{"verbatim", "", "password\r\n a\xff \n", password, nil, `1["password"] 2[" a\xff "]`},
		{"header as a key", "a.csv", "password\npassword\n", password, nil, `2["password"]`},
		{"title on a pipe", "", "Export\nof\ntoday\nid,name\n7,A\n", name, nil, `5["A"]`},
		{"trimmed", "a.csv", "id,password\n1, a\n2,\" a\"\n", password, nil, `2[] 3[" a"]`},
		{"composed", "a.csv", "password\ne\u0301\ne\n", password, nil, `2[] 3["e"]`},
		{"guessed encoding", "a.csv", "name\n\xddbrahim I\xfe\xfdk\nA\n", name, nil, `2[] 3["A"]`},
		{"shifted cells", "a.csv", "name,id\nDoe, J,7\nA,8\n", name, nil, `2[] 3["A"]`},

		{"other columns", "a.csv", "id,firm\n7,A\n", name, nil, `--column name=COLUMN`},
		{"other columns on a pipe", "", "id,firm\n7,A\n", name, nil, `the columns are "id", "firm"`},
		{"other tabs", "a.txt", "id\tfirm\n7\tA\n", name, nil, `no column is named "name"`},
		{"other title", "", "Export\nid,firm\n7,A\n", name, nil, `no column is named "name"`},
		{"other text file", "a.txt", "id;firm\n7;A\n", name, nil, `or pass --lines`},
		{"quoted", "", "\"firm\"\n\"A\"\n", name, nil, `no column is named "name"`},
		{"aligned", "a.txt", "id    name  city\n1001  A B   C\n", name, nil, `aligned with spaces`},
		{"one of two", "a.csv", "name,id\nA,7\n", both, nil, `no column is named "born"`},
		{"twice", "a.csv", "NAME,Name\nA,B\n", name, nil, `two columns are named`},
		{"unknown field", "", "A\n", name, map[string]string{"x": "y"}, `no key column "x"`},
		{"empty", "", "\n", name, nil, `no keys`},
	} {
		list, keys, err := rows.ReadKeys([]byte(c.text), c.file, c.columns,
			rows.Options{Columns: c.assigned})
		if err != nil {
			if !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v, want %s", c.about, err, c.want)
			}
			continue
		}
		var got []string
		for i, key := range keys {
			got = append(got, fmt.Sprintf("%d%q", list.Rows[i].Line, key))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %s, want %s", c.about, got, c.want)
		}
	}
}

// TestSimilarKeyColumns has names that differ only in case and spaces. A key from the wrong column
// would be reported as not listed.
func TestSimilarKeyColumns(t *testing.T) {
	type columns = map[string]string
	two := rows.KeyColumns{Names: []string{"Case ID", "case_id"}, Exact: []bool{false, false}}
	one := rows.KeyColumns{Names: []string{"Case ID"}, Exact: []bool{false}}
	for _, c := range []struct {
		header  string
		keys    rows.KeyColumns
		options rows.Options
		want    string
	}{
		{"case_id,Case ID", two, rows.Options{}, `[["2" "1"]]`},
		{"a,b", two, rows.Options{Columns: columns{"Case ID": "a", "case_id": "b"}}, `[["1" "2"]]`},
		{"a,case_id", two, rows.Options{Columns: columns{"Case ID": "a"}}, `[["1" "2"]]`},
		{"a,b", two, rows.Options{Columns: columns{"Case ID": "a", "case_id": "a"}}, `[["1" "1"]]`},
		{"Case ID,case_id", one, rows.Options{Ignore: []string{"Case ID"}}, `[["2"]]`},
		{"Case ID,b", one, rows.Options{Ignore: []string{"Case ID"}}, `[["1"]]`},

		{"case_id,b", two, rows.Options{}, `no column is named "Case ID"`},
		{"Case ID,b", two, rows.Options{}, `no column is named "case_id"`},
		{"a,b", two, rows.Options{Columns: columns{"CASEID": "a"}}, `no key column "CASEID"`},
		{"a,b", one, rows.Options{Columns: columns{"Case ID": "a", "caseid": "b"}}, `both "a" and "b"`},
		{"CASEID,caseid", one, rows.Options{}, `two columns are named "CASEID" and "caseid"`},
	} {
		_, keys, err := rows.ReadKeys([]byte(c.header+"\n1,2\n"), "a.csv", c.keys, c.options)
		got := fmt.Sprintf("%q", keys)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s with %+v: got %s, want %s", c.header, c.options, got, c.want)
		}
	}
}

func FuzzReadKeys(f *testing.F) {
	f.Add([]byte("id,name\n7,A\n"), "a.csv")
	f.Add([]byte("A\n\xff\n"), "")
	f.Add([]byte(`[{"name":"A"},{"id":1}]`), "a.json")
	f.Fuzz(func(t *testing.T, raw []byte, file string) {
		columns := rows.KeyColumns{Names: []string{"name"}, Exact: []bool{len(raw)%2 == 0}}
		list, keys, err := rows.ReadKeys(raw, file, columns, rows.Options{})
		if err != nil {
			return
		}
		for i, row := range list.Rows {
			if (row.Err == nil) != (len(keys[i]) == 1) {
				t.Errorf("row %d has the key %q and the error %v", i, keys[i], row.Err)
			}
		}
	})
}

func TestRoundedNumberIsNoExactKey(t *testing.T) {
	card := rows.KeyColumns{Names: []string{"card"}, Exact: []bool{true}}
	const table = `[{"card": 4.11111111111111e+15}, {"card": "1e+15"}]`
	_, keys, err := rows.ReadKeys([]byte(table), "a.json", card, rows.Options{})
	if err != nil || keys[0] != nil || keys[1] == nil {
		t.Errorf("got %q, %v", keys, err)
	}
}

func TestDoubtfulKeysGetAWarning(t *testing.T) {
	name := rows.KeyColumns{Names: []string{"name"}, Exact: []bool{false}}
	for text, want := range map[string]string{
		"name,note\nA,\"call\nB,new\nC,15\"\nD,new\n": "lines that look like rows: 1, first in line 2",
		"First_Name,name\nA,B\n":                      `"First_Name" is not part of the key`,
		"name,note\nA,\"two\nlines\"\n":               "",
	} {
		list, _, err := rows.ReadKeys([]byte(text), "a.csv", name, rows.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(list.Warnings, " ")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
