package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	quarter = order.Unit / 4
	// payLatency is how long a cashier takes for a request.
	payLatency = 50 * time.Millisecond
)

// cashier is the VoucherService of a node, in memory. Its tokens are the letters from "a" on.
type cashier struct {
	brain *Brain
	// countMax and lifetime are promised to each session. A count above covered is refused.
	countMax, covered uint64
	lifetime          time.Duration

	mu sync.Mutex
	// requests has a word for each: "a3" pays three units in session a, and "a:5" closes it awaiting
	// five quarters.
	requests []string
	opened   int
	sessions map[string]*account
}

type account struct {
	expires, limit, used uint64
	opened               time.Time
}

func newCashier(t *testing.T, price string, p Payment) *cashier {
	t.Helper()
	n := &cashier{
		countMax: 100, covered: 100, lifetime: 10 * time.Minute, sessions: map[string]*account{},
	}
	c, err := New(Config{Transport: n, Sandbox: new(Sandbox)})
	if err != nil {
		t.Fatal(err)
	}
	n.brain, err = (&Brain{
		client: c, number: 7, name: "talk", module: abi.Digest{1}, cluster: [32]byte{2}, price: price,
		manifest: &abi.Manifest{Model: &abi.Model{Bytes: 30, Parts: []abi.Part{{Bytes: 70}}}},
	}).Paying(p)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *cashier) meter() *voucher.Meter {
	return (languageHost{n.brain}).NewMeter(transport.Node{URL: "http://127.0.0.1:1", Address: abi.Address{3}})
}

func (n *cashier) RoundTrip(r *http.Request) (*http.Response, error) {
	<-time.After(payLatency)
	_, handler := cerberusv1connect.NewVoucherServiceHandler(n)
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w.Result(), nil
}

func voucherRefusal(reason string) error {
	err := connect.NewError(connect.CodeFailedPrecondition, errors.New(reason))
	detail, _ := connect.NewErrorDetail(&cerberusv1.ErrorDetail{Reason: reason})
	err.AddDetail(detail)
	return err
}

func (n *cashier) Pay(
	_ context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	v, token := req.GetVoucher(), string(req.GetToken())
	price, _ := typed.ParseAmount(n.brain.price)
	data := typed.Data{
		Cluster: n.brain.cluster, From: n.brain.client.Address(), Expires: v.GetExpires(),
		Nonce: [32]byte(v.GetSession()), What: &typed.Voucher{
			Payer: n.brain.client.Address(), Node: abi.Address{3}, Brain: 7, Subject: abi.Digest{1},
			Count: v.GetCount(), Work: 6400 * v.GetCount(), Amount: price * typed.Amount(v.GetCount()),
		},
	}
	if err := data.Verify(v.GetSignature()); err != nil {
		return nil, err
	}
	if v.GetCount() > n.covered {
		n.requests = append(n.requests, fmt.Sprintf("%s%d!", token, v.GetCount()))
		return nil, voucherRefusal("too_few_units")
	}
	if token == "" {
		token = string(rune('a' + n.opened))
		n.opened++
		n.sessions[token] = &account{expires: v.GetExpires(), opened: time.Now()}
	}
	n.requests = append(n.requests, fmt.Sprintf("%s%d", token, v.GetCount()))
	s := n.sessions[token]
	if s == nil {
		return nil, voucherRefusal(base.UnknownSession)
	}
	if s.expires != v.GetExpires() || v.GetCount() > max(2, n.countMax) {
		return nil, voucherRefusal("invalid_argument")
	}
	s.limit = v.GetCount() * order.Unit
	return &cerberusv1.PayResponse{
		Token: []byte(token), CountMax: n.countMax, LifetimeMs: n.lifetime.Milliseconds(),
	}, nil
}

