package score

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// newEchoRig serves the Brain of package requesttest.
func newEchoRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{t: t, buyer: requesttest.NewClient(t)}
	t.Cleanup(r.transport.CloseIdleConnections)
	r.serve(gateway.Options{}, func(c *Config) { c.Names = []string{requesttest.Name} })
	<-r.started
	return r
}

// post returns the status, the header and the body of the response to a JSON request.
func (r *rig) post(path, body string) (int, http.Header, []byte) {
	req := must(http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+path,
		strings.NewReader(body)))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"application/json"}}
	resp, err := r.transport.RoundTrip(req)
	must(0, err)
	defer resp.Body.Close()
	return resp.StatusCode, resp.Header, must(io.ReadAll(resp.Body))
}

func refusalIn(body []byte) requesttest.Outcome {
	var failure struct {
		Message string `json:"message"`
	}
	must(0, json.Unmarshal(body, &failure))
	return requesttest.Outcome{Refusal: failure.Message}
}

func (r *rig) scoreOutcome(body string) requesttest.Outcome {
	status, _, reply := r.post(scorePath, body)
	if status != http.StatusOK {
		return refusalIn(reply)
	}

	resp := new(scorev1.ScoreResponse)
	must(0, protojson.Unmarshal(reply, resp))
	result := resp.GetResults()[0]
	return requesttest.Outcome{
		Refusal: result.GetError().GetMessage(), Numbers: result.GetScores(),
		Notices: result.GetNotices(),
	}
}

// invokeOutcome returns the outcome of the first row.
func (r *rig) invokeOutcome(body string) requesttest.Outcome {
	status, header, reply := r.post("/invocations", body)
	if status != http.StatusOK {
		return refusalIn(reply)
	}

	var resp struct {
		Predictions [][]float64 `json:"predictions"`
	}
	must(0, json.Unmarshal(reply, &resp))
	o := requesttest.Outcome{
		Numbers: make(map[string]float64), Counted: header.Get("Cerberus-Notices") != "0",
	}
	for i, name := range requesttest.Numbers() {
		o.Numbers[name] = resp.Predictions[0][i]
	}
	return o
}

// membersOf returns the keys and the values of an object, with any duplicates.
func membersOf(object string) (keys, values []string) {
	d := json.NewDecoder(strings.NewReader(object))
	for must(d.Token()); d.More(); {
		keys = append(keys, string(must(json.Marshal(must(d.Token())))))

		var value json.RawMessage
		must(0, d.Decode(&value))
		values = append(values, string(value))
	}
	return keys, values
}

func TestRequests(t *testing.T) {
	r := newEchoRig(t)
	t.Run("Score", func(t *testing.T) {
		requesttest.Run(t, func(_ *testing.T, row string) requesttest.Outcome {
			return r.scoreOutcome(`{"rows":[` + row + `]}`)
		})
	})

	// MLflow needs every column, so the last member names one that some rows lack.
	for name, layout := range map[string]func(keys, values []string) string{
		"records": func(keys, values []string) string {
			for i := range keys {
				keys[i] += ":" + values[i]
			}
			return `{"dataframe_records":[{` + strings.Join(keys, ",") + `}]}`
		},
		"split": func(keys, values []string) string {
			return `{"dataframe_split":{"index":[0],"columns":[` + strings.Join(keys, ",") +
				`],"data":[[` + strings.Join(values, ",") + `]]}}`
		},
		"columns": func(keys, values []string) string {
			for i := range keys {
				keys[i] += ":[" + values[i] + "]"
			}
			return `{"inputs":{` + strings.Join(keys, ",") + `}}`
		},
	} {
		t.Run(name, func(t *testing.T) {
			requesttest.Run(t, func(_ *testing.T, row string) requesttest.Outcome {
				keys, values := membersOf(row)
				o := r.invokeOutcome(layout(append(keys, `"request"`), append(values, `{"sex":null}`)))
				o.Padded = true
				return o
			})
		})
	}

	t.Run("kept answers", func(t *testing.T) { testKeptAnswers(t, r) })
	t.Run("envelopes", func(t *testing.T) { testEnvelopes(t, r) })
	t.Run("idempotency", func(t *testing.T) { testNoticesOfRetries(t, r) })
}

