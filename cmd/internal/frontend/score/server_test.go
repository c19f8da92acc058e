package score

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"math"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"
	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const scorePath, oneRow = scorev1connect.ScoreServiceScoreProcedure, `{"rows":[{"x":0.5}]}`

// A rig serves the Brain of blindtest at one unit a row, with a quota of 20 and a budget of 30.
type rig struct {
	*Server

	t          *testing.T
	url        string
	monitorURL string
	buyer      *client.Client
	author     *client.Client
	transport  http.Transport
	log        bytes.Buffer
	// skipped is added to the clock. beforeRun, if set, precedes each question to the member.
	skipped   atomic.Int64
	beforeRun atomic.Pointer[func()]
	// If damaging is set, answers are damaged, and signed with the key in the member's dataDir.
	damaging atomic.Bool
	dataDir  string
	// skew is added to the clock of the buyer, and nodeSkew to that of the node.
	skew, nodeSkew atomic.Int64
	// If frozen is set, requests to the node get no response.
	frozen atomic.Bool
	// started is closed when the models are open.
	started chan struct{}
	// drain returns when the server has stopped.
	drain func()
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return newRigFor(t, client.GarbledAuto)
}

func newRigFor(t *testing.T, mode client.GarbledMode, changes ...func(*blindtest.Brain)) *rig {
	t.Helper()
	r := newVendor(t, changes...)
	r.serve(gateway.Options{Budget: "30", Open: client.OpenOptions{Garbled: mode}})
	<-r.started
	return r
}

// newVendor returns a rig whose server does not run yet.
func newVendor(t *testing.T, changes ...func(*blindtest.Brain)) *rig {
	t.Helper()
	r, store, ctx := &rig{t: t}, client.NewMemStore(), t.Context()
	r.transport.Protocols = new(http.Protocols)
	r.transport.Protocols.SetUnencryptedHTTP2(true)
	open := func(c client.Config) *client.Client {
		c.AllowInsecureParams = true
		opened := must(client.New(c))
		t.Cleanup(opened.Close)
		return opened
	}
	author := open(client.Config{Node: "http://127.0.0.1:1", Store: store}).Address()
	nodeNow := func() time.Time { return time.Now().Add(time.Duration(r.nodeSkew.Load())) }
	node := hosttest.Start(t, nodeNow, func(o *host.Options) {
		o.Config.Admins, o.Config.SealsOf = append(o.Config.Admins, author), []abi.Address{author}
		r.dataDir = o.Config.DataDir
	})
	t.Cleanup(r.transport.CloseIdleConnections)
	r.author = open(client.Config{Node: node.URL, Store: store})
	user := open(client.Config{Node: node.URL, Transport: r, Now: func() time.Time {
		return time.Now().Add(time.Duration(r.skew.Load()))
	}})
	b := blindtest.New(t, changes...)
	address := user.Address()
	must(0, admin.New(r.author).SetNetwork(ctx,
		&cerberusv1.Terms{PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100}))
	must(admin.New(r.author).IssueUnits(ctx,
		&cerberusv1.IssueUnitsRequest{To: address[:], Amount: "99"}))
	must(publish.New(r.author).PublishSealedBrain(ctx, b.Module, b.Model,
		publish.SealTerms{Price: "1", Allow: map[abi.Address]uint64{address: 20}}))
	r.buyer = user
	return r
}

// serve runs the server, and does not wait for its start.
func (r *rig) serve(o gateway.Options, changes ...func(*Config)) {
	r.started = make(chan struct{})
	c := Config{
		Gateway: must(gateway.New(r.buyer, o)), Names: []string{"risk"}, Predictions: Label,
		Keys:      apikeys.Fixed("key"),
		Log:       slog.New(slog.NewTextHandler(&r.log, nil)),
		Now:       func() time.Time { return time.Now().Add(time.Duration(r.skipped.Load())) },
		AwaitNode: r.buyer.WaitReady,
		OnStarted: func() error {
			close(r.started)
			return nil
		},
	}
	for _, change := range changes {
		change(&c)
	}
	r.Server = New(c)
	r.refreshTimeout = hosttest.Patience

	ctx := context.WithoutCancel(r.t.Context())
	l, _, err := loopback.Listen(ctx, "127.0.0.1:0")
	r.url = "http://" + must(l, err).Addr().String()
	monitor, _, err := loopback.Listen(ctx, "127.0.0.1:0")
	r.monitorURL = "http://" + must(monitor, err).Addr().String()

	drain := make(chan struct{})
	var serving sync.WaitGroup
	serving.Go(func() { must(0, r.Serve(ctx, l, monitor, drain)) })
	r.drain = sync.OnceFunc(func() {
		close(drain)
		serving.Wait()
	})
	r.t.Cleanup(r.drain)
}

