package replica_test

import (
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/replica"
)

// audited runs a test in which only the first node audits, and the second holds its blob.
func audited(t *testing.T, test func(t *testing.T, w *world, data []byte)) {
	t.Helper()
	inWorld(t, 2, []string{"", "", ""}, func(t *testing.T, w *world) {
		for i, m := range w.nodes {
			m.config = func(c *replica.Config) {
				c.ScrubBytesPerSecond, c.AuditInterval = -1, -time.Duration(i)
			}
		}
		w.run()
		w.nodes[2].set(gone)
		data := content(1, 40_000)
		if _, err := w.nodes[0].publish(data); err != nil {
			t.Fatal(err)
		}
		w.nodes[2].set(none)
		pass(time.Minute)
		test(t, w, data)
	})
}

func failedAudits(w *world) int64 {
	return w.nodes[0].store.Stats().FailedAudits[w.nodes[1].address()]
}

func TestAuditReplacesACopy(t *testing.T) {
	for name, spoil := range map[string]func(m *member, file string) error{
		"dropped": func(m *member, file string) error { return m.disk.Remove(file) },
		"changed": func(m *member, file string) error { return m.disk.Damage(file, 20_000) },
	} {
		audited(t, func(t *testing.T, w *world, data []byte) {
			if err := spoil(w.nodes[1], path(abi.SumDigest(data))); err != nil {
				t.Fatal(err)
			}
			pass(time.Hour)
			if failedAudits(w) != 1 || !w.nodes[1].has(data) {
				t.Errorf("a %s copy failed %d audits, or was not replaced", name, failedAudits(w))
			}
		})
	}
}

// Neither honest holder may give up its copy as a surplus one.
func TestAuditOfALiar(t *testing.T) {
	audited(t, func(t *testing.T, w *world, data []byte) {
		w.nodes[1].set(lying)
		w.nodes[1].halt()
		pass(10 * time.Minute)
		changes := w.called("Hold")
		pass(time.Hour)
		holders := w.holders(abi.SumDigest(data))
		if failedAudits(w) == 0 || w.called("Hold") != changes ||
			!slices.Contains(holders, w.nodes[0].address()) ||
			!slices.Contains(holders, w.nodes[2].address()) {
			t.Errorf("after %d failed audits the holders are %v", failedAudits(w), holders)
		}
	})
}

func TestAuditAccusesNoHonestHolder(t *testing.T) {
	audited(t, func(t *testing.T, w *world, data []byte) {
		for _, f := range []fault{silent, gone, none} { // before the cluster has noticed
			w.mu.Lock()
			w.nodes[1].fault = f
			w.mu.Unlock()
			pass(5 * time.Minute)
		}
		if err := w.nodes[0].disk.Damage(path(abi.SumDigest(data)), 20_000); err != nil {
			t.Fatal(err)
		}
		reads := w.called("ReadBlob")
		pass(time.Hour)
		reads = w.called("ReadBlob") - reads
		if failedAudits(w) != 0 || !w.nodes[0].has(data) || reads < 100 || reads > 360 {
			t.Errorf("%d of %d audits failed, or the auditor's copy is wrong", failedAudits(w), reads)
		}
	})
}
