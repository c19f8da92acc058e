package gateway_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestConcurrentQuestionsShareTheBudget(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var announced, answered atomic.Int32
	g := r.gateway(gateway.Options{
		Budget: "0.12", OnSpend: func(context.Context) { announced.Add(1) },
	})
	var all sync.WaitGroup
	for range 32 {
		all.Go(func() {
			if _, err := r.ask(g); err == nil {
				answered.Add(1)
			} else if e := gateway.Explain(err); e.Code != gateway.CodeBudget || e.Values["left"] != "0.02" {
				t.Errorf("got %+v, want a refusal of the budget", e)
			}
		})
	}
	all.Wait()
	if answered.Load() != 2 || r.submits.Load() != 2 || announced.Load() != 2 {
		t.Errorf("%d answers, %d tasks and %d announcements, want 2 of each", answered.Load(),
			r.submits.Load(), announced.Load())
	}
	r.wantSpent(g, "0.1")
}

func TestRefusedPaymentSendsNothing(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	low := client.OpenOptions{Payment: client.Payment{MaxPrice: "0.04"}}
	for code, options := range map[string]gateway.Options{
		gateway.CodeBudget:    {},
		client.ProblemPrice:   {Budget: "1", Open: low},
		gateway.CodeAllowance: {Budget: "1", AllowanceOnly: true},
	} {
		g := r.gateway(options)
		_, err := r.ask(g)
		if e := wantCode(t, err, code); e.Kind != gateway.KindRefused || !strings.Contains(e.Text, "--") {
			t.Errorf("%+v is no refusal with a fix", e)
		}
		r.wantSpent(g, "0")
	}
	g := r.gateway(gateway.Options{Budget: "1"})
	_, err := g.Ask(t.Context(), gateway.Question{Name: "squares", Request: []byte("far too long")})
	wantCode(t, err, client.ProblemRequest)
	_, err = g.Ask(t.Context(), gateway.Question{
		Name: "squares", Request: []byte("a"), Consent: &gateway.Consent{},
	})
	wantCode(t, err, client.ProblemPrice)
	_, err = g.Ask(t.Context(), gateway.Question{Name: "squares", Module: "sha256:0"})
	wantCode(t, err, gateway.CodeModule)
	_, err = g.Ask(t.Context(), gateway.Question{Name: "cubes"})
	wantCode(t, err, gateway.CodeUnknownBrain)
	if r.wantSpent(g, "0"); r.writes.Load() != 0 {
		t.Errorf("%d requests were sent", r.writes.Load())
	}
}

func TestOnlyRefundsComeBack(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	r.broken.Store(true)
	if _, err := r.ask(g); err == nil || !strings.Contains(err.Error(), "refunded") {
		t.Fatalf("got %v, want a refund", err)
	}
	r.wantSpent(g, "0")
	r.broken.Store(false)
	// The module refuses this request, and a task runs in its place.
	_, err := g.Ask(t.Context(), gateway.Question{Name: "squares", Request: []byte("abcdef")})
	e := gateway.Explain(err)
	if e == nil || e.Values["paid"] != "0.05" || !errors.Is(e, client.ErrNoAnswer) {
		t.Fatalf("got %#v, want an error that was paid for", e)
	}
	r.wantSpent(g, "0.05")
}

func TestPriceChanges(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	high := client.OpenOptions{Payment: client.Payment{MaxPrice: "0.5"}}
	g := r.gateway(gateway.Options{Budget: "0.25", Open: high})
	_, err := r.ask(g)
	r.check(err)
	// The refused task was signed, so only the caller may ask again.
	r.setPrice(1, "0.1")
	_, err = r.ask(g)
	if e := wantCode(t, err, client.ProblemRefused); e.Values["paid"] != "" || r.submits.Load() != 2 {
		t.Errorf("got %+v after %d submissions", e.Values, r.submits.Load())
	}
	r.wantSpent(g, "0.05")
	_, err = r.ask(g)
	r.check(err)
	r.wantSpent(g, "0.15")
	// The node's word on a lower price returns nothing.
	r.setPrice(1, "0.02")
	_, err = r.ask(g)
	if r.check(err); g.Budget().Left != "0" {
		t.Errorf("the budget is %+v", g.Budget())
	}
}

func TestLeastRecentlyUsedBrainIsDropped(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{})
	open := func(ref string) *client.Brain {
		b, err := g.Open(t.Context(), ref)
		r.check(err)
		return b
	}
	old, kept := open("1"), open("squares")
	for zeros := range 15 { // each spelling of the number has its own slot
		open(strings.Repeat("0", zeros+1) + "1")
	}
	if open("squares") != kept || open("1") == old {
		t.Error("another Brain than the least recently used was dropped")
	}
}

func TestSearchRefusesRegions(t *testing.T) {
	g, err := gateway.New(nil, gateway.Options{Open: client.OpenOptions{Regions: []string{"eu"}}})
	if err == nil {
		_, err = g.Search(t.Context(), gateway.Query{Library: "handbook", Question: "who"})
	}
	wantCode(t, err, string(gateway.KindUsage))
}

func TestChangedBrain(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	_, err := r.ask(g)
	r.check(err)
	r.install(1, squares(t, "2"), nil)
	for range 2 {
		_, err = r.ask(g)
		wantCode(t, err, client.ProblemBrainChanged)
		r.wantSpent(g, "0.05")
	}
	// This is the fix that the error names.
	_, err = r.user.Open(t.Context(), "squares", client.OpenOptions{AcceptNew: true})
	r.check(err)
	_, err = r.ask(g)
	r.check(err)
	r.wantSpent(g, "0.1")
}

