package exchange_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
)

// runOnce runs one process of a scenario.
func runOnce(t *testing.T, s scenario, faults schedule) (w *world, err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w = newWorld(t, s, faults)
		err = w.runProcess()
	})
	return w, err
}

// always returns a schedule with a fault at every step of a kind.
func always(kind step, f *fault) schedule {
	return func(_ int, s step) *fault {
		if s == kind {
			return f
		}
		return nil
	}
}

func TestPlanner(t *testing.T) {
	all := []exchange.Protocol{single, block, bulk}
	dear := block
	dear.cost = 3.5
	resumeOnly := bulk
	resumeOnly.limits.ResumeOnly = true
	fails := faultNamed("fails uncounted")

	for _, tt := range []struct {
		name  string
		table scenario
		fault *fault
		want  string
	}{
		{"one row", scenario{rows: 1, protocols: all}, nil, "single1"},
		{"no small remainder", scenario{rows: 5, protocols: all}, nil, "block3+block2"},
		{"bulk first", scenario{rows: 9, protocols: all}, nil, "bulk7+block2"},
		{"padded fallback", scenario{rows: 1, protocols: all[1:]}, nil, "block2"},
		{"little credit", scenario{rows: 6, protocols: all, credit: 3}, nil, "block3+block3"},
		{"by cost", scenario{rows: 6, protocols: []exchange.Protocol{single, dear}}, nil, "block4+single1+single1"},
		{"resume only", scenario{rows: 8, protocols: []exchange.Protocol{block, resumeOnly}}, nil, "block4+block4"},
		{"bulk fails", scenario{rows: 8, protocols: all}, fails, "block4+block4"},
		{"session splits", scenario{rows: 2, protocols: all, session: true}, fails, "single1+single1"},
	} {
		tt.table.members = 1
		w, err := runOnce(t, tt.table, onRuns(tt.fault))
		if got := strings.Join(w.blocks, "+"); err != nil || got != tt.want {
			t.Errorf("%s: got %q, %v; want %q", tt.name, got, err, tt.want)
		}
	}
}

func TestQuotaEndsAtOneRow(t *testing.T) {
	s := scenario{rows: 60, members: 3, quota: 13, protocols: []exchange.Protocol{single, block}}
	w, err := runOnce(t, s, noFaults)
	if w.delivered != 39 || w.reported.Amount != w.charged || !base.RefusedFor(err, base.QuotaUsedUp) {
		t.Errorf("%d rows cost %s of %s; %v", w.delivered, w.reported.Amount, w.charged, err)
	}
}

// signedRows returns the rows of all vouchers that a member could redeem.
func (m *member) signedRows() (rows uint64) {
	for _, count := range m.vouchers {
		rows += count
	}
	return rows
}

// A member that takes vouchers without answering gets only a few for a short stream.
func TestSessionRisksFewVouchers(t *testing.T) {
	s := scenario{rows: 16, members: 1, protocols: []exchange.Protocol{rigid}, session: true}
	w, err := runOnce(t, s, always(stepRun, faultNamed("no connection")))

	// The stream ends with the first voucher beyond 48 rows.
	if got := w.nodes[0].signedRows(); got != 48+16 || !errors.Is(err, base.ErrNotAsked) {
		t.Errorf("for 16 rows, the member has vouchers for %d; %v", got, err)
	}
}

func TestWaitingSignsOneVoucher(t *testing.T) {
	for _, name := range []string{"no credit", "lost request"} {
		w, err := runOnce(t, scenarios["lone"], always(stepPay, faultNamed(name)))
		if got := w.nodes[0].signedRows(); got != 4 || err == nil {
			t.Errorf("%s: the member has vouchers for %d rows, want 4; %v", name, got, err)
		}
	}
}

// A member that stalls in any way gets no second voucher, and cannot hold the client for ever.
func TestRetriesEnd(t *testing.T) {
	slowPoll := &fault{name: "slow poll", after: func(*world, *member) error {
		<-time.After(20 * time.Second)
		return errPending
	}}

	for _, f := range []*fault{
		slowPoll, faultNamed("busy"), faultNamed("keys revoked"), faultNamed("holders away"),
		faultNamed("lost response"), faultNamed("proxy timeout"),
	} {
		w, err := runOnce(t, scenarios["lone"], always(stepRun, f))
		if got := w.nodes[0].signedRows(); got != 4 || !errors.Is(err, base.ErrNotAsked) {
			t.Errorf("%s: the member has vouchers for %d rows, want 4; %v", f.name, got, err)
		}
		if f.name == "proxy timeout" && !strings.Contains(fmt.Sprint(err), "proxy_read_timeout") {
			t.Errorf("%q names no fix", err)
		}
	}
}

