package score

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

func TestParseReply(t *testing.T) {
	scores := map[string]float64{"yes": 0.75, "no": 0}
	body := must(protojson.Marshal(&scorev1.ScoreResponse{Results: []*scorev1.Result{
		{Module: "m", Label: "yes", Scores: scores, Why: &scorev1.Explanation{Main: []string{"age"}}},
		{Error: &scorev1.RowError{Code: "input"}},
		{Scores: scores, Why: new(scorev1.Explanation)},
		{Scores: scores},
	}}))
	want := []csvask.Recorded{
		{Module: "m", Label: "yes", Numbers: scores, Reasons: []string{"age", "", "", ""}},
		{},
		{Numbers: scores, Reasons: []string{"", "", "", ""}},
		{Numbers: scores},
	}

	// Windows PowerShell redirects a program's output as UTF-16.
	wide := []byte{0xff, 0xfe}
	for _, c := range body {
		wide = append(wide, c, 0)
	}

	for _, file := range [][]byte{body, wide} {
		got, ok := ParseReply(file)
		if !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %t; want %+v", got, ok, want)
		}
	}
}

func TestOtherFilesAreNotSavedCalls(t *testing.T) {
	for _, file := range []string{
		"",
		"rows,results\n1,2\n",
		`{"rows": 3, "results": "good"}`,
		`{"rows": [], "results": []}`,
		`{"results": [{"scores": {"yes": "NaN"}}]}`,
		`{"results": [{"why": {"main": ["a", "b", "c", "d", "e"]}}]}`,
		`{"results": [` + strings.Repeat("{},", gateway.BatchRowsMax) + `{}]}`,
		rowsOf(gateway.BatchRowsMax + 1),
		oneRow + "\n" + oneRow,
		oneRow + strings.Repeat(" ", bodyBytesMax),
	} {
		_, isRequest := ParseRequest([]byte(file))
		_, isReply := ParseReply([]byte(file))
		if isRequest || isReply {
			t.Errorf("%.70q: is a request: %t; is a reply: %t", file, isRequest, isReply)
		}
	}
}

func FuzzSavedCalls(f *testing.F) {
	f.Add([]byte(oneRow))
	f.Add([]byte(`{"results":[{"scores":{"yes":1},"why":{"main":["age"]}}]}`))

	f.Fuzz(func(t *testing.T, file []byte) {
		rows, _ := ParseRequest(file)
		answers, _ := ParseReply(file)

		// Marshal rejects invalid rows, and scores that are not finite.
		if _, err := json.Marshal([]any{rows, answers}); err != nil {
			t.Error(err)
		}
	})
}