// TestFailoverPaysOnce loses the responses to two submissions, which the client repeats at its
// second address. The second time the Brain changes in between, and the repetition is refused.
func TestFailoverPaysOnce(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.user = r.client(client.Config{
		Node: r.node.URL + "," + strings.Replace(r.node.URL, "127.0.0.1", "localhost", 1), Transport: r,
	})
	r.issue(r.user)
	g := r.gateway(gateway.Options{Budget: "1", Open: client.OpenOptions{AcceptNew: true}})
	r.alter = func(number int32, resp *http.Response) (*http.Response, error) {
		switch number {
		case 1, 3:
			return nil, errors.Join(errors.New("the response was lost"), resp.Body.Close())
		case 4:
			r.install(1, squares(t, "2"), nil)
			return refusal(t, resp.Request, "module_not_active"), resp.Body.Close()
		default:
			return resp, nil
		}
	}
	_, err := r.ask(g)
	r.check(err)
	r.wantSpent(g, "0.05")
	_, err = r.ask(g)
	wantCode(t, err, client.ProblemRefused)
	if r.wantSpent(g, "0.1"); r.submits.Load() != 4 {
		t.Errorf("%d submissions, want two for each question", r.submits.Load())
	}
}

// refusal returns a node's response that refuses a request for a reason.
func refusal(t *testing.T, req *http.Request, reason string) *http.Response {
	t.Helper()
	refused, out := connect.NewError(connect.CodeFailedPrecondition, nil), httptest.NewRecorder()
	detail, err := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: reason})
	if err != nil {
		t.Fatal(err)
	}
	refused.AddDetail(detail)
	if err := connect.NewErrorWriter().Write(out, req, refused); err != nil {
		t.Fatal(err)
	}
	return out.Result()
}

func TestNodeDiesWithTheTask(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.user = r.client(client.Config{Node: r.node.URL, Transport: r, RetryTimeout: time.Nanosecond})
	r.issue(r.user)
	g := r.gateway(gateway.Options{Budget: "1"})
	r.alter = func(_ int32, resp *http.Response) (*http.Response, error) {
		body, err := io.ReadAll(resp.Body)
		err = errors.Join(err, resp.Body.Close())
		resp.Body = io.NopCloser(bytes.NewReader(body))
		r.node.Close()
		return resp, err
	}
	_, err := r.ask(g)
	if wantCode(t, err, client.ProblemUnreachable); g.Budget().Spent != "0.05" {
		t.Errorf("the budget is %+v, but the cluster has the task", g.Budget())
	}
}

func TestDeadNode(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var kill atomic.Bool
	g := r.gateway(gateway.Options{Budget: "1", OnSpend: func(context.Context) {
		if kill.Load() {
			r.node.Close()
			r.transport.CloseIdleConnections()
		}
	}})
	_, err := r.ask(g)
	r.check(err)
	kill.Store(true)
	_, err = r.ask(g)
	e := wantCode(t, err, client.ProblemUnreachable)
	if e.Kind.ExitCode() != 5 || g.Budget().Spent != "0.05" {
		t.Errorf("got %+v and %+v, want the unsent task's price back", e, g.Budget())
	}
}

func TestAllowancePays(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.issue(r.admin)
	g := r.gateway(gateway.Options{Budget: "1", AllowanceOnly: true})
	_, err := r.ask(g)
	wantCode(t, err, gateway.CodeAllowance)
	_, err = admin.New(r.admin).Act(t.Context(), &typed.Allow{
		Spender: r.user.Address(), Monthly: r.amount("0.1"), MaxPrice: r.amount("0.05"),
		Until: uint64(time.Now().Add(time.Hour).Unix()),
	})
	r.check(err)
	page := r.gateway(gateway.Options{Budget: gateway.Unlimited})
	for g, consent := range map[*gateway.Gateway]*gateway.Consent{g: nil, page: {Price: "0.05"}} {
		a, err := g.Ask(t.Context(),
			gateway.Question{Name: "squares", Request: []byte("a"), Consent: consent})
		if r.check(err); !strings.EqualFold(a.Payer, r.admin.Address().String()) {
			t.Errorf("%s paid, not the account that gave the allowance", a.Payer)
		}
	}
	_, err = r.ask(g)
	wantCode(t, err, gateway.CodeAllowance)
	if g.Budget().Spent != "0.05" || r.charged() != 0 {
		t.Errorf("the budget is %+v, and the key's own account paid %s", g.Budget(), r.charged())
	}
	// A person's own account pays when the allowance is used up.
	_, err = page.Ask(t.Context(), gateway.Question{
		Name: "squares", Request: []byte("a"), Consent: &gateway.Consent{Price: "0.05"},
	})
	if r.check(err); r.charged() != r.amount("0.05") {
		t.Errorf("the key's own account paid %s", r.charged())
	}
}

// BenchmarkWarmQuestion compares the gateway with the Brain that it wraps, for a Brain with a
// price. The two alternate, so that both see the same load.
func BenchmarkWarmQuestion(b *testing.B) {
	r := newRig(b)
	r.setPrice(1, "0.000001")
	g := r.gateway(gateway.Options{Budget: "1"})
	brain, err := r.user.Open(b.Context(), "squares",
		client.OpenOptions{Payment: client.Payment{MaxPrice: "0.000001"}})
	r.check(err)
	var direct, through time.Duration
	round := func() {
		start := time.Now()
		_, err := brain.Ask(b.Context(), []byte("ab"))
		r.check(err)
		middle := time.Now()
		_, err = r.ask(g)
		r.check(err)
		direct, through = direct+middle.Sub(start), through+time.Since(middle)
	}
	round()
	direct, through = 0, 0
	for b.Loop() {
		round()
	}
	b.ReportMetric(direct.Seconds()*1000/float64(b.N), "client-ms")
	b.ReportMetric(through.Seconds()*1000/float64(b.N), "gateway-ms")
}
