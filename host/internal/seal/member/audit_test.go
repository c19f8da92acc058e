package member

import (
	"testing"

	"github.com/cerberus-host/cerberus/host/api"
)

func TestAudit(t *testing.T) {
	w := newWorld(t, 1)
	m := w.members[0]
	expect := func(m *Member, want api.Reason) {
		t.Helper()
		m.audit(t.Context())
		var got string
		for _, r := range m.Refused() {
			got += r.GetReason()
		}
		if got != string(want) {
			t.Errorf("the audit finds %q, want %q", got, want)
		}
	}
	first := w.publish("watch", allow(1))
	expect(m, "")
	expect(m, "")
	if n := w.reads.Load(); n != 1 {
		t.Errorf("the envelope was read %d times", n)
	}

	cfg := m.cfg
	cfg.Dir = t.TempDir()
	expect(w.open(cfg), api.EnvelopeInvalid)
	cfg.Authors = nil
	expect(w.open(cfg), api.NotAMember)
	cfg.Key = newKey(t)
	expect(w.open(cfg), "")

	w.ask(m, w.publish("watch", allow(1)), alice(), 1, "")
	w.list(first) // as a restore does
	expect(m, api.SealReplaced)
	w.publish("watch", allow(1))
	expect(m, "")
}
