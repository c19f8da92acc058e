package exchange_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
)

const memoryBytes = 128 << 20

// largeAnswers returns a protocol of which memoryBytes hold some rows, in two copies each.
func largeAnswers(rows int64) plaintext {
	p := salted
	p.limits.RowAnswerBytes = memoryBytes / 2 / rows
	return p
}

// runLimited runs a service whose memory holds the answers to some rows.
func runLimited(t *testing.T, rows int64, use func(*service)) *service {
	t.Helper()
	sc := scenario{members: 3, protocols: []exchange.Protocol{largeAnswers(rows)}}
	return runService(t, sc, noFaults, func(s *service) {
		s.cfg.AnswerMemory = exchange.NewAnswerMemory(memoryBytes)
		use(s)
	})
}

func TestStalledMembersFillNoMemory(t *testing.T) {
	const room, calls = 4, 30
	s := runLimited(t, room, func(s *service) {
		for _, m := range s.live {
			m.delay = 500 * time.Millisecond
		}

		most := 0
		for i := range 100 {
			s.after(time.Duration(i)*77*time.Millisecond, func() {
				most = max(most, len(s.blocks)-s.answered)
			})
		}
		s.mustLoad(calls, time.Millisecond)

		s.change(func() {
			if most != room {
				s.errorf("%d unopened answers were paid for at once, want %d", most, room)
			}
		})
	})

	// The last calls have waited longer than a member may be slow.
	if s.answered != calls || s.lost > 0 || s.overdue > 0 {
		s.errorf("%d answers, %d losses and %d overdue calls", s.answered, s.lost, s.overdue)
	}
}

func TestFailoverWithFullMemory(t *testing.T) {
	s := runLimited(t, 1, func(s *service) {
		s.after(runTime/2, func() { s.answering().thawAt = time.Now().Add(time.Hour) })
		s.mustLoad(10, time.Millisecond)
	})

	if s.lost != 1 || s.longest > time.Minute {
		s.errorf("%d rows were lost, and a call took %v", s.lost, s.longest)
	}
}

func TestMemoryDelaysNoCallThatFits(t *testing.T) {
	load := func(s *service) { s.mustLoad(20, time.Millisecond) }
	limited := runLimited(t, 20, load)
	unlimited := runService(t, scenario{members: 3}, noFaults, load)

	if limited.longest != unlimited.longest {
		t.Errorf("a call took %v instead of %v", limited.longest, unlimited.longest)
	}
}

// withLimitedStream calls use with the stream of a table. All of its memory must be free in the
// end.
func withLimitedStream(
	t *testing.T, p exchange.Protocol, faults schedule, use func(*world, *exchange.Stream),
) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, scenario{rows: 3, members: 2, protocols: []exchange.Protocol{p}}, faults)
		cfg := w.config()
		cfg.AnswerMemory = exchange.NewAnswerMemory(memoryBytes)
		s := exchange.NewStream(cfg)
		defer s.Close()

		use(w, s)
		if !cfg.AnswerMemory.IsFree() {
			w.errorf("memory is still reserved")
		}
	})
}

// runJob runs the job for a world's three rows. A deadlock ends it with an error.
func runJob(w *world, s *exchange.Stream) ([]*exchange.Answer, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Hour)
	defer cancel()
	w.kill = cancel

	var rows []exchange.Row
	for i := range w.rows {
		rows = append(rows, exchange.Row{Index: i, Request: w.value(i)})
	}
	job, err := s.Plan(ctx, rows, false)
	if err != nil {
		return nil, err
	}
	return job.Run(ctx)
}

// splitJob leaves each member a quota for two of three rows, after their job was planned.
func splitJob() schedule {
	split := &fault{before: func(w *world, _ *member) error {
		for _, m := range w.nodes {
			m.left[members.Answer] = min(m.left[members.Answer], 2)
		}
		return nil
	}}
	return func(_ int, s step) *fault {
		if s == stepUpload {
			return split
		}
		return nil
	}
}

func TestJobDoesNotWaitForItsOwnMemory(t *testing.T) {
	withLimitedStream(t, largeAnswers(1), splitJob(), func(w *world, s *exchange.Stream) {
		answers, err := runJob(w, s)
		if err != nil || len(answers) != 2 {
			w.t.Fatalf("%d answers: %v", len(answers), err)
		}

		for _, answer := range answers {
			outcome, err := answer.Open(w.t.Context())
			if err != nil || outcome.Replies[0] != score(w.value(answer.Rows()[0].Index)) {
				w.errorf("got %+v, %v", outcome, err)
			}
		}
	})
}

// unopenable is a protocol whose answers cannot be opened.
type unopenable struct{ plaintext }

type unopenableQuery struct{ exchange.Query }

func (p unopenable) Prepare(ctx context.Context, b *exchange.Block) (exchange.Query, error) {
	q, err := p.plaintext.Prepare(ctx, b)
	return unopenableQuery{q}, err
}

func (unopenableQuery) Open(context.Context, exchange.SignedAnswer) ([]any, error) {
	return nil, errDiskFull
}

func TestFailedAnswerFreesTheLaterOnes(t *testing.T) {
	withLimitedStream(t, unopenable{largeAnswers(8)}, splitJob(), func(w *world, s *exchange.Stream) {
		answers, err := runJob(w, s)
		if err != nil || len(answers) != 2 {
			w.t.Fatalf("%d answers: %v", len(answers), err)
		}
		if _, err := answers[0].Open(w.t.Context()); !errors.Is(err, errDiskFull) {
			w.errorf("got %v", err)
		}
	})
}

func TestNoFaultLeaksMemory(t *testing.T) {
	for _, f := range faults {
		if !f.appliesTo(stepRun) {
			continue
		}

		withLimitedStream(t, largeAnswers(1), onRuns(f), func(w *world, s *exchange.Stream) {
			answers, err := runJob(w, s)
			if errors.Is(err, context.DeadlineExceeded) {
				w.errorf("the job has waited in vain")
			}
			for _, answer := range answers {
				_, _ = answer.Open(w.t.Context())
			}
		})
	}
}
