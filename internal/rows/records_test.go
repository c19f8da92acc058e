package rows_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
)

func TestRecordsAreIndependent(t *testing.T) {
	m, texts := shipped(t, "medical")
	const (
		text = `{"exam":"heart","age":67,"Features":{"sex":0,"cp":3}}
			{"exam":"heart","age":67,"sex":0,"cp":3,"tags":[]}
			{"request":{"exam":"heart","features":{"age":67,"sex":0,"cp":3}}}
			{"exam":"heart","features":{"sex":null},"sex":0,"age":67,"cp":3,"id":"Total"}`
		want = `{"exam":"heart","features":{"age":67,"cp":3,"sex":0}}`
	)
	list, err := rows.Read([]byte(text), m, texts, rows.Options{Records: true})
	if err != nil || len(list.Rows) != 4 {
		t.Fatalf("got %+v, %v", list, err)
	}
	for i, row := range list.Rows {
		if string(row.Request) != want || row.Notices != nil {
			t.Errorf("row %d: got %s, %q, %v", i, row.Request, row.Notices, row.Err)
		}
	}
}

func TestRecordsFollowTheOptions(t *testing.T) {
	m, texts := clinic()
	const text = `{"age":1,"patient":{"gender":0,"name":"Ann"},"Features":{"chol":2},"note":"a"}`
	list, err := rows.Read([]byte(text), m, texts, rows.Options{
		Records: true, Columns: map[string]string{"sex": "patient.gender"},
		Ignore: []string{"features", "patient.name", "note"},
	})
	if err != nil {
		t.Fatal(err)
	}
	if row := list.Rows[0]; string(row.Request) != `{"features":{"age":1,"sex":0}}` || row.Notices != nil {
		t.Errorf("got %s, %q", row.Request, row.Notices)
	}
}

// TestAdviceForRecords checks that a server's caller, who has neither flags nor a header, gets
// advice that it can follow.
func TestAdviceForRecords(t *testing.T) {
	m, texts := shipped(t, "medical")

	for text, want := range map[string]string{
		`{"age":67}`:               `; add it to each row. The rows have only "age"`,
		`{"exma":"heart","age":1}`: `the closest match is "exam". Rename it`,
		`{"exam":"heart","aeg":1}`: `the closest match is "age". Rename or remove it`,
		`{}`:                       "no row has a value",

		`{"age":67} {"visit":{"Exam":"heart","room":1,"sex":0}}`: `; inputs belong at the top level ` +
			`of a row, so move "visit.Exam", "visit.sex" there`,
	} {
		_, err := rows.Read([]byte(text), m, texts, rows.Options{Records: true})
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s: got %v, want an error that ends with %q", text, err, want)
		}
	}
}

// TestRecordsAreBounded has objects whose members would exceed the limits as columns.
func TestRecordsAreBounded(t *testing.T) {
	m, texts := clinic()
	var text []byte
	for i := range 2100 {
		text = fmt.Appendf(text, `{"age":1,"visits":{"day%d":1}}`+"\n", i)
	}
	long := strings.Repeat("a", 1<<16)
	text = fmt.Appendf(text, `{"age":1,%q:{%s"b":1}}`, long, strings.Repeat(`"b":1,`, 1<<12))

	list, err := rows.Read(text, m, texts, rows.Options{Records: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range list.Rows {
		if len(row.Notices) != 1 || len(row.Notices[0]) > 200 {
			t.Fatalf("line %d has the notices %.300q", row.Line, row.Notices)
		}
	}
}

func TestNoticesOfTables(t *testing.T) {
	m, texts := clinic()
	const header = "age,sex,chol,dose,home,name,cholesterol\n"
	for text, want := range map[string]string{
		header + "1,,1,1,own,Ann,200":     "",
		header + "1,1,,1,own,Ann,200":     `"cholesterol", although the row has no value for "chol"`,
		"age,name\n1,Ann":                 "", // The table's own warning names the absent columns.
		"age,request\n1,{}":               `"age", because "request" holds the whole request`,
		"age,request\n1,":                 "",
		`{"age":1,"name":"Ann","id":7}`:   `not used: "name", although`,
		`{"age":1,"patientId":7,"no":""}`: "",

		// Python writes a DataFrame's gaps as empty strings.
		`{"age":1,"sex":"","chol":1,"dose":1,"home":"own","name":"Ann"}`: "",
	} {
		list, err := readBoth(t, []byte(text+"\n"), m, texts, rows.Options{})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		got := strings.Join(list.Rows[0].Notices, "; ")
		if !strings.Contains(got, want) || want == "" && got != "" || len(list.Rows[0].Request) == 0 {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}

	if got, err := rows.Values([]string{"request={}", "age=1"}, m, texts, rows.Options{}); err == nil {
		t.Errorf("a value beside the whole request has vanished from %s", got)
	}
}

func FuzzRecords(f *testing.F) {
	m, texts := clinic()
	f.Add(`{"age":1,"Features":{"sex":[1],"chol":{"$opaque":"a"}},"a":{"b":{"c":{"d":{}}}}}`)
	f.Add(`[{"request":{"dose":null}},{"request":"{}","dose":1,"dose":2},{}]`)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := ingest.ParseFields([]byte(text)); err == nil && !json.Valid([]byte(text)) {
			t.Errorf("%q is taken for an object", text)
		}

		list, err := rows.Read([]byte(text), m, texts, rows.Options{Records: true})
		if err != nil {
			return
		}
		for _, r := range list.Rows {
			if (r.Request == nil) == (r.Err == nil) {
				t.Errorf("%q: %+v", text, r)
			}
		}
	})
}