// RoundTrip adds the key to the calls of tests, and watches those to the node.
func (r *rig) RoundTrip(req *http.Request) (*http.Response, error) {
	for r.frozen.Load() {
		if retry.Sleep(req.Context(), 10*time.Millisecond) != nil {
			return nil, req.Context().Err()
		}
	}

	f := r.beforeRun.Load()
	if f != nil && req.URL.Path == cerberusv1connect.MemberServiceRunProcedure {
		(*f)()
		if r.damaging.Load() {
			return r.damage(req)
		}
	} else if strings.Contains(req.URL.Path, scorev1connect.ScoreServiceName) {
		req.Header.Set("Authorization", "Bearer key")
	}
	return r.transport.RoundTrip(req)
}

// want sends a request with some pairs of headers, and checks the response. No body means GET.
func (r *rig) want(status int, text, path, body string, headers ...string) string {
	r.t.Helper()
	method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == ""]
	req := must(http.NewRequestWithContext(r.t.Context(), method, r.url+path, strings.NewReader(body)))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"application/json"}}
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Host = req.Header.Get("Host")
	resp, err := r.transport.RoundTrip(req)
	must(0, err)
	got := string(must(io.ReadAll(resp.Body)))
	if resp.Body.Close() != nil || resp.StatusCode != status || !strings.Contains(got, text) {
		r.t.Errorf("%s %.60s %q: got %s %s, want %d %s", path, body, headers, resp.Status, got, status, text)
	}
	return got
}

func (r *rig) call(
	ctx context.Context, body, key string, o ...connect.ClientOption,
) []*scorev1.Result {
	req := new(scorev1.ScoreRequest)
	must(0, protojson.Unmarshal([]byte(body), req))
	ctx, info := connect.NewClientContext(ctx)
	info.RequestHeader().Set(keyHeader, key)
	resp, err := scorev1connect.NewScoreServiceClient(&http.Client{Transport: r}, r.url, o...).
		Score(ctx, req)
	if err != nil && ctx.Err() == nil {
		r.t.Error(err)
	}
	return resp.GetResults()
}

// wantPaid checks the buyer's account.
func (r *rig) wantPaid(rows float64) {
	r.t.Helper()
	c := r.config.Gateway.Client()
	if got := 99 - units(must(c.Account(r.t.Context(), c.Address())).GetFree()); got != rows {
		r.t.Errorf("%v rows were paid, want %v", got, rows)
	}
}

func (r *rig) allow(rows uint64) {
	must(publish.New(r.author).SetSeal(r.t.Context(), "risk",
		publish.SealTerms{Allow: map[abi.Address]uint64{r.buyer.Address(): rows}}))
}

func rowsOf(n int) string { return `{"rows":[` + strings.Repeat(`{"x":1},`, n-1) + `{"x":1}]}` }

func TestProtocols(t *testing.T) {
	r := newRig(t)
	for _, o := range []connect.ClientOption{
		connect.WithProtoJSON(), connect.WithGRPC(), connect.WithGRPCWeb(),
	} {
		got := r.call(t.Context(), `{"rows":[{"x":"secret"},{"x":77.77},{"x":0.5,"id":[7]}]}`, "", o)
		if len(got) != 3 || got[0].GetError().GetCode() != "input" || got[0].GetPrice() != "" ||
			isAnswer(got[1]) || got[1].GetPrice() != "1" || got[1].GetError().GetRetryable() ||
			math.Abs(got[2].GetScores()["score"]-math.Pi/4) > got[2].GetStatedErrors()["score"] ||
			got[2].GetCheck() != "member" || got[2].GetVersion() != "1" || !got[2].GetLabelSettled() {
			t.Errorf("got %v", got)
		}
	}
	r.want(200, `{"predictions":["yes","yes"]}`, "/invocations", `{"inputs":{"x":[1,0.5]}}`)
	r.want(200, `["yes"]`, "/models/risk/invocations", "x\n1\n", "Content-Type", "text/csv")
	r.want(400, "index 0", "/invocations", `{"inputs":{"x":77.77}}`)
	r.want(200, `"10"`, scorev1connect.ScoreServiceDescribeProcedure, "{}")
	r.want(200, "SERVING", "/grpc.health.v1.Health/Check", "{}", "Authorization", "")
	r.want(200, "\n", "/ping", "", "Authorization", "")
	for _, line := range []string{
		`quota_rows{model="risk"} 10`, `cost_units_total{model="risk"} 10`, "budget_units 20",
		`call_seconds_count{code="ok",model="risk"} 6`,
	} {
		r.want(200, "cerberus_serve_"+line+"\n", "/metrics", "")
	}
	r.wantPaid(10)
	if r.drain(); r.otherLog() != "" {
		t.Errorf("rows have caused the log %s", &r.log)
	}
}

