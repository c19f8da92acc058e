package rows_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// withCategories describes a Brain whose text field "c" has the categories.
func withCategories(known []string) (*abi.Manifest, *about.Section) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "c", Type: abi.FieldText, MaxBytes: 64, Optional: true},
	}}
	inputs := map[string]about.Input{"c": {Categories: known}}
	return m, &about.Section{Languages: map[string]about.Text{"en": {Inputs: inputs}}}
}

// TestCategorySpellings reads each JSON value as a row of JSON, a cell of CSV, a single request and
// a pair. An unknown category stays as it was written.
func TestCategorySpellings(t *testing.T) {
	for _, c := range []struct{ known, value, want string }{
		{"False|True", `1`, "True"},
		{"False|True", `0.0`, "False"},
		{"False|True", `true`, "True"},
		{"False|True", `"FALSCH"`, "False"},
		{"False|True", `2`, "2"},
		{"0|1", `"True"`, "1"},
		{"0.0|1.0", `false`, "0.0"},
		{"1|True", `1`, "1"},
		{"1|True", `1.0`, "1.0"},
		{"Vero|Waar", `1`, "1"},
		{"10|20|more", `"10.00"`, "10"},
		{"10|20", `1E+1`, "10"},
		{"10.0|20.0", `10`, "10.0"},
		{"2.5|10.0", `"2.50"`, "2.5"},
		{"2.50|10.00", `2.5`, "2.50"},
		{"0.1|0.2", `0.10000000149011612`, "0.1"},
		{"1e-05|1.0", `0.00001`, "1e-05"},
		{"16777216|3", `16777217`, "16777217"},
		{"9007199254740992|3", `9007199254740993`, "9007199254740993"},
		{"1.1|2.10", `"1.10"`, "1.10"},
		{"1.1|beta", `"1.10"`, "1.10"},
		{"007|8", `7`, "7"},
		{"7|8", `"007"`, "007"},
		{"1E1|2", `10`, "10"},
		{"DE|US", `" us"`, "US"},
		{"Ko\u0308ln|Bonn", `"Köln"`, "Ko\u0308ln"},
	} {
		m, texts := withCategories(strings.Split(c.known, "|"))
		object, text := []byte(`{"c":`+c.value+`}`), strings.Trim(c.value, `"`)
		got := make(map[string][]byte)
		for form, table := range map[string][]byte{"JSON": object, "CSV": []byte("c\n" + text + "\n")} {
			list, err := readBoth(t, table, m, texts, rows.Options{})
			if err != nil {
				t.Fatal(err)
			}
			got[form] = list.Rows[0].Request
		}
		got["request"], _ = rows.Loosen(object, m, texts)
		got["pair"], _ = rows.Values([]string{"c=" + text}, m, texts, rows.Options{})
		for form, request := range got {
			var fields map[string]string
			if err := json.Unmarshal(request, &fields); err != nil || fields["c"] != c.want {
				t.Errorf("%s among %s as %s: got %s, want %q", c.value, c.known, form, request, c.want)
			}
		}
	}
}

func TestCategoriesWithDecimalComma(t *testing.T) {
	m, texts := withCategories([]string{"1.0", "2.5", "1000.0"})
	list, err := readBoth(t, []byte("id;c\n1;2,5\n2;1.000\n3;7.000\n"), m, texts, rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r := list.Rows
	if string(r[0].Request) != `{"c":"2.5"}` || r[2].Err != nil ||
		r[1].Err == nil || !strings.Contains(r[1].Err.Error(), "--decimal") {
		t.Errorf("got %s", requests(list))
	}
}

func TestCategoriesThatDifferInSpaces(t *testing.T) {
	m, texts := withCategories([]string{"a", " a"})
	list, err := readBoth(t, []byte(`{"c":" a"}`), m, texts, rows.Options{})
	if err != nil || string(list.Rows[0].Request) != `{"c":" a"}` {
		t.Errorf("got %+v, %v", list, err)
	}
}

func TestInfinitiesAndDates(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "ratio", Type: abi.FieldNumber}, {Name: "age", Type: abi.FieldNumber},
	}}
	inputs := map[string]about.Input{"ratio": {Range: about.Range{Advisory: true}}}
	texts := &about.Section{Languages: map[string]about.Text{"en": {Inputs: inputs}}}
	const table = "ratio,age\n-Infinity,1\n1,inf\n1,2026-12-05 00:00:00\n"
	list, err := readBoth(t, []byte(table), m, texts, rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if r := list.Rows; string(r[0].Request) != `{"age":1,"ratio":-1.7976931348623157e+308}` ||
		r[1].Err == nil || !strings.Contains(r[1].Err.Error(), "age: the number is infinite") ||
		r[2].Err == nil || !strings.Contains(r[2].Err.Error(), "age: the value is a date") {
		t.Errorf("got %s", requests(list))
	}
}

// TestMissingCategories reads the marks of missing values in a column of categories.
func TestMissingCategories(t *testing.T) {
	for _, c := range []struct{ known, cell, want string }{
		{"own|rent", "NA", `{}`},
		{"own|rent", "n/a", `{}`},
		{"own|rent", "#N/A", `{}`},
		{"own|rent", "NaN", `{}`},
		{"own|rent", "NULL", `{}`},
		{"own|rent", "None", `{"c":"None"}`},
		{"own|rent", "?", `{"c":"?"}`},
		{"own|rent", "-", `{"c":"-"}`},
		{"EU|NA", "NA", `{"c":"NA"}`},
		{"EU|NA", "na", `{"c":"NA"}`},
		{"EU|NA", "NULL", `{}`},
	} {
		m, texts := withCategories(strings.Split(c.known, "|"))
		list, err := readBoth(t, []byte("id,c\n1,"+c.cell+"\n"), m, texts, rows.Options{})
		if err != nil {
			t.Fatal(err)
		}

		request, _ := rows.Loosen([]byte(`{"c":"`+c.cell+`"}`), m, texts)
		pair, _ := rows.Values([]string{"c=" + c.cell}, m, texts, rows.Options{})
		for _, got := range [][]byte{list.Rows[0].Request, request, pair} {
			if string(got) != c.want {
				t.Errorf("%s among %s: got %s, want %s", c.cell, c.known, got, c.want)
			}
		}
	}
}

func TestMissingChoices(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "optional", Type: abi.FieldEnum, Values: []string{"a"}, Optional: true},
		{Name: "required", Type: abi.FieldEnum, Values: []string{"a"}},
		{Name: "text", Type: abi.FieldText, MaxBytes: 8},
	}}
	const table = "optional,required,text\nNA,a,NA\na,NA,b\n"
	list, err := readBoth(t, []byte(table), m, nil, rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if r := list.Rows; string(r[0].Request) != `{"required":"a","text":"NA"}` || r[1].Err == nil {
		t.Errorf("got %s", requests(list))
	}
}
