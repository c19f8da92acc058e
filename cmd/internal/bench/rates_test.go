package bench

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// TestWeigh: the node's processor time is what its metrics grew by, and only answers with a proof
// that the client verified are counted.
func TestWeigh(t *testing.T) {
	const phase = `cerberus_task_phase_seconds_sum{phase="execute"}`
	seconds := 1.5
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, "# HELP\n%s %g\n%s %g\n", workMetric, seconds, phase, seconds/2)
	}))
	defer node.Close()
	ask := func(state string) func() (tally, error) {
		return func() (c tally, err error) {
			seconds += 2
			c.count(client.Attestation{State: state}, 16)
			return c, nil
		}
	}
	c, err := weigh(t.Context(), node.URL, ask(client.AttestationVerified))
	if err != nil || c.answers != 16 || c.node != 2*time.Second || c.phases["execute"] != time.Second {
		t.Errorf("%+v, %v", c, err)
	}
	for _, state := range []string{
		client.AttestationNone, client.AttestationUnverified, client.AttestationRerun,
	} {
		if c, err := weigh(t.Context(), node.URL, ask(state)); !errors.Is(err, errNoProof) {
			t.Errorf("%s counts: %+v, %v", state, c, err)
		}
	}
}

// TestRateRows: a row has the ratio to the release, or says why there is none.
func TestRateRows(t *testing.T) {
	f := benchfile.New("questions", time.Unix(0, 0))
	a := &asker{bench: new(bench), file: f, missing: "no such program"}
	c := tally{answers: 128, node: 4 * time.Second, client: 4 * time.Second}
	a.addRate(way{label: "medical", together: 128}, []tally{c})
	old := tally{answers: 4, node: 40 * time.Second, client: 10 * time.Second}
	a.addRate(way{label: "medical", clients: 2}, []tally{c, old})
	alone, beside, shared := f.Rows[0], f.Rows[2], f.Rows[3]
	if alone.Value != 32 || alone.Ratio != 0 || alone.Reference != "no such program" {
		t.Errorf("%+v", alone)
	}
	if beside.Value != 32 || beside.Ratio != 320 || beside.Answers != 128 || beside.NodeWork != 4 {
		t.Errorf("%+v", beside)
	}
	if shared.Value != 16 || shared.Ratio != 200 {
		t.Errorf("%+v", shared)
	}
}