func TestRefusalsPayNothing(t *testing.T) {
	r := newRig(t)
	valid := map[string]string{scorePath: oneRow, "/invocations": `{"inputs":{"x":1}}`}
	for path, body := range valid {
		r.want(401, "API key", path, body, "Authorization", "Bearer kex")
		r.want(403, "browsers", path, body, "Origin", r.url)
		r.want(403, "browsers", path, body, "Sec-Fetch-Site", "same-origin")
		r.want(403, "another host", path, body, "Host", "rebound.example")
		r.want(415, "", path, body, "Content-Type", "text/plain")
		for limit, size := range map[*semaphore.Weighted]int64{
			r.calls: callsMax, r.rows: waitingRowsMax, r.bytes: waitingBytesMax,
		} {
			must(0, limit.Acquire(t.Context(), size))
			r.want(429, "retry later", path, body)
			limit.Release(size)
		}
	}
	r.want(401, "", "/metrics", "", "Authorization", "")
	r.want(404, "risk", scorePath, `{"model":"other"}`)
	r.want(400, "1 to 4096", scorePath, rowsOf(4097))
	r.want(400, "1 to 4096", "/invocations", "x"+strings.Repeat("\n1", 5000),
		"Content-Type", "text/csv")
	r.want(400, "sealed", scorePath, `{"rows":[{"x":1}],"why":true}`)
	r.want(400, "index 1", "/invocations", `{"inputs":{"x":[1,"a"]}}`)
	r.want(400, "index 0", "/invocations", "id,x\n,\n1,1\n", "Content-Type", "text/csv")
	r.want(400, "index 0", "/invocations", `{"inputs":[{"x":null}]}`)
	r.want(400, "comma", "/invocations", `{"inputs":{"x":"0,250"}}`)
	r.want(200, "input", scorePath, `{"rows":[{"x":[1]}]}`)
	r.want(429, "larger", scorePath, strings.Repeat(" ", bodyBytesMax)+oneRow)
	r.want(413, "4 MiB", "/invocations", strings.Repeat(" ", bodyBytesMax+1))
	r.want(501, "gzip", scorePath, oneRow, "Content-Encoding", "gzip")
	r.want(429, "covers 20 of the call's 21", scorePath, rowsOf(21))
	r.allow(50)
	r.skipped.Add(int64(time.Second))
	r.want(429, "budget of 30", scorePath, rowsOf(31))
	r.wantPaid(0)
}

func TestIdempotencyKey(t *testing.T) {
	r := newRig(t)
	gone, hangUp := context.WithCancel(t.Context())
	r.beforeRun.Store(new(func() {
		hangUp()
		r.want(200, "", "/ping", "") // It follows the hangup on the same connection.
	}))
	r.call(gone, oneRow, "a")
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() { r.want(200, "yes", scorePath, oneRow, keyHeader, "ab"[i%2:][:1]) })
	}
	wg.Wait()
	r.want(400, "another request", scorePath, rowsOf(1), keyHeader, "a")
	r.want(200, "input", scorePath, `{"rows":[{"x":"a"}]}`, keyHeader, "c") // It stores nothing.
	r.wantPaid(2)

	// The quota shrinks once the call has been admitted, so a retry must pay for the rest only.
	r.beforeRun.Store(new(sync.OnceFunc(func() { r.allow(3) })))
	first := r.call(t.Context(), rowsOf(2), "c")
	r.allow(20)
	r.skipped.Add(int64(time.Second))
	again := r.call(t.Context(), rowsOf(2), "c")
	if first[1].GetError().GetCode() != quotaUsedUp || !proto.Equal(first[0], again[0]) ||
		!isAnswer(again[1]) {
		t.Errorf("got %v, and then %v", first, again)
	}
	r.wantPaid(4)
}

func TestDrainFinishesCalls(t *testing.T) {
	r := newRig(t)
	r.beforeRun.Store(new(func() {
		go r.drain()
		for {
			req := must(http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+"/ping", http.NoBody))
			resp, err := r.transport.RoundTrip(req)
			if err != nil || resp.Body.Close() != nil {
				break
			}
		}
		r.wantProbe("/livez", "ok")
		for _, path := range []string{"/ping", "/readyz", "/readyz?once", "/readyz?replica"} {
			r.wantProbe(path, reasonStopping)
		}
	}))
	if got := r.want(200, "yes", scorePath, oneRow); !json.Valid([]byte(got)) {
		t.Errorf("got %s", got)
	}
}
