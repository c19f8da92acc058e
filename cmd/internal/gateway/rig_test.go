package gateway_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// squares returns the Brain "squares", which answers the square of a text's length as z. Its encode
// refuses a text of more than 4 bytes, and a request of more than 8 is invalid.
func squares(tb testing.TB, version string, unread ...abi.Field) []byte {
	tb.Helper()
	m := hosttest.SquareManifest("squares")
	m.Version, m.Task, m.Answer = version, abi.TaskRegress, abi.Answer{Numbers: []string{"z"}}
	m.Request[0].MaxBytes = 8
	m.Request = append(m.Request, unread...)
	return squaresWith(tb, m)
}

func squaresWith(tb testing.TB, m *abi.Manifest) []byte {
	tb.Helper()
	const (
		x, y, z, text, scratch = 0, 1, 2, 3, 1024

		drop, load, store, toFloat = "\x1a", "\x2b\x03\x00", "\x39\x03\x00", "\xb7"

		trapIfGreater = "\x4a\x04\x40\x00\x0b"
	)
	const (
		input = iota
		mul
		output
		put
		requestText
		result
		number
	)
	call := func(function int, args ...int) (code []byte) {
		for _, a := range args {
			code = w.Cat(code, w.I32Const(a))
		}
		return w.Cat(code, w.Call(function))
	}
	out := w.Brain(
		w.Cat(w.I32Const(scratch), call(requestText, text, 4, 0, 0), []byte(toFloat+store),
			call(put, x, 1, 0, scratch, 1), []byte(drop),
			call(requestText, text, 4, 0, 0), w.I32Const(4), []byte(trapIfGreater)),
		w.Cat(w.I32Const(y), w.I32Const(1), call(input, x, 1), call(input, x, 1), call(mul),
			call(output), []byte(drop)),
		w.Cat(call(result, y, 1, scratch, 4), []byte(drop), w.I32Const(z), w.I32Const(1),
			w.I32Const(scratch), []byte(load), call(number), []byte(drop)),
	)
	i32s := func(n int) string { return strings.Repeat(w.I32, n) }
	for _, i := range []w.Import{
		{Name: "input", Params: i32s(2), Results: w.I64},
		{Name: "mul", Params: w.I64 + w.I64, Results: w.I64},
		{Name: "output", Params: i32s(2) + w.I64, Results: w.I32},
		{Name: "encode_put", Params: i32s(5), Results: w.I32},
		{Name: "request_text", Params: i32s(4), Results: w.I32},
		{Name: "result", Params: i32s(4), Results: w.I32},
		{Name: "answer_number", Params: i32s(2) + "\x7c", Results: w.I32},
	} {
		i.Module = abi.ImportModule
		out.Import(i)
	}
	data := w.Cat([]byte{1, 0}, w.I32Const(0), []byte("\x0b"), w.Name("xyztext"))
	out.Extra = append(out.Extra, w.Section(11, data))
	return hosttest.Attach(tb, out.Bytes(), m)
}

// A rig is a node with the Brain "squares" at 0.05 units, and a user with one unit.
type rig struct {
	tb          testing.TB
	node        *hosttest.Node
	admin, user *client.Client
	// broken makes the node's engine fail.
	broken atomic.Bool
	// submits and writes count the user's tasks, and its tasks, uploads and vouchers.
	submits, writes atomic.Int32
	// requests counts all requests of the user, and revocations those that delete a blob.
	requests, revocations atomic.Int32
	// cancellations counts the user's requests to cancel a task.
	cancellations atomic.Int32
	// beforeRun, if set, sees each question to a member.
	beforeRun func(req *http.Request)
	// alter, if set, replaces the node's response to the submission with that number, from 1.
	alter func(number int32, resp *http.Response) (*http.Response, error)
	// alterRun, if set, changes a member's response to a question.
	alterRun func(resp *http.Response)
	// afterSession, if set, is called before the user learns that a session has ended.
	afterSession func()
	transport    http.Transport
}

type breakableEngine struct {
	fhe.Engine

	broken *atomic.Bool
}

func (e breakableEngine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	if e.broken.Load() {
		return nil, errors.New("the engine is broken")
	}
	return e.Engine.LoadPlan(ctx, c)
}

func newRig(tb testing.TB) *rig {
	tb.Helper()
	r, store := &rig{tb: tb}, client.NewMemStore()
	r.transport.Protocols = new(http.Protocols)
	r.transport.Protocols.SetUnencryptedHTTP2(true)
	operator := r.client(client.Config{Node: "http://127.0.0.1:1", Store: store}).Address()
	r.node = hosttest.Start(tb, time.Now, func(o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, operator)
		o.Engine = breakableEngine{o.Engine, &r.broken}
		o.Config.SealsOf = []abi.Address{operator}
	})
	r.admin = r.client(client.Config{Node: r.node.URL, Store: store})
	r.install(1, squares(tb, "1"), nil)
	r.user = r.client(client.Config{Node: r.node.URL, Transport: r})
	tb.Cleanup(r.transport.CloseIdleConnections)
	r.check(admin.New(r.admin).SetNetwork(tb.Context(), &cerberusv1.Terms{
		PaidOn: cerberusv1.PaidOn_PAID_ON_RESULT, MinerShare: 100,
	}))
	r.issue(r.user)
	r.setPrice(1, "0.05")
	return r
}