func (n *cashier) CloseSession(
	_ context.Context, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.requests = append(n.requests, fmt.Sprintf("%s:%d", req.GetToken(), req.GetAwaitWork()/quarter))
	s := n.sessions[string(req.GetToken())]
	if s == nil {
		return nil, voucherRefusal(base.UnknownSession)
	}
	s.limit = min(s.limit, req.GetAwaitWork())
	return &cerberusv1.CloseSessionResponse{}, nil
}

// serve reports whether the node would serve a call.
func (n *cashier) serve(token []byte, work uint64) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.sessions[string(token)]
	if s == nil || time.Since(s.opened) >= n.lifetime {
		return false
	}
	s.used += work
	return s.used <= s.limit
}

// call spends quarters of a unit, lets the node serve them, and then pauses for a second. It
// returns how long spend took.
func (n *cashier) call(t *testing.T, m *voucher.Meter, quarters uint64) time.Duration {
	t.Helper()
	start := time.Now()
	token, err := m.Spend(t.Context(), quarters*quarter)
	took := time.Since(start)
	if err != nil || !n.serve(token, quarters*quarter) {
		t.Errorf("the call with the token %q is not served: %v", token, err)
	}
	<-time.After(time.Second)
	return took
}

func (n *cashier) wantRequests(t *testing.T, want string) {
	t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if got := strings.Join(n.requests, " "); got != want {
		t.Errorf("the requests are %q, want %q", got, want)
	}
}

func TestMeterPaysAheadWithoutWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "0.05", Payment{MaxPrice: "0.06"})
		n.countMax = 4
		m := n.meter()
		n.call(t, m, 3)
		for i := range 19 {
			if took := n.call(t, m, 1); took > 0 {
				t.Errorf("call %d waited %s for a payment", i, took)
			}
		}
		if err := m.Close(t.Context()); err != nil {
			t.Error(err)
		}
		n.wantRequests(t, "a2 a3 a4 b2 a:13 b3 b4 b:0")
		if units, amount := m.Paid(); units != 6 || amount != "0.275" {
			t.Errorf("paid %d units of work and %s", units, amount)
		}
	})
}

func TestMeterLeavesASessionBeforeItExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "", Payment{Payer: abi.Address{9}})
		m := n.meter()
		n.call(t, m, 1)
		<-time.After(8 * time.Minute)
		if took := n.call(t, m, 1); took > 0 {
			t.Errorf("the call waited %s for the next session", took)
		}
		<-time.After(10 * time.Minute)
		n.call(t, m, 1)
		n.wantRequests(t, "a2 b2 a:2 b:0 c2")
		if units, amount := m.Paid(); units != 1 || amount != "" {
			t.Errorf("paid %d units of work and %q", units, amount)
		}
	})
}

// TestMeterTokensOutliveTheirSession lets concurrent calls arrive late and out of order, while the
// meter goes through sessions faster than the calls travel.
func TestMeterTokensOutliveTheirSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "", Payment{})
		n.countMax = 4
		m := n.meter()
		var streams sync.WaitGroup
		for i := range uint64(8) {
			streams.Go(func() {
				for range 8 {
					work := (1 + i%3) * quarter
					token, err := m.Spend(t.Context(), work)
					<-time.After(time.Duration(i) * payLatency)
					if err != nil || !n.serve(token, work) {
						t.Errorf("the call with the token %q is not served: %v", token, err)
					}
				}
			})
		}
		streams.Wait()
		if err := m.Close(t.Context()); err != nil || n.opened < 8 {
			t.Errorf("%d sessions, %v", n.opened, err)
		}
	})
}

