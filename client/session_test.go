package client_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/client"
)

// These tests of sessions are parts of TestStream.

func (r *streamRig) preparesAhead(t *testing.T) {
	u, y, h := r.sell(t, 1, "0.01", 1e6), new(tally), new(heard)
	u.RenewAllKeys(true)
	s := u.brain.NewSession()
	for _, rows := range []int{1, 64, 64, 1, 64, 64, 16, 2} {
		table := y.stream(t, y.rows+rows, blockX)
		table.Session = s
		err := s.Prepare(t.Context())
		if err := errors.Join(err, u.brain.AskStream(client.WithEvents(t.Context(), h.tell),
			table)); err != nil {
			t.Fatal(err)
		}
	}
	if h.has("make evaluation keys") || len(u.keySets) != 3 {
		t.Errorf("%d keys were used, want 3 that no stream had to generate", len(u.keySets))
	}
	_, other := r.reopen(t, u, u.store, u.terms.Name)
	table := new(tally).stream(t, 1, blockX)
	if table.Session = s; !errors.Is(other.AskStream(t.Context(), table), client.ErrUsage) {
		t.Error("another Brain has used the session")
	}
	u.checkKeySets(t, 2)
	s.Close(t.Context())
	u.checkKeySets(t, 0)
	r.checkBooks(t, u, y.cost, "2.76")
}

// Members that take vouchers without answering get only a few for a short stream.
func (r *streamRig) sessionRisksFewVouchers(t *testing.T) {
	u := r.sell(t, 1, "0.01", 99)
	s := u.brain.NewSession()
	defer s.Close(t.Context())
	if got := u.brain.UnansweredMax(client.Stream{Count: 16, Together: true, Session: s}); got != 48 {
		t.Errorf("for 16 rows, a member may keep the vouchers of %d, want 48", got)
	}
}
