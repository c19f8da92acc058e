package member

import (
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// TestBlocksAreRepeatedForDays also fills a quarter of the table, beyond which blocks get the short
// window.
func TestBlocksAreRepeatedForDays(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	store, record := w.members[0].store, w.publish("watch", allow(99))
	store.callsMax = 8
	isFresh := func(call byte) bool {
		c := charge{
			quota: quota{record: record, Allowance: seal.Allowance{Account: alice(), Share: 99}},
			count: 1, call: abi.Digest{call}, expiryMS: w.now().UnixMilli(), bulk: true,
		}
		return !must(store.count(c, w.now(), nil)).repeat
	}
	got := []bool{isFresh(1), isFresh(2), isFresh(3)}
	w.wait(BlockRepeatWindow - time.Second)
	got = append(got, isFresh(1), isFresh(2), isFresh(3))
	w.wait(2 * time.Second)
	if got = append(got, isFresh(1)); !slices.Equal(got,
		[]bool{true, true, true, false, false, true, true}) {
		t.Errorf("the calls were counted: %v", got)
	}
}

func TestRedemptionsOfOpenSessionsSurvive(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]
	w.sessions = map[string]voucher.Session{}
	for _, token := range []string{"c", "a", "b"} {
		if w.sessions[token] = (voucher.Session{}); token == "b" {
			delete(w.sessions, "c")
		}
		if err := m.store.db.Update(func(tx *bbolt.Tx) error {
			return m.store.saveRedemptions(tx, []sessionID{sessionOf([]byte(token))})
		}); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.kill(m).store.recovered; len(got) != 2 || string(got[0]) != "a 0" ||
		string(got[1]) != "b 0" {
		t.Errorf("recovered %q, want the sessions a and b", got)
	}
	m = w.kill(m)
	if m.Recover(t.Context()); !strings.Contains(w.log.String(), "seal reconcile") {
		t.Errorf("after the vouchers have expired, the log has %q", &w.log)
	}
	if err := m.Close(); err != nil || len(w.open(m.cfg).store.recovered) > 0 {
		t.Errorf("an orderly shutdown left redemptions; %v", err)
	}
}

// TestCallsOfEarlierReleases repeats a block that is recorded by the ID of its seal.
func TestCallsOfEarlierReleases(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s, account := w.members[0], w.publish("watch", allow(1)), alice()
	q := question{
		caller: w.caller(account), call: callOf(m, s), kind: seal.List, count: 1, bulk: true,
	}
	old, id := must(m.identify(t.Context(), q)), s.ID()
	old.charge.call = abi.LabelledDigest("cerberus member call v1", slices.Concat(id[:], s.Subject[:]),
		account[:], []byte{0}, q.digest[:])
	for range 2 {
		if err := old.count(t.Context()); err != nil {
			t.Fatal(err)
		}
		old = must(m.identify(t.Context(), q))
	}
}
