package client_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/api"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// These tests of sessions are parts of TestStream and TestStreamFaults.

func (r *streamRig) preparesAhead(t *testing.T) {
	u, y, h := r.sell(t, 1, "0.01", 1e6), new(tally), new(heard)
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

// A session remembers that blocks fail, and that a member does.
func (r *streamRig) sessionAvoidsFailures(t *testing.T) {
	for _, members := range []int{1, 3} {
		u, y := r.sell(t, members, "0.01", 999), new(tally)
		s := u.brain.NewSession()
		var failures atomic.Int32
		var first []byte
		u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
			if first == nil {
				first = req.GetCall().GetMember()
			}
			if req.GetRows() == 0 || !bytes.Equal(first, req.GetCall().GetMember()) {
				return send()
			}
			failures.Add(1)
			return refuseAll(api.SealedBrainFailed)(httptest.NewRequestWithContext(t.Context(),
				http.MethodPost, runProcedure, nil))
		}
		for range 2 {
			table := y.stream(t, y.rows+16, blockX)
			table.Session = s
			if err := u.brain.AskStream(t.Context(), table); err != nil || failures.Load() != 1 {
				t.Fatalf("%d members: %d blocks have failed; %v", members, failures.Load(), err)
			}
		}
		s.Close(t.Context())
		r.checkBooks(t, u, y.cost, "0.32")
	}
}