func TestAbsentMemberIsGivenUp(t *testing.T) {
	w, err := runOnce(t, scenarios["table"], onRuns(faultNamed("long absence")))
	if err != nil || w.reported.Lost != 4 || w.reported.Amount != w.charged {
		t.Errorf("the rows cost %+v, and %s were charged; %v", w.reported, w.charged, err)
	}
}

func TestLossSurvivesAnEdit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, scenarios["lone"], nil)
		w.schedule = func(_ int, s step) *fault {
			switch {
			case w.processes == 1 && s == stepRun:
				return faultNamed("crash for a week")
			case w.processes == 2 && s == stepWrite:
				return faultNamed("crash and edit")
			}
			return nil
		}

		w.finish()
		if w.reported.Lost != 4 {
			t.Errorf("%d rows are reported as lost, want 4", w.reported.Lost)
		}
	})
}

// A member whose answer has failed its controls gets no other block, whether it then repeats that
// answer, corrects it, or has forgotten the call.
func TestRejectedBlockStaysRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := scenario{rows: 8, members: 1, protocols: []exchange.Protocol{rigid}, controls: true}
		w := newWorld(t, s, noFaults)
		m := w.nodes[0]

		for i, change := range []func(){
			func() { m.lie = wrongAnswer },
			func() {},
			func() { m.lie = 0 },
			func() { clear(m.counted) },
		} {
			change()
			if err := w.runProcess(); !errors.Is(err, base.ErrVerification) || len(w.blocks) != 1 {
				t.Errorf("run %d has paid for %q; %v", i+1, w.blocks, err)
			}
		}
	})
}

// A download begins again at most four times, since each uses a free repetition.
func TestChangingAnswerIsGivenUp(t *testing.T) {
	s := scenario{rows: 3, members: 1, protocols: []exchange.Protocol{salted}}
	w, err := runOnce(t, s, always(stepRun, faultNamed("answer evicted")))

	beginnings := strings.Count(strings.Join(w.trace, ""), "part=0")
	if beginnings != 1+4 || !errors.Is(err, base.ErrNotAsked) {
		t.Errorf("the download began %d times; %v", beginnings, err)
	}
}

// The journal has the digest of an answer that the member has since computed under a new nonce.
func TestResumesWithAnotherNonce(t *testing.T) {
	faults := onRuns(nil, nil, faultNamed("crash before"), faultNamed("answer evicted"))
	if w := simulate(t, scenarios["salted"], faults); w.processes != 2 || w.repaid > 0 {
		t.Errorf("%d runs have paid again for %d rows", w.processes, w.repaid)
	}
}

func TestQueueTimeoutRestarts(t *testing.T) {
	lateReset := &fault{name: "late reset", after: func(*world, *member) error {
		<-time.After(time.Minute)
		return errReset
	}}

	busy := faultNamed("busy")
	w, err := runOnce(t, scenarios["table"], onRuns(busy, lateReset, busy))
	if err != nil || w.repaid > 0 {
		t.Errorf("%d rows were paid for again; %v", w.repaid, err)
	}
}

// A member must have received one large upload before it is asked about room for the next.
func TestLargeUploadsTakeTurns(t *testing.T) {
	for upload, waits := range map[int64]bool{1 << 30: false, 5 << 30: true} {
		synctest.Test(t, func(t *testing.T) {
			large := bulk
			large.limits.UploadBytes = upload
			w := newWorld(t, scenario{rows: 8, members: 1, protocols: []exchange.Protocol{block, large}},
				noFaults)

			cfg := w.config()
			defer cfg.Journal.Close()
			s := exchange.NewStream(cfg)
			defer s.Close()

			rows := make([]exchange.Row, w.rows)
			for i := range rows {
				rows[i] = exchange.Row{Index: i, Request: w.value(i)}
			}
			job, err := s.Plan(t.Context(), rows, false)
			if err != nil {
				t.Fatal(err)
			}

			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			s.AwaitUpload(ctx)
			if waited := ctx.Err() != nil; waited != waits {
				t.Errorf("%d bytes: waited is %t", upload, waited)
			}

			if _, err := job.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.AwaitUpload(t.Context()) // The bubble fails if this blocks.
		})
	}
}
