package score

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// inputs has the records for some bodies, or "" for a refusal.
func inputs() map[string]string {
	return map[string]string{
		`{"dataframe_records":[ {"a":1}],"params":{}}`:              `{"a":1}`,
		`{"dataframe_split":{"columns":["b","a"],"data":[[1,2]]}}`:  `{"b":1,"a":2}`,
		`{"dataframe_split":{"columns":[0,1],"data":[[1,2]]}}`:      `{"x0":1,"x1":2}`,
		`{"instances":[[12345678901234567891],[null]]}`:             `{"x0":12345678901234567891} {"x0":null}`,
		`{"inputs":{"a":[NaN],"b":"\"NaN","c":-Infinity,"d":null}}`: `{"a":null,"b":"\"NaN","c":"-Infinity","d":null}`,

		`{"inputs":{"a":[1],"b":[1,2]}}`: "", `{"inputs":[[1],[1,2]]}`: "", `{"inputs":[1]}`: "",
		`{"inputs":[]}`: "", `{"inputs":[[]]}`: "", `{"inputs":null}`: "", `{"inputs":{}}`: "", `[]`: "",
		`{"inputs":[[1]],"instances":[[1]]}`: "", `{"inputs":[[1]],"params":{"a":1}}`: "",
		"{\"inputs\":[[\"\xff\"]]}": "", `{"dataframe_split":{"columns":["a",1],"data":[[1,2]]}}`: "",

		`{"inputs":[[1]],"inputs":[[2]]}`: "", `{"inputs":[[1]]} {"inputs":[[2]]}`: "",
		`{"dataframe_split":{"data":[[1]],"Data":[[2]]}}`:      "",
		`{"dataframe_split":{"columns":[0],"data":[[1,2]]}}`:   "",
		`{"dataframe_split":{"columns":["a"],"data":[[1,2]]}}`: "",
	}
}

func TestRecords(t *testing.T) {
	all := inputs()
	all[`{"inputs":{"`+strings.Repeat("a", 1<<20)+`":[`+strings.Repeat("1,", 40)+`1]}}`] = ""
	for body, want := range all {
		got, err := records([]byte(body), []string{"x0"}, "")
		if fmt.Sprintf("%s", got.rows) != "["+want+"]" || (err != nil) != (want == "") {
			t.Errorf("%.80s: got %.80s, %v, want %s", body, got.rows, err, want)
		}
	}
	if got, err := csvRecords([]byte("NA,b\nNA,Na\n")); err != nil ||
		string(got[0]) != `{"NA":null,"b":"Na"}` {
		t.Errorf("CSV: got %s, %v", got, err)
	}
	if got, err := records([]byte(`{"inputs":[[1,2]]}`), []string{"x0", "age"}, ""); err == nil {
		t.Errorf("named columns were read by position: %s", got.rows)
	}
}

func FuzzRecords(f *testing.F) {
	for body := range inputs() {
		f.Add([]byte(body))
	}
	f.Add([]byte("\ufeff,a\n,\"\n\"\n"))
	f.Fuzz(func(t *testing.T, body []byte) {
		got, _ := records(body, nil, "")
		more, _ := csvRecords(body)
		for _, row := range append(got.rows, more...) {
			if !json.Valid(row) {
				t.Fatalf("got %s", row)
			}
		}

		req := new(scorev1.ScoreRequest)
		if (jsonCodec{}).Unmarshal(body, req) == nil && len(unknownFields(req)) > len(body) {
			t.Errorf("got the fields %q", unknownFields(req))
		}
	})
}

