package member

import (
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
)

// countNumbered counts a call, and reports whether it was a repetition.
func (w *world) countNumbered(m *Member, number uint64) bool {
	c := numberedCharge(number)
	c.expiryMS = w.now().UnixMilli()
	return must(m.store.count(c, w.now(), nil)).repeat
}

// putAsEarlierRelease records a call as releases up to 0.6 do.
func putAsEarlierRelease(m *Member, call abi.Digest, counted time.Time) {
	ms := binary.BigEndian.AppendUint64(nil, uint64(counted.UnixMilli()))
	row := append(append(append([]byte{}, ms...), ms...), 0)

	must(0, m.store.db.Update(func(tx *bbolt.Tx) error {
		return errors.Join(put(tx.Bucket([]byte("calls")), call[:], row),
			tx.Bucket([]byte("ages")).Put(append(ms, call[:]...), nil))
	}))
}

func TestCallsOfEarlierReleasesAreMigrated(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]

	// The first call precedes a rollback, and the second was counted twice.
	w.countNumbered(m, 1)
	putAsEarlierRelease(m, numberedCharge(2).call, w.now().Add(-15*time.Minute))
	putAsEarlierRelease(m, numberedCharge(2).call, w.now())
	putAsEarlierRelease(m, numberedCharge(3).call, w.now().Add(-15*time.Minute))

	m = w.kill(w.kill(m))
	for number, want := range []bool{false, true, true, false} {
		if got := w.countNumbered(m, uint64(number)); got != want {
			t.Errorf("call %d is a repetition: %v, want %v", number, got, want)
		}
	}

	must(0, m.store.db.View(func(tx *bbolt.Tx) error {
		for _, name := range []string{"calls", "ages"} {
			if b := tx.Bucket([]byte(name)); b == nil || b.Stats().KeyN > 0 || b.Sequence() > 0 {
				t.Errorf("the bucket %s is missing or not empty", name)
			}
		}
		return nil
	}))
}

func TestIndexFollowsTheFile(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]

	w.countNumbered(m, 1)
	w.countNumbered(m, 2)
	w.wait(RepeatWindow + 5*time.Minute)
	w.countNumbered(m, 1)

	// Both first rows expire, but the first call keeps its second row.
	w.wait(6 * time.Minute)
	w.countNumbered(m, 3)
	for _, m := range []*Member{m, w.kill(m)} {
		if size := len(m.store.recent.times); size != 2 || !w.countNumbered(m, 1) {
			t.Errorf("the index has %d calls, want the first and the third", size)
		}
	}
}