const completeRow = `"age":1,"sex":2,"chol":3,"home":"own"`

// testKeptAnswers has rows that a table or a single request would refuse, but a server must not.
func testKeptAnswers(t *testing.T, r *rig) {
	t.Helper()
	for _, row := range []string{
		completeRow + `,"id":7,"name":"Ann"`,
		completeRow + `,"Features":{"sex":2}`,
		completeRow + `,"tags":[1],"a.b":1,"a":{"b":{"c":{"d":{"e":[]}}}}`,
		`"age":1,"spouse":{"sex":1,"cholesterol":2}`,
	} {
		if o := r.scoreOutcome(`{"rows":[{` + row + `}]}`); o.Refusal != "" {
			t.Errorf("%s: %s", row, o.Refusal)
		}
	}
}

func testEnvelopes(t *testing.T, r *rig) {
	t.Helper()
	const rows = `[{` + completeRow + `}]`

	o := r.scoreOutcome(`{"Model":"other","request_id":1,"rows":` + rows + `}`)
	if len(o.Notices) != 1 || !strings.Contains(o.Notices[0], `"Model"`) ||
		strings.Contains(o.Notices[0], "request_id") {
		t.Errorf("Score with an unknown field: %+v", o)
	}

	const split = `"columns":["age","sex","chol","home"],"data":[[1,2,3,"own"]]`
	for body, noticed := range map[string]bool{
		`{"inputs":` + rows + `,"params":null,"client_request_id":"a"}`: false,
		`{"inputs":` + rows + `,"dataframe_record":` + rows + `}`:       true,
		`{"inputs":` + rows + `,"params":[1]}`:                          true,
		`{"dataframe_split":{` + split + `,"rows":[[4,3,2,"own"]]}}`:    true,
	} {
		if o := r.invokeOutcome(body); o.Refusal != "" || o.Counted != noticed {
			t.Errorf("%s: %+v", body, o)
		}
	}
}

// testNoticesOfRetries checks that unused values neither change a call's identity nor are stored.
func testNoticesOfRetries(t *testing.T, r *rig) {
	t.Helper()
	for _, c := range []struct{ extra, notice string }{
		{`,"gender":2`, "gender"}, {`,"gender":2`, "gender"}, {"", ""}, {`,"p":{"sex":2}`, "p.sex"},
	} {
		reply := r.want(200, c.notice, scorePath, `{"rows":[{"age":1`+c.extra+`}]}`, keyHeader, "k")
		if got := strings.Count(reply, "not used"); got != min(len(c.notice), 1) {
			t.Errorf("%s has %d notices: %s", c.extra, got, reply)
		}
	}
}

// TestRefusedRowsHaveNotices has rows whose notices are the only hint at their caller's mistake.
func TestRefusedRowsHaveNotices(t *testing.T) {
	t.Parallel()
	r := newRig(t)

	invalid := r.call(t.Context(), `{"rows":[{"x":0.5},{"y":0.5}]}`, "")[1]
	notices := strings.Join(invalid.GetNotices(), "; ")
	if isAnswer(invalid) || !strings.Contains(notices, `not used: "y"`) {
		t.Errorf("got %v, want an error and a notice", invalid)
	}

	// The model refuses this row.
	reply := r.want(200, `"refused"`, scorePath, `{"Model":"a","rows":[{"x":77}]}`)
	if !strings.Contains(reply, "beside the rows") {
		t.Errorf("%s lacks the notice", reply)
	}

	r.want(400, "not used", "/invocations", `{"inputs":[{"x":0.5},{"y":0.5}]}`)
	r.want(400, `as in {\"rows\": [{`, scorePath, `{"x":0.5}`)
}