func TestPredictions(t *testing.T) {
	scores := map[string]float64{"0": -0.001, "1": 0.99, "y": 7}
	for _, c := range []struct{ classes, numbers, label, form, want string }{
		{"0 1", "", "1", Label, "1"},
		{"01 1", "", "1", Label, `"1"`},
		{"False True", "", "True", Label, "true"},
		{`"" a`, "", `""`, Label, `""`},
		{"0 1", "", "1", Probabilities, "[0,0.99]"},
		{"0 1", "", "1", Positive, "0.99"},
		{"0 y", "", "y", Positive, "null"},
		{"", "y", "", Label, "7"},
		{"", "y 0", "", Positive, "[7,-0.001]"},
	} {
		m := &model{Description: &gateway.Description{
			Classes: strings.Fields(c.classes), Numbers: strings.Fields(c.numbers),
		}}
		got, err := m.prediction(0, &scorev1.Result{Label: c.label, Scores: scores}, c.form)
		if string(must(json.Marshal(got))) != c.want {
			t.Errorf("%v: got %v, %v", c, got, err)
		}
	}
}

func TestOpenLabelHeaders(t *testing.T) {
	results := make([]*scorev1.Result, 1000)
	for i := range results {
		results[i] = &scorev1.Result{LabelSettled: i%2 == 0}
	}

	h := make(http.Header)
	flagOpenLabels(h, results)
	rows := strings.Split(h.Get("Cerberus-Open-Rows"), ",")
	if h.Get("Cerberus-Open-Labels") != "500" || len(rows) != openRowsMax || rows[1] != "3" {
		t.Errorf("got the headers %v", h)
	}
}

func TestFailureKeepsPredictions(t *testing.T) {
	answer := &scorev1.Result{Scores: map[string]float64{"y": 7}}
	refused := &scorev1.Result{Error: &scorev1.RowError{Code: "declined", Message: "no"}}
	unasked := &scorev1.Result{Error: &scorev1.RowError{Retryable: true}}
	older := &scorev1.Result{Module: "old", Scores: answer.GetScores()}
	renamed := &scorev1.Result{Module: "old", Scores: map[string]float64{"z": 7}}
	lossLimit := &client.RPCError{Reason: "loss_limit"}

	m := &model{Description: &gateway.Description{Numbers: []string{"y"}}}
	for _, c := range []struct {
		results []*scorev1.Result
		err     error
		want    string
	}{
		{[]*scorev1.Result{refused, answer, refused}, nil, "400 [<nil> 7 <nil>] [{0} {2}]"},
		{[]*scorev1.Result{answer, unasked}, client.ErrUnreachable, "503 [7 <nil>] []"},
		{[]*scorev1.Result{refused, unasked}, client.ErrUnreachable, "503 [] [{0}]"},
		{[]*scorev1.Result{older, renamed}, nil, "400 [7 <nil>] [{1}]"},
		{nil, lossLimit, "429 [] []"},
	} {
		w := httptest.NewRecorder()
		m.writePredictions(w, Label, c.results, c.err)

		var body struct {
			Predictions []any `json:"predictions"`
			Refused     []struct {
				Index int `json:"index"`
			} `json:"refused_rows"`
		}
		must(0, json.Unmarshal(w.Body.Bytes(), &body))
		if got := fmt.Sprint(w.Code, body.Predictions, body.Refused); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestInvocations(t *testing.T) {
	r := newRig(t)
	r.want(200, mlflowVersion, "/version", "", "Authorization", "")
	r.want(415, "compressed", "/invocations", "\x1f\x8b", "Content-Encoding", "gzip")
	r.want(400, `{"index":2,"code":"input"`, "/invocations", `{"inputs":{"x":["a",1,"b"]}}`)
	r.wantPaid(0)

	for _, want := range []string{`"predictions":[null,"yes",null]`, `{"index":2,`} {
		r.want(400, want, "/invocations", `{"inputs":{"x":[77.77,1,77.77]}}`, keyHeader, "k",
			"Authorization", "bearer key", "Content-Encoding", "UTF-8")
	}
	r.wantPaid(3)
}

func TestRowsWithoutNamesFeedAnOnlyArray(t *testing.T) {
	got, err := records([]byte(`{"inputs":[[0.5, 2],[NaN, 4]]}`), []string{"x"}, "x")
	if err != nil || len(got.rows) != 2 || string(got.rows[0]) != `{"x":[0.5,2]}` ||
		string(got.rows[1]) != `{"x":[null,4]}` {
		t.Errorf("got %s, %v", got.rows, err)
	}
}
