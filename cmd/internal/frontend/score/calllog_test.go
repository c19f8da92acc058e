package score

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/client"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

// callLine matches a line of [Server.logCall].
var callLine = regexp.MustCompile(`(?m)^.* msg="a call ended" .*\n`)

// otherLog returns the log without the lines of single calls.
func (r *rig) otherLog() string { return callLine.ReplaceAllString(r.log.String(), "") }

// postForID sends a request with some proposals for its id, and returns the id of the response.
func (r *rig) postForID(path, body, apiKey string, proposals ...string) string {
	req := must(http.NewRequestWithContext(
		r.t.Context(), http.MethodPost, r.url+path, strings.NewReader(body)))
	req.Header = http.Header{
		"Authorization": {"Bearer " + apiKey}, "Content-Type": {"application/json"},
		idHeader: proposals,
	}

	resp, err := r.transport.RoundTrip(req)
	must(0, err)
	must(0, resp.Body.Close())
	return resp.Header.Get(idHeader)
}

// grpcID makes a call with gRPC, and returns the id of its response or its error.
func (r *rig) grpcID(body string) string {
	req := new(scorev1.ScoreRequest)
	must(0, protojson.Unmarshal([]byte(body), req))

	ctx, info := connect.NewClientContext(r.t.Context())
	scores := scorev1connect.NewScoreServiceClient(&http.Client{Transport: r}, r.url,
		connect.WithGRPC())
	if _, err := scores.Score(ctx, req); err != nil {
		return statusOf(err).Meta().Get(idHeader)
	}
	return info.ResponseHeader().Get(idHeader)
}

func TestEveryCallHasAnID(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, client.GarbledNever)
	const records = `{"dataframe_records":[{"x":0.5},{"x":0.25}]}`
	scored := "code=ok model=risk module=" + r.models[0].Module

	ids := []struct{ id, want string }{
		{r.postForID(scorePath, oneRow, "key"), "route=score " + scored + " rows=1 milliseconds="},
		{r.postForID("/invocations", records, "key"), "route=invocations " + scored + " rows=2 "},
		{r.grpcID(oneRow), scored},
		{r.grpcID(`{"model":"absent"}`), "code=not_found"},
		{r.postForID(scorePath, "{", "key"), "code=invalid_argument"},
		{r.postForID(scorePath, oneRow, "key", "loan-17"), "id=loan-17 route=score " + scored},
		{r.postForID(scorePath, oneRow, "key", "=cmd() code=ok"), "replaced_id=true"},
		{r.postForID(scorePath, oneRow, "key", strings.Repeat("a", 129)), "replaced_id=true"},
		{r.postForID(scorePath, oneRow, "key", "one", "two"), "replaced_id=true"},
	}
	stranger := r.postForID(scorePath, oneRow, "wrong")
	r.drain()

	lines := strings.Join(callLine.FindAllString(r.log.String(), -1), "")
	for _, call := range ids {
		line := regexp.MustCompile(`id=`+regexp.QuoteMeta(call.id)+` .*`).FindAllString(lines, -1)
		if !validID.MatchString(call.id) || len(line) != 1 || !strings.Contains(line[0], call.want) {
			t.Errorf("the call %q has the lines %q, want one with %q", call.id, line, call.want)
		}
	}

	// Without a key, nobody can make the log grow by more than a line a minute.
	if stranger == "" || strings.Contains(lines, stranger) {
		t.Errorf("a call with a wrong key has the id %q, and the log is %s", stranger, lines)
	}
}

func TestLogOfInvalidCalls(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, client.GarbledNever)
	failed := " code=invalid_argument detail=input model=risk module=" + r.models[0].Module

	// A call without the column x fails before its rows are counted.
	wants := []string{
		r.postForID(scorePath, `{"rows":[{"x":"0,5"}]}`, "key") + " route=score" + failed + " rows=1 ",
		r.postForID(scorePath, `{"rows":[{"y":1}]}`, "key") + " route=score" + failed + " milliseconds=",
		r.postForID("/invocations", `{"inputs":{"x":[1,"0,5"]}}`, "key") + " route=invocations" + failed,
	}
	r.drain()

	for _, want := range wants {
		if log := r.log.String(); !strings.Contains(log, want) {
			t.Errorf("the log lacks %q: %s", want, log)
		}
	}
}