// RoundTrip implements http.RoundTripper for the user.
func (r *rig) RoundTrip(req *http.Request) (*http.Response, error) {
	r.requests.Add(1)
	path := req.URL.Path
	submit := path == cerberusv1connect.TaskServiceSubmitTaskProcedure
	if submit || strings.Contains(path, "Upload") || strings.Contains(path, "Voucher") {
		r.writes.Add(1)
	}
	if path == cerberusv1connect.TaskServiceCancelTaskProcedure {
		r.cancellations.Add(1)
	}
	if path == cerberusv1connect.BlobServiceRevokeBlobProcedure {
		r.revocations.Add(1)
	}
	if path == cerberusv1connect.MemberServiceRunProcedure && r.beforeRun != nil {
		r.beforeRun(req)
	}
	resp, err := r.transport.RoundTrip(req)
	if path == cerberusv1connect.MemberServiceRunProcedure && r.alterRun != nil && err == nil {
		r.alterRun(resp)
	}
	if path == cerberusv1connect.VoucherServiceCloseSessionProcedure && r.afterSession != nil {
		r.afterSession()
	}
	if !submit || err != nil {
		return resp, err
	}
	if n := r.submits.Add(1); r.alter != nil {
		return r.alter(n, resp)
	}
	return resp, nil
}

func (r *rig) check(err error) {
	r.tb.Helper()
	if err != nil {
		r.tb.Fatal(err)
	}
}

func (r *rig) client(c client.Config) *client.Client {
	r.tb.Helper()
	c.AllowInsecureParams = true
	opened, err := client.New(c)
	r.check(err)
	r.tb.Cleanup(opened.Close)
	return opened
}

func (r *rig) issue(to *client.Client) {
	r.tb.Helper()
	address := to.Address()
	_, err := admin.New(r.admin).IssueUnits(r.tb.Context(),
		&cerberusv1.IssueUnitsRequest{To: address[:], Amount: "1"})
	r.check(err)
}

// install activates a module as the admin.
func (r *rig) install(brain abi.BrainID, module, model []byte) {
	r.tb.Helper()
	_, err := admin.New(r.admin).Register(r.tb.Context(), brain, module, model)
	r.check(err)
	r.check(admin.New(r.admin).ActivateWithdrawingPrevious(r.tb.Context(), brain,
		abi.SumDigest(module)))
}

func (r *rig) amount(text string) typed.Amount {
	r.tb.Helper()
	a, err := typed.ParseAmount(text)
	r.check(err)
	return a
}

func (r *rig) setPrice(brain uint64, price string) {
	r.tb.Helper()
	_, err := admin.New(r.admin).Act(r.tb.Context(),
		&typed.SetPrice{Brain: brain, Price: r.amount(price)})
	r.check(err)
}

func (r *rig) gateway(o gateway.Options) *gateway.Gateway {
	r.tb.Helper()
	g, err := gateway.New(r.user, o)
	r.check(err)
	r.tb.Cleanup(func() { g.Close(r.tb.Context()) })
	return g
}

// ask asks about a text of two letters, and checks an answer.
func (r *rig) ask(g *gateway.Gateway) (*gateway.Answer, error) {
	r.tb.Helper()
	a, err := g.Ask(r.tb.Context(), gateway.Question{Name: "squares", Request: []byte("ab")})
	if err == nil {
		if z, _ := a.Answer.Get("z"); z < 3.9 || z > 4.1 {
			r.tb.Errorf("the square of 2 is %g", z)
		}
	}
	return a, err
}

// charged returns the part of the user's unit that the cluster has taken or holds.
func (r *rig) charged() typed.Amount {
	r.tb.Helper()
	account, err := r.user.Account(r.tb.Context(), r.user.Address())
	r.check(err)
	return typed.Unit - r.amount(account.GetFree())
}

// wantSpent checks the budget against the cluster's account.
func (r *rig) wantSpent(g *gateway.Gateway, want string) {
	r.tb.Helper()
	if spent, charged := g.Budget().Spent, r.charged().String(); spent != want || charged != want {
		r.tb.Errorf("the budget counts %s and the cluster charged %s, want %s", spent, charged, want)
	}
}

// wantCode returns the explanation of an error, which must have a code.
func wantCode(tb testing.TB, err error, code string) *gateway.Error {
	tb.Helper()
	e := gateway.Explain(err)
	if e == nil || e.Code != code {
		tb.Fatalf("got %#v, want the code %s", e, code)
	}
	return e
}
