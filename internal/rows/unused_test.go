package rows_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/rows"
)

// lastNotices returns the notices of a table's last row.
func lastNotices(t *testing.T, text string, o rows.Options) string {
	t.Helper()
	m, texts := clinic()
	list, err := rows.Read([]byte(text), m, texts, o)
	if !o.Records {
		list, err = readBoth(t, []byte(text), m, texts, o)
	}
	if err != nil {
		t.Fatalf("%.200s: %v", text, err)
	}

	last := list.Rows[len(list.Rows)-1]
	if last.Err != nil {
		t.Fatalf("%.200s: %v", text, last.Err)
	}
	return strings.Join(last.Notices, "; ")
}

func TestColumnThatFillsGaps(t *testing.T) {
	const first, second, both, neither = "1,1,\n", "1,,0\n", "1,1,0\n", "1,,\n"
	times := strings.Repeat

	for _, c := range []struct {
		name, rows string
		noticed    bool
	}{
		{"two exports", first + first + second, true},
		{"marks", "1,1,NA\n1,NA,0\n", true},
		{"beyond the sample of a stream", times(first, 12000) + neither + second, true},
		{"small overlap", times(first, 30) + both + times(second, 30), true},
		{"always filled", both + times(second, 30), false},
		{"empty input", second + second, false},
		{"rare remark", first + times(neither, 30) + second, false},
	} {
		got := lastNotices(t, "age,sex,gender\n"+c.rows, rows.Options{})
		if strings.Contains(got, `"gender", although the row has no value for "sex";`) != c.noticed {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}

func TestNullIsAnEmptyCell(t *testing.T) {
	const others = `{"age":1,"sex":1,"dose":1,"home":"own",`
	for members, want := range map[string]string{
		`"chol":null,"name":"Ann"`:                   "",
		`"features":{"chol":null},"p":{"ward":"B"}`:  "",
		`"name":"Ann"`:                               `"name"`,
		`"chol":null,"name":"Ann","p":{"chol":2}`:    `not used: "p.chol", although`,
		`"chol":null,"name":"Ann","cholesterol":200`: `not used: "cholesterol", although`,
	} {
		text := others + `"chol":1,"name":"Bo","p":{"ward":"A"}}` + "\n" + others + members + "}\n"
		for _, o := range []rows.Options{{}, {Records: true}} {
			got := lastNotices(t, text, o)
			if !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s, records %t: got %q, want %q", members, o.Records, got, want)
			}
		}
	}

	if got := lastNotices(t, others+`"chol":null,"name":"Ann"}`, rows.Options{}); got != "" {
		t.Errorf("an input that is null in all rows: got %q", got)
	}
}

func TestIgnoredArrays(t *testing.T) {
	m, texts := clinic()
	text := []byte(`{"age":1,"visits":[{"sex":1}],"p":{"tags":[]}}` + "\n")

	list, err := readBoth(t, text, m, texts, rows.Options{Ignore: []string{"visits", "p"}})
	if err != nil || requests(list) != `{"features":{"age":1}} `+"\n" {
		t.Errorf("got %+v, %v", list, err)
	}
	if _, err := readBoth(t, text, m, texts, rows.Options{Ignore: []string{"p"}}); err == nil {
		t.Error("an array that is not ignored has vanished")
	}
}

func TestAdviceForTables(t *testing.T) {
	m, texts := clinic()
	const records = `orient="records"`
	for text, want := range map[string]string{
		`{"age":{"0":1,"1":2},"sex":{"0":1,"1":0}}`:    records,
		`{"age":[1,2],"sex":[1,0]}`:                    records,
		`{"0":{"age":1},"1":{"age":2}}`:                records,
		`{"columns":["age"],"index":[0],"data":[[1]]}`: records,
		`{"schema":{"fields":[]},"data":[{"age":1}]}`:  records,
		`[[1,0],[2,1]]`:                                  records,
		`{"age":1}` + "\n" + `{"age": NaN}`:              "write null",
		`[{"age":-Infinity}]`:                            "write null",
		`[{"age":1}]` + "\n" + `[{"age":2}]`:             "one array",
		`{"age":1}` + "\n" + `{"features":{"age":2}}`:    "alike in all rows",
		`{"age":1,"Age":2}`:                              "remove one",
		"age,Age\n1,\n,2\n":                              "merge them",
		"age\tsex\nr1\t50\t1\nr2\t60\t0\n":               "row.names=FALSE",
		"age,sex\n50,1\n6,0,0\n":                         "columns: quote any cell",
		`{"features":{"chol":{"unit":"mg","value":20}}}`: `--column "chol=features.chol.value"`,
	} {
		got := readingOf(readBoth(t, []byte(text), m, texts, rows.Options{})).messages
		if !strings.Contains(got, want) || want != records && strings.Contains(got, records) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestUnknownKeyIsNamedInsideItsWrapper(t *testing.T) {
	for _, request := range []string{
		`{"request":{"features":{"age":1,"gender":0}}}`,
		`{"request":{"age":1,"gender":0}}`,
		`{"Features":{"age":1,"gender":0}}`,
	} {
		if got := readSingle(request); !strings.Contains(got.messages, "gender") {
			t.Errorf("%s: got %+v", request, got)
		}
	}
}
