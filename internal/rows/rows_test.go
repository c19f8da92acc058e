package rows_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// reviews is the manifest of a Brain that takes a text.
const reviews = `{"name":"reviews","request":[{"name":"text","type":"text","max_bytes":200}],
	"answer":{"labels":["positive","negative"]}}`

// exams is the manifest of a Brain that takes numbers, which a public field selects.
const exams = `{"name":"exams","request":[
	{"name":"exam","type":"enum","public":true,"values":["heart","eye"]},
	{"name":"features","type":"numbers","keys_by":"exam",
	 "keys":{"heart":["age","sex","blood pressure_max"],"eye":["age","pressure"]}}],
	"answer":{"labels":["healthy","ill"]}}`

// words are what people call the inputs of exams.
const words = `{"about":1,"languages":{"de":{"inputs":{"age":{"label":"Alter","unit":"Jahre"},
	"exam":{"values":{"heart":"Herz","eye":"Auge"}},"sex":{"values":{"0":"weiblich","1":"männlich"}}},
	"labels":{"ill":"krank","healthy":"gesund"}}}}`

func read(t *testing.T, manifest, text string, o rows.Options) (*rows.List, error) {
	t.Helper()
	m := new(abi.Manifest)
	if err := json.Unmarshal([]byte(manifest), m); err != nil {
		t.Fatal(err)
	}
	var texts *about.Section
	if manifest == exams {
		var err error
		if texts, err = about.ParseSource([]byte(words), m); err != nil {
			t.Fatal(err)
		}
	}
	return readBoth(t, []byte(text), m, texts, o)
}

// requests writes the rows in a line each: the request, or the error, and the label.
func requests(list *rows.List) string {
	var b strings.Builder
	for _, r := range list.Rows {
		b.Write(r.Request)
		if r.Err != nil {
			b.WriteString(r.Err.Error())
		}
		b.WriteString(" " + r.Label + "\n")
	}
	return b.String()
}

func TestRowsOfTexts(t *testing.T) {
	const want = `{"text":"a joy, really"} positive` + "\n" + `{"text":"=dull"} Negative` + "\n"
	for name, text := range map[string]string{
		"CSV":             "text,label\n\"a joy, really\",positive\n=dull,Negative\n",
		"case and spaces": "\ufeffLabel ;TEXT\r\npositive;a joy, really\r\nNegative;=dull\r\n",
		"with an index":   ",text,label\n0,\"a joy, really\",positive\n1,=dull,Negative\n",
		"with an id":      "id;text;label\nx7;a joy, really;positive\nx8;=dull;Negative\n",
		"JSON lines": `{"text":"a joy, really","label":"positive"}` + "\n" +
			`{"label":"Negative","text":"=dull"}`,
		"requests": `{"request":{"text":"a joy, really"},"label":"positive"}` + "\n" +
			`{"request":{"text":"=dull"},"label":"Negative"}`,
	} {
		list, err := read(t, reviews, text, rows.Options{})
		if err != nil || requests(list) != want || !list.Labelled {
			t.Errorf("%s: %+v, %v", name, list, err)
		}
	}
	list, err := read(t, reviews, "request,sentiment\na joy,positive\ndull,negative\n",
		rows.Options{Label: "Sentiment", Limit: 1})
	if err != nil || requests(list) != "a joy positive\n" {
		t.Errorf("%+v, %v", list, err)
	}
}

