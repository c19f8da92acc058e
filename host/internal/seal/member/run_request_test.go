package member

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A gatedCluster calls before ahead of each read through the leader.
type gatedCluster struct {
	Cluster

	before func() error
}

func (c gatedCluster) Find(ctx context.Context, caller api.Caller, name string) (Listing, error) {
	if err := c.before(); err != nil {
		return Listing{}, err
	}
	return c.Cluster.Find(ctx, caller, name)
}

func TestPollsOutlastAnElection(t *testing.T) {
	w := newGarbledWorld(t, smallAnswer)
	m := w.members[0]
	elected := make(chan struct{})
	m.cfg.Cluster = gatedCluster{w, func() error {
		<-elected
		return nil
	}}

	req, rows := w.hide(5)
	req.WaitMs = 1
	resp := must(w.run(0, w.seal, req))
	for polls := 0; resp.GetPending(); polls++ {
		if polls == 3 {
			close(elected)
		}

		next := req
		if len(resp.GetRun()) > 0 {
			next = &cerberusv1.RunRequest{Run: resp.GetRun(), WaitMs: 1}
		}
		resp = must(w.run(0, w.seal, next))
	}

	req.WaitMs = 0
	w.score(rows[0], 5, resp.GetAnswer())
	w.cosign(req, resp)
	w.expectLeft(m, w.seal, alice(), garbledQuota-1)
}

func TestOnlyATableLearnsOfAMissingLeader(t *testing.T) {
	w := newWorld(t, 1)
	m := w.members[0]
	m.cfg.Cluster = gatedCluster{w, func() error {
		<-time.After(20 * time.Millisecond)
		return api.Refuse(api.NotReady, "", "no leader")
	}}

	req := &cerberusv1.RunRequest{
		Call: callOf(m, w.publish("a", allow(1))), Inputs: enclose([]byte("x")), WaitMs: 1, Redeem: true,
	}
	if _, err := m.Run(w.as(t.Context(), alice()), req); reasonOf(err) != api.NotReady {
		t.Errorf("got %v, want not_ready", err)
	}

	req.Redeem = false
	req.WaitMs = 600_000
	if resp, err := m.Run(w.as(t.Context(), alice()), req); !resp.GetPending() {
		t.Errorf("an online call got %v, want a pending response", err)
	}
}

func TestPollIsChecked(t *testing.T) {
	w := newBrainWorld(t)
	m := w.members[0]
	old := w.sealBrain("risk", w.brain, 4)
	req := w.question()
	must(w.run(0, old, req))

	id := m.runs.stored[0].id
	poll := func(account abi.Address, s *seal.Signed) (*cerberusv1.RunResponse, error) {
		req := &cerberusv1.RunRequest{Call: callOf(m, s), Run: id[:], WaitMs: 600_000}
		return m.Run(w.as(t.Context(), account), req)
	}
	expectUnknown := func(name string, account abi.Address, s *seal.Signed) {
		if resp, err := poll(account, s); !resp.GetPending() || len(resp.GetRun()) > 0 {
			t.Errorf("%s: got %d bytes, %v", name, len(resp.GetAnswer()), err)
		}
	}
	expectRefusal := func(s *seal.Signed, want api.Reason) {
		if _, err := poll(alice(), s); reasonOf(err) != want {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	s := w.sealBrain("risk", w.brain, 4)
	expectRefusal(old, api.SealReplaced)
	if !bytes.Equal(must(poll(alice(), s)).GetSignature(), must(w.run(0, s, req)).GetSignature()) {
		t.Error("a poll and a repetition have different signatures")
	}

	other := *w.brain
	other.Model = bytes.Repeat([]byte{1}, len(other.Model))
	expectUnknown("another model", alice(), w.sealBrain("other", &other, 4))
	expectUnknown("another account", abi.Address{0xb}, s)

	m.cfg.Cluster = gatedCluster{w, func() error { return api.Refuse(api.PermissionDenied, "", "") }}
	expectRefusal(s, api.PermissionDenied)
	m.cfg.Cluster = w

	m.runs.shrink()
	expectUnknown("an evicted run", alice(), s)
	w.expectLeft(m, s, alice(), 1)

	m.cfg.CheckReplay = func(api.Caller) error { return api.Refuse(api.NonceReused, "", "") }
	expectRefusal(s, api.NonceReused)
}

func TestRepetitionIgnoresItsVoucher(t *testing.T) {
	w := newBrainWorld(t)
	m := w.members[0]
	s := w.sealBrain("risk", w.brain, 4)
	w.listings["risk"] = Listing{Record: s.Text(), Brain: 1}
	w.sessions["a"] = voucher.Session{Client: alice(), Brain: 1, Module: s.ID()}
	w.beforeRun = func() error {
		if w.held.Load() != 1 {
			t.Error("the session of a waiting call is idle")
		}
		return nil
	}

	req := w.question()
	req.Call = callOf(m, s)
	req.Call.Session = []byte("a")
	req.Voucher = &cerberusv1.Voucher{Count: 1}
	must(m.Run(w.as(t.Context(), alice()), req))

	clear(w.sessions)
	restarted := w.kill(m)
	restarted.runner = m.runner
	_, err := restarted.Run(w.as(t.Context(), alice()), req)
	if err != nil || w.spent != order.Unit || len(w.restored) != 1 {
		t.Errorf("spent %d, restored %q, error %v", w.spent/order.Unit, w.restored, err)
	}
}