func TestMeterNeedsConsent(t *testing.T) {
	for _, p := range []Payment{{}, {MaxPrice: "0.04"}, {MaxPrice: "0.05", MaxTotal: "0.04"}} {
		synctest.Test(t, func(t *testing.T) {
			n := newCashier(t, "0.05", p)
			// Without an address the meter would have to ask for the node's status first.
			m, start := (languageHost{n.brain}).NewMeter(transport.Node{URL: "http://127.0.0.1:1"}), time.Now()
			if _, err := m.Spend(t.Context(), 1); !errors.Is(err, ErrPrice) || time.Since(start) > 0 {
				t.Errorf("%+v: %v after %s", p, err, time.Since(start))
			}
			if err := m.Close(t.Context()); err != nil {
				t.Error(err)
			}
			n.wantRequests(t, "")
		})
	}
	if _, err := new(Brain).Paying(Payment{MaxTotal: "1.0"}); !errors.Is(err, ErrUsage) {
		t.Errorf("an invalid total: %v", err)
	}
}

func TestMetersShareTheTotal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "0.05", Payment{MaxPrice: "0.05", MaxTotal: "0.17"})
		first, second := n.meter(), n.meter()
		n.call(t, first, 3)
		n.call(t, second, 3)
		n.call(t, first, 5)
		n.call(t, second, 1)
		for _, m := range []*voucher.Meter{first, second} {
			if _, err := m.Spend(t.Context(), 1); !errors.Is(err, ErrPrice) {
				t.Errorf("beyond the total: %v", err)
			}
		}
		n.wantRequests(t, "a2 b1")
	})
}

func TestMeterUsesTheLastUnits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "1", Payment{MaxPrice: "1"})
		n.covered = 1
		m := n.meter()
		for range 4 {
			n.call(t, m, 1)
		}
		if _, err := m.Spend(t.Context(), 1); !base.RefusedFor(err, "too_few_units") {
			t.Errorf("beyond the balance: %v", err)
		}
		n.covered = 3
		n.call(t, m, 1)
		n.wantRequests(t, "2! a1 a2! a3! a2! a3")
	})
}

func TestMeterRecoversFromALostSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "", Payment{})
		m := n.meter()
		n.call(t, m, 1)
		clear(n.sessions)
		m.Reset()
		m.Reset()
		n.call(t, m, 3)
		clear(n.sessions)
		n.call(t, m, 7)
		clear(n.sessions)
		if err := m.Close(t.Context()); err != nil {
			t.Error(err)
		}
		n.wantRequests(t, "a2 a:1 b2 b4 b:3 c3 c:0")
	})
}

// TestMeterRejectsShortSessions checks that a node cannot collect the units that are paid ahead
// again and again by promising little.
func TestMeterRejectsShortSessions(t *testing.T) {
	for _, change := range []func(*cashier){
		func(n *cashier) { n.countMax = 2 },
		func(n *cashier) { n.countMax = 1 << 32 },
		func(n *cashier) { n.lifetime = time.Minute },
		func(n *cashier) { n.lifetime = time.Hour },
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newCashier(t, "", Payment{})
			change(n)
			if _, err := n.meter().Spend(t.Context(), 1); !errors.Is(err, ErrVerification) {
				t.Errorf("a session of %d units and %s: %v", n.countMax, n.lifetime, err)
			}
		})
	}
}

// TestMeterStopsPayingANodeThatEndsSessions: each new session is paid ahead, and the node keeps
// that.
func TestMeterStopsPayingANodeThatEndsSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "0.05", Payment{MaxPrice: "0.05"})
		m := n.meter()
		var err error
		for i := 0; err == nil && i < 100; i++ {
			_, err = m.Spend(t.Context(), 1)
			m.Reset()
		}
		if !errors.Is(err, ErrVerification) || n.opened > 6 {
			t.Errorf("%v after %d sessions", err, n.opened)
		}
	})
}

func TestMeterKeepsTheReasonOfRefusedVouchers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCashier(t, "0.05", Payment{MaxPrice: "0.05"})
		n.covered = 0
		m := n.meter()
		for i := range 20 {
			if _, err := m.Spend(t.Context(), 1); !base.RefusedFor(err, "too_few_units") {
				t.Fatalf("attempt %d: %v", i, err)
			}
		}
		if len(n.requests) > 10 {
			t.Errorf("%d vouchers were signed", len(n.requests))
		}
	})
}
