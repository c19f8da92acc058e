package member

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func TestSharesAddUpInParallel(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 3)
	s := w.publish("watch", allow(7))
	var served atomic.Int32
	var calls sync.WaitGroup
	for _, m := range w.members {
		for range 12 {
			req := w.request(m, s, 1)
			calls.Go(func() {
				switch reason := w.send(m, w.caller(alice()), req); reason {
				case "":
					served.Add(1)
				case api.QuotaUsedUp:
				default:
					t.Errorf("a call ends with %q", reason)
				}
			})
		}
	}
	if calls.Wait(); served.Load() != 7 {
		t.Errorf("%d questions were answered under a quota of 7", served.Load())
	}
}

// TestCountDecides admits two calls for the last question, and one whose seal is then replaced.
func TestCountDecides(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]
	replace := func(*seal.Signed) { w.expectLeft(m, w.publish("watch", allow(0)), alice(), 0) }
	for _, c := range []struct {
		between func(*seal.Signed)
		want    api.Reason
	}{
		{func(s *seal.Signed) { w.ask(m, s, alice(), 1, "") }, api.QuotaUsedUp},
		{replace, api.SealReplaced},
	} {
		w.key = list.NewSecretKey()
		s := w.publish("watch", allow(1))
		a, err := m.admit(t.Context(),
			question{caller: w.caller(alice()), call: callOf(m, s), kind: seal.List, count: 1})
		if err != nil {
			t.Fatal(err)
		}
		c.between(s)
		if got := reasonOf(a.count(t.Context())); got != c.want {
			t.Errorf("the count ends with %q, want %q", got, c.want)
		}
		a.release()
	}
}

func TestCountsSurviveAKill(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s := w.members[0], w.publish("watch", allow(5))
	w.ask(m, s, alice(), 6, api.QuotaUsedUp)
	caller, req := w.caller(alice()), w.request(m, s, 3)
	w.expect(m, caller, req, "")
	m = w.kill(m)
	w.expect(m, caller, req, "")
	w.ask(m, s, alice(), 3, api.QuotaUsedUp)
	w.ask(m, s, alice(), 2, "")
	w.wait(39 * 24 * time.Hour)
	w.ask(w.kill(m), s, alice(), 1, api.QuotaUsedUp)
}

func TestNoAnswerWithoutAWrittenCount(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s := w.members[0], w.publish("watch", allow(5))
	w.ask(m, s, alice(), 1, "")
	path := m.store.db.Path()
	err := m.store.db.Close()
	if err == nil {
		m.store.db, err = bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true})
	}
	if err != nil {
		t.Fatal(err)
	}
	w.ask(m, s, alice(), 1, api.StorageFailed)
}

func TestCountsBelongToTheSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]
	w.ask(m, w.publish("watch", allow(2)), alice(), 2, "")
	w.ask(m, w.publish("watch", allow(2)), alice(), 1, api.QuotaUsedUp)
	w.ask(m, w.publish("other", allow(2)), alice(), 1, api.QuotaUsedUp)
	w.expectLeft(m, w.publish("watch", allow(1)), alice(), 0)
	w.expectLeft(m, w.publish("watch", allow(5)), alice(), 3)
	w.key = list.NewSecretKey()
	w.expectLeft(m, w.publish("watch", allow(5)), alice(), 5)
}

func TestSignaturesAreCountedApart(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	m := w.members[0]
	call := callOf(m, w.publish("risk", allow(2)))
	for i, c := range []struct {
		use      use
		question byte
		want     api.Reason
	}{
		{useSignature, 1, ""},
		{useAnswer, 2, ""},
		{useAnswer, 1, api.QuotaUsedUp}, // an answer does not repeat a signature
		{useSignature, 3, ""},
		{useSignature, 4, api.QuotaUsedUp},
	} {
		if got := w.use(m, call, c.use, abi.Digest{c.question}); got != c.want {
			t.Errorf("call %d ends with %q, want %q", i, got, c.want)
		}
	}

	want := Stats{Questions: 1, Signatures: 2, Refused: 2, Loaded: 1, Commits: 3}
	if stats := m.Stats(); stats != want {
		t.Errorf("the figures are %+v", stats)
	}
}

