package rows_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

func file(t testing.TB, path string) []byte {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// shipped returns the manifest and the texts of a Brain in plugins.
func shipped(t testing.TB, name string) (*abi.Manifest, *about.Section) {
	t.Helper()
	m := new(abi.Manifest)
	if err := json.Unmarshal(file(t, "../../plugins/"+name+"/manifest.json"), m); err != nil {
		t.Fatal(err)
	}
	texts, err := about.ParseSource(file(t, "../../plugins/"+name+"/about.json"), m)
	if err != nil {
		t.Fatal(err)
	}
	return m, texts
}

// TestNearMisses: a column stays local unless it may be meant for an input that has none.
func TestNearMisses(t *testing.T) {
	m, texts := shipped(t, "medical")
	for column, near := range map[string]string{
		"name": "", "id": "", "Patient ID": "", "record number": "", "date of birth": "", "notes": "",
		"患者": "", "氏名": "", "e-mail": "", "doctor": "", "ward": "", "visit date": "", "#": "",
		"age group": "", "exam date": "", // their inputs have columns
		"cholesterol": "chol", "max_heart_rate": "thalach", "maxHeartRate": "thalach", "vessels": "ca",
		"thallium": "thal", "sx": "sex", "slpoe": "slope", "CP type": "cp", "resting ecg": "restecg",
		"血圧": "trestbps", "Cholesterin": "chol",
	} {
		table := []byte("exam,age," + column + "\nheart,67,1\n")
		list, err := readBoth(t, table, m, texts, rows.Options{})
		e, refused := errors.AsType[*ingest.InputError](err)
		switch {
		case near == "" && (err != nil || !slices.Equal(list.KeptNames, []string{column}) ||
			requests(list) != `{"exam":"heart","features":{"age":67}} `+"\n"):
			t.Errorf("%s was not kept: %+v, %v", column, list, err)
		case near != "" && (!refused || e.Code != rows.CodeNearColumn || e.Values["field"] != near):
			t.Errorf("%s: %v, want it near %s", column, err, near)
		}
		h, err := rows.ReadHeader(table, m, texts, rows.Options{})
		if err != nil || h.Columns[1].Field != "age" ||
			h.Columns[2] != (rows.Column{Name: column, Sample: "1", Near: near}) {
			t.Errorf("header with %s: %+v, %v", column, h, err)
		}
	}
}

func TestNamedChoicesAreListed(t *testing.T) {
	m, texts := shipped(t, "medical")
	for pair, want := range map[string]string{
		"sex=M": "sex is not one of 0 (female), 1 (male)", "age=old": "age: not a number",
	} {
		_, err := rows.Values([]string{"exam=heart", pair}, m, texts, rows.Options{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", pair, err, want)
		}
	}
}

func TestKeptColumns(t *testing.T) {
	list, err := read(t, reviews, ",note,text,note,,secret,label\n0,a,good,b,c,d,positive\n",
		rows.Options{Ignore: []string{"secret"}})
	if err != nil || !slices.Equal(list.Kept, []int{1, 3, 4}) ||
		!slices.Equal(list.KeptNames, []string{"note", "note column 4", "column 5"}) {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestTotalRowIsRefused(t *testing.T) {
	for last, refused := range map[string]bool{
		"Total:,good": true, "合計,good": true, "b,total": false,
	} {
		list, err := read(t, reviews, "name,text\nTotal,good\n"+last+"\n", rows.Options{})
		if err != nil || list.Rows[0].Err != nil || (list.Rows[1].Err != nil) != refused {
			t.Errorf("%s: %+v, %v", last, list, err)
		}
	}
}

func TestColumnMapping(t *testing.T) {
	const table = "id,review,stars\n1,\"a joy, really\",5\n"
	m, texts := shipped(t, "sentiment")
	for _, c := range []struct {
		table   string
		columns map[string]string
		want    string
	}{
		{table, nil, `The columns are "id", "review", "stars"`},
		{"Export;\nid;body\n1;a\n", nil, `the columns are "id", "body". Choose one with --column text=`},
		{"body\nslow, dull\n", nil, `the columns are "body".`},
		{"1,a joy\n2,dull\n", nil, "the table has no header"},
		{table, map[string]string{"Text": "Review"}, `{"text":"a joy, really"} ` + "\n[id stars]"},
		{"text,summary\na,b\n", map[string]string{"text": "summary"}, `{"text":"b"} ` + "\n[text]"},
		{"body\nslow, dull\n", map[string]string{"text": "body"}, `{"text":"slow, dull"}`},
		{table, map[string]string{"text": "body"}, `there is no column "body"; the columns are "id",`},
		{table, map[string]string{"txt": "review"}, `no field "txt"; the closest match is "text"`},
		{table, map[string]string{"text": "id", "TEXT": "review"}, "both match"},
		{"text\nthe caf\xe9 \x96 it\x92s a joy\n", nil, `{"text":"the café – it’s a joy"}`},
		{"Reviews\n\ntext\ngood\n", nil, `{"text":"good"}`},
		{"```csv\ntext\ngood\n```\n", nil, `{"text":"good"} ` + "\n[]"},
	} {
		list, err := readBoth(t, []byte(c.table), m, texts, rows.Options{Columns: c.columns})
		got := fmt.Sprint(err)
		if err == nil {
			got = requests(list) + fmt.Sprint(list.KeptNames)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%q with %v: %s, want %s", c.table, c.columns, got, c.want)
		}
	}
}

// TestWorkbooksOfOtherPrograms reads files that the programs in their names saved. The first two
// have a cover sheet, a hidden sheet, a title, a header of two rows, merged cells and a hidden row.
func TestWorkbooksOfOtherPrograms(t *testing.T) {
	const first = `{"exam":"heart","features":{"age":67,"chol":286,"sex":1}}`
	m, texts := shipped(t, "medical")
	for name, want := range map[string][]string{
		"openpyxl": {
			first, "cell D6: age: the formula has no saved result", "cell F7: chol: the formula",
			"cell F8: chol: the formula", "cell D9: age: the cell is a date",
		},
		"libreoffice": {
			first, `{"exam":"heart","features":{"age":41,"chol":204.5,"sex":0}}`,
			"cell F7: chol: the cell has the error #DIV/0!",
			`{"exam":"heart","features":{"age":60,"sex":1}}`, "cell D9: age: the cell is a date",
		},
		"xlsxwriter": {"cell C2: oldpeak: the formula has no saved result", `"oldpeak":1.5`},
	} {
		list, err := readBoth(t, file(t, "testdata/"+name+".xlsx"), m, texts, rows.Options{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := strings.Split(strings.TrimSpace(requests(list)), "\n")
		if !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%s:\n%s", name, requests(list))
		}
		if cells := strings.Join(list.Rows[0].Cells, "|"); name != "xlsxwriter" &&
			(cells != "00007|heart|67|TRUE|286|2026-03-01|12.5%" || list.Sheet != "Patients" ||
				list.Hidden != 1 || !slices.Equal(list.KeptNames, []string{"no", "seen", "risk"})) {
			t.Errorf("%s: %s, %+v", name, cells, list)
		}
	}
}

// TestPercentages: 12.5% is 0.125, with a notice, unless the input is in percent.
func TestPercentages(t *testing.T) {
	m, texts := shipped(t, "medical")
	book := file(t, "testdata/libreoffice.xlsx")
	o := rows.Options{Columns: map[string]string{"oldpeak": "risk"}, Limit: 1}
	list, err := readBoth(t, book, m, texts, o)
	if err != nil || !strings.Contains(requests(list), `"oldpeak":0.125,`) ||
		!slices.Equal(list.Fractions, []string{"oldpeak"}) {
		t.Errorf("%+v, %v", list, err)
	}
	texts.Languages["en"].Inputs["oldpeak"] = about.Input{Unit: "%"}
	for _, table := range [][]byte{book, []byte("exam;risk;sex\nheart;12,5%;1\n")} {
		list, err = readBoth(t, table, m, texts, o)
		if err != nil || !strings.Contains(requests(list), `"oldpeak":12.5,`) || list.Fractions != nil {
			t.Errorf("in percent: %+v, %v", list, err)
		}
	}
}

func TestLooseRequests(t *testing.T) {
	const want = `{"exam":"heart","features":{"age":67,"sex":1}}`
	m, texts := shipped(t, "medical")
	for request, want := range map[string]string{
		`{"exam": "Heart", "features": {"age": "67", "sex": "male", "chol": null}}`: want,
		`{"Exam":"心臓検査","Age":"６７","sex":true,"chol":""}`:                           want,
		// All numbers are missing, but only the last request does not say so.
		`{"exam":"heart","age":null}`:              `{"exam":"heart","features":{}}`,
		`{"exam":"heart","features":{"age":null}}`: `{"exam":"heart","features":{}}`,
		`{"exam":null,"age":null}`:                 `{"features":{}}`,
		`{"exam":"Heart"}`:                         `{"exam":"heart"}`,
		// The check of the schema reports these.
		`{"exam":"HEART","features":{"age":"old","agee":1},"x":{"y":2}}`: `{"exam":"heart","features":{"age":"old","agee":1},"x":2}`,
		`{"exam":"heart","age":"1,234"}`:                                 `{"exam":"heart","features":{"age":"1,234"}}`,
		`{"age":1,"Age":2}`:                                              "", `{"age":1}{"age":2}`: "", `{"age":[1]}`: "", `{"age":1,"features":2}`: "",
	} {
		if got, err := rows.Loosen([]byte(request), m, texts); string(got) != want {
			t.Errorf("%s: %s, %v", request, got, err)
		}
	}
	for pairs, want := range map[string]string{
		"exam=Heart age=67 sex=male chol=": want, "agee=1": `the closest match is "age"`,
		"age=old": "age: not a number", "age=1 Age=2": "both match", "exam=liver": "not one of",
	} {
		got, err := rows.Values(strings.Fields(pairs), m, texts, rows.Options{})
		if !strings.Contains(fmt.Sprint(string(got), err), want) {
			t.Errorf("%s: %s, %v", pairs, got, err)
		}
	}
}

func FuzzLoosen(f *testing.F) {
	m, texts := shipped(f, "medical")
	f.Add(`{"exam":"Heart","features":{"age":"6,7","":null},"features.x":1}`)
	f.Add("exam=heart\nrequest={}\nage=12%")
	f.Fuzz(func(t *testing.T, text string) {
		if out, err := rows.Loosen([]byte(text), m, texts); err == nil && !json.Valid(out) {
			t.Errorf("%q became %q", text, out)
		}
		out, err := rows.Values(strings.Split(text, "\n"), m, texts, rows.Options{})
		if err != nil && out != nil {
			t.Errorf("%q became %q with %v", text, out, err)
		}
	})
}