// TestOriginal: a column can have the answers of another model, by any spelling of its name.
// TestIntegerCategories has the floats that pandas makes of integers if one of them is missing.
func TestIntegerCategories(t *testing.T) {
	const plans = `{"name":"plans","request":[{"name":"plan","type":"enum","values":["20","05"]}]}`
	list, err := read(t, plans, "plan\n20.0\n20.5\n05.0\n", rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if r := list.Rows; string(r[0].Request) != `{"plan":"20"}` || r[1].Err == nil || r[2].Err == nil {
		t.Errorf("got %s", requests(list))
	}
}

func TestOriginal(t *testing.T) {
	const table = "text,label,the_model\na joy,positive,negative\ndull,negative,\n"
	list, err := read(t, reviews, table, rows.Options{Original: "The model"})
	if err != nil || list.Rows[0].Original != "negative" || list.Rows[1].Original != "" ||
		len(list.Ignored) > 0 {
		t.Errorf("%+v, %v", list, err)
	}
	_, err = read(t, reviews, table, rows.Options{Original: "other"})
	if err == nil || !strings.Contains(err.Error(), `there is no column "other"`) {
		t.Error(err)
	}
}

func TestRowsOfNumbers(t *testing.T) {
	const want = `{"exam":"heart","features":{"age":67.5,"blood pressure_max":1234,"sex":1}} ` + "\n" +
		`{"exam":"heart","features":{"sex":0}} ` + "\n"
	for name, text := range map[string]string{
		"semicolons": "exam;age;sex;blood pressure_max\nheart;67,5;1;1.234\nheart;;0;NA\n",
		"commas":     "exam,age,sex,blood.pressure-max\nheart,67.5,1,\"1,234\"\nheart,?,0,\n",
		"truths":     "exam,age,sex,blood.pressure-max\nheart,67.5,True,1234\nheart,,FALSE,\n",
		"tabs":       "Exam\tFeatures.Age\tSEX\tBloodPressureMax\nHeart\t67,5\t1\t1.234\nHEART\t\t0\t\n",
		"in German":  "exam;Alter (Jahre);sex;blood_pressure_max\nHerz;67,5;männlich;1.234\nHerz;;weiblich;\n",
		"JSON": `[{"exam":"heart","features":{"age":67.5,"sex":1,"blood pressure_max":1234}},
			{"exam":"heart","features":{"sex":0,"age":null}}]`,
		"flat JSON": `{"exam":"heart","age":67.5,"sex":"1","blood pressure_max":1234}` + "\n" +
			`{"exam":"heart","sex":0}`,
	} {
		list, err := read(t, exams, text, rows.Options{})
		if err != nil || requests(list) != want {
			t.Errorf("%s: %+v, %v", name, list, err)
		}
	}
}

// TestWrongCells: a row that cannot be read says where and why, and the others are read.
func TestWrongCells(t *testing.T) {
	list, err := read(t, exams, "exam;age;sex;blood pressure_max\nheart;1,234;1;1\nheart;67 years;1;1\n"+
		"hart;67;1;1\nheart;67;1;1;more\nheart;67;1;1\n", rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{
		"line 2, column 7: age: 1,234 can be 1234 or 1.234: set the decimal separator with --decimal",
		"line 3, column 7: age: not a number", "line 4, column 1: exam is not one of heart, eye",
		"line 5, column 14: the row has 5 cells, but there are 4 columns", "",
	} {
		if err := list.Rows[i].Err; want == "" && err != nil ||
			want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("row %d: %v, want %s", i, err, want)
		}
	}
	list, err = read(t, exams, "exam;age;sex;blood pressure_max\nheart;1,234;1;1\n",
		rows.Options{Decimal: ','})
	if err != nil || !strings.Contains(requests(list), `"age":1.234,`) {
		t.Errorf("%+v, %v", list, err)
	}
}

// TestWrongColumns: what a table lacks, or has too much, is told before anything is asked.
func TestWrongColumns(t *testing.T) {
	for _, c := range []struct{ manifest, text, want string }{
		{reviews, "txet,label\na,b\n", `line 1, column 1: the Brain takes no column "txet"; the closest match is "text"`},
		{reviews, "a joy,positive\n", "line 1, column 1: the table has no header: add a first line with the column names, such as text"},
		{reviews, "text,label\n", "no rows follow"},
		{reviews, "label\npositive\n", "there is no column text, with texts"},
		{reviews, "text,Text\na,b\n", `"text" and "Text" both match the Brain's "text"`},
		{reviews, "text;label\n\"a;b\n", "line 2, column 1: unterminated quote"},
		{exams, "age,sex\n1,2\n", "there is no column exam, with heart or eye"},
		{exams, "exam\nheart\n", "there is no column age, sex, blood pressure_max, with numbers"},
		{exams, "exam\nlungs\n", "age, sex, blood pressure_max, with numbers"},
		{exams, "exam,age,sx\nheart,1,2\n", `"sx"; the closest match is "sex"`},
		{exams, "exam,age,pressure max\nheart,1,2\n", `--ignore "pressure max"`},
		{reviews, "PK\x03\x04", "the workbook is damaged"},
	} {
		_, err := read(t, c.manifest, c.text, rows.Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %v, want %s", c.text, err, c.want)
		}
	}
	// All that the Brain takes for this exam is there: nothing else can be meant for it.
	list, err := read(t, exams, "id,exam,age,pressure\n1,eye,1,2\n", rows.Options{})
	if err != nil || len(list.Ignored) != 1 || list.Ignored[0] != "id" {
		t.Errorf("%+v, %v", list, err)
	}
	list, err = read(t, exams, "Id,exam,age\n1,eye,1\n", rows.Options{Ignore: []string{"id"}})
	if err != nil || len(list.Ignored) != 1 {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestIsTable(t *testing.T) {
	m := new(abi.Manifest)
	if err := json.Unmarshal([]byte(reviews), m); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"text;label\na;positive\n": true, "label,id,text\na,1,b\n": true, `[{"text":"a"}]`: true,
		"{\"text\":\"a\"}\n{\"text\":\"b\"}": true, `{"text":"a"}`: false,
		"text\na joy\n": false, "text, label": false, "[1]": false, "": false, "\x00": false,
		"A text, with a label\nof its own": false, "[{}]": false,
	} {
		if rows.IsTable([]byte(text), m, nil) != want {
			t.Errorf("%q: %v", text, !want)
		}
	}
}

func TestLabels(t *testing.T) {
	m := new(abi.Manifest)
	if err := json.Unmarshal([]byte(exams), m); err != nil {
		t.Fatal(err)
	}
	texts, err := about.ParseSource([]byte(words), m)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"ill": "ill", "I LL": "ill", "Krank": "ill", "gesund": "healthy", "il": "", "": "",
	} {
		if got, ok := rows.Label(text, m, texts); got != want || ok != (want != "") {
			t.Errorf("%q is %q", text, got)
		}
	}
	m.Answer.Labels = []string{"0", "1"}
	for text, want := range map[string]string{"False": "0", "WAHR": "1"} {
		if got, _ := rows.Label(text, m, nil); got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
	m.Answer.Labels = nil
	if got, ok := rows.Label(" 12 ", m, nil); got != "12" || !ok {
		t.Errorf("without labels: %q", got)
	}
}

func FuzzRead(f *testing.F) {
	f.Add("exam;age\nheart;1,5\n")
	f.Add("[{\"exam\":\"eye\",\"features\":{\"age\":1}}]")
	f.Add("request.exam,label,,\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, manifest := range []string{reviews, exams} {
			list, err := read(t, manifest, text, rows.Options{})
			if err != nil {
				continue
			}
			for _, r := range list.Rows {
				if (r.Request == nil) == (r.Err == nil) || len(r.Cells) != len(list.Columns) {
					t.Errorf("%q: %+v", text, r)
				}
			}
		}
	})
}