func TestStrangersShareThePool(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, quotas, banned := w.members[0], allow(2), abi.Address{0xb}
	w.ask(m, w.publish("watch", quotas), abi.Address{1}, 1, api.QuotaUsedUp)
	quotas.Anybody, quotas.Accounts[banned] = 3, 0
	s := w.publish("watch", quotas)
	w.ask(m, s, banned, 1, api.QuotaUsedUp)
	w.ask(m, s, w.author.Address(), 9, "")
	req := w.request(m, s, 2)
	w.expect(m, w.caller(abi.Address{1}), req, "")
	w.expect(m, w.caller(abi.Address{2}), req, api.QuotaUsedUp) // another caller repeats nothing
	w.ask(m, s, abi.Address{2}, 1, "")
	w.ask(m, s, abi.Address{3}, 1, api.QuotaUsedUp)
	w.expectLeft(m, s, alice(), 2)

	confirm := &cerberusv1.ConfirmSealRequest{Call: callOf(m, s)}
	if _, err := m.ConfirmSeal(w.as(t.Context(), alice()), confirm); reasonOf(err) !=
		api.PermissionDenied {
		t.Errorf("another account than the author reads the counts: %v", err)
	}
	resp, err := m.ConfirmSeal(w.as(t.Context(), w.author.Address()), confirm)
	counts := resp.GetCounts()
	if err != nil || !s.Confirmed(m.cfg.Key.Address(), resp.GetSignature()) || len(counts) != 2 ||
		counts[0].GetAccount() != nil || counts[0].GetQuestions() != 3 || counts[1].GetQuestions() != 9 {
		t.Errorf("the confirmation is %v, %v", resp, err)
	}
}

func TestReplaysSpendNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	m, s := w.members[0], w.publish("watch", allow(20))
	first, req := w.caller(alice()), w.request(m, s, 1)
	w.expect(m, first, req, "")
	w.expect(w.members[1], first, req, api.NotAMember)
	w.expectLeft(w.members[1], s, alice(), 10)

	w.wait(RepeatWindow - time.Second)
	retry := w.caller(alice())
	w.expect(m, retry, req, "")
	w.wait(4 * time.Minute)
	w.ask(m, s, alice(), 1, "")
	w.expect(m, retry, req, "") // a replay of the retry, whose signature is still valid
	w.expectLeft(m, s, alice(), 8)

	w.expect(m, w.caller(alice()), req, "")
	w.expectLeft(m, s, alice(), 7)
	w.wait(7 * time.Minute) // the record of the first count expires, but not that of the second
	for range RepeatsMax {
		w.expect(m, w.caller(alice()), req, "")
	}
	w.expect(m, w.caller(alice()), req, api.RepeatLimit)
	w.expectLeft(m, s, alice(), 7)
}

func TestInvalidElementsSpendNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s := w.members[0], w.publish("watch", allow(9))
	for _, tail := range [][]byte{make([]byte, list.ElementBytes), {1}} {
		req := w.request(m, s, 1)
		req.Elements = append(req.Elements, tail...)
		w.expect(m, w.caller(alice()), req, api.InvalidArgument)
	}
	w.expectLeft(m, s, alice(), 9)
}

func TestTablesAreBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, quotas := w.members[0], allow(99)
	m.store.rowsMax, m.store.callsMax, quotas.Anybody = 4, 4, 99
	s := w.publish("watch", quotas)
	for range 2 {
		for _, account := range []abi.Address{{1}, alice()} {
			w.ask(m, s, account, 1, "")
			w.ask(m, s, account, 1, "")
			w.ask(m, s, account, 1, api.Busy)
		}
		w.wait(callRetention + time.Second)
	}
	w.expectLeft(m, s, alice(), 95)
	for _, want := range []api.Reason{"", "", api.MemberFull} {
		w.key = list.NewSecretKey()
		w.ask(m, w.publish("watch", quotas), alice(), 1, want)
	}
}

func TestCallsArePaidFor(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s := w.members[0], w.publish("watch", allow(9))
	w.listings["watch"] = Listing{Record: s.Text(), Brain: 7, Price: 100}
	w.covered = 4 * order.Unit
	w.sessions = map[string]voucher.Session{
		"paid":    {Client: alice(), Brain: 7, Module: s.ID(), Price: 100},
		"free":    {Client: alice(), Brain: 7, Module: s.ID()},
		"stolen":  {Client: abi.Address{1}, Brain: 7, Module: s.ID(), Price: 100},
		"slot":    {Client: alice(), Brain: 8, Module: s.ID(), Price: 100},
		"subject": {Client: alice(), Brain: 7, Price: 100},
	}
	req := w.request(m, s, 3)
	for _, c := range []struct {
		token string
		want  api.Reason
	}{
		{"", api.UnknownSession},
		{"stolen", api.UnknownSession},
		{"slot", api.UnknownSession},
		{"subject", api.UnknownSession},
		{"free", "price_rose"},
		{"paid", ""},
		{"paid", ""}, // a repetition is not charged
	} {
		req.Call.Session = []byte(c.token)
		w.expect(m, w.caller(alice()), req, c.want)
	}
	req = w.request(m, s, 2)
	req.Call.Session = []byte("paid")
	for range 2 { // a call that could not be charged is not remembered as counted
		w.expect(m, w.caller(alice()), req, api.SessionSpent)
	}
	w.expectLeft(m, s, alice(), 6)
	req.Call.Session = []byte("free")
	if got := w.use(m, req.GetCall(), useSignature, abi.Digest{}); got != "" || w.spent != w.covered {
		t.Errorf("a signature ends with %q, and %d units are charged", got, w.spent/order.Unit)
	}
}
