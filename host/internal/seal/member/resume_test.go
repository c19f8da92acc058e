package member

import (
	"slices"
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
	store.rowsMax = 8
	isFresh := func(call byte) (fresh bool) {
		c := charge{
			quota: quota{record: record, Allowance: seal.Allowance{Account: alice(), Share: 99}},
			count: 1, call: abi.Digest{call}, expiryMS: w.now().UnixMilli(), block: true,
		}
		if _, err := store.count(c, w.now(), func(*bbolt.Tx) error {
			fresh = true
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return fresh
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
			return saveRedemption(tx, w, []byte(token))
		}); err != nil {
			t.Fatal(err)
		}
	}
	if got := w.kill(m).store.recovered; len(got) != 2 || string(got[0]) != "a 0" ||
		string(got[1]) != "b 0" {
		t.Errorf("recovered %q, want the sessions a and b", got)
	}
}
