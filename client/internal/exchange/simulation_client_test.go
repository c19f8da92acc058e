package exchange_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
)

// finish runs the table until it is complete, as a user would who starts it again after each error.
// It checks the books, unless a member's lie or the lack of a journal ends the table early.
func (w *world) finish() {
	for {
		err := w.runProcess()
		switch {
		case w.delivered == w.rows:
			w.checkWarnings()
			w.checkCost()
			return
		case errors.Is(err, base.ErrVerification) && w.liar != nil, w.session:
			return
		case w.processes > 12:
			w.errorf("the table does not end: %v", err)
			return
		}

		// Meanwhile, absent members return, and the author sells more.
		w.trace = append(w.trace, "the table is started again")
		<-time.After(max(w.pause, 2*time.Minute))
		w.pause = 0
		for _, m := range w.nodes {
			m.left[members.Answer] = w.quota
		}
	}
}

// runProcess continues the table in a new process. Like the pipeline of package client, it plans a
// window of jobs before the first has ended. It then runs them in reverse, so that the journal has
// answered blocks behind unanswered ones.
func (w *world) runProcess() error {
	ctx, cancel := context.WithCancel(w.t.Context())
	defer cancel()
	w.kill = cancel
	w.dead = false
	w.processes++

	cfg := w.config()
	defer cfg.Journal.Close()
	s := exchange.NewStream(cfg)
	defer s.Close()

	var rows []exchange.Row
	for i := w.delivered; i < w.rows; i++ {
		if !w.invalid[i] {
			rows = append(rows, exchange.Row{Index: i, Request: w.value(i)})
		}
	}

	for len(rows) > 0 {
		jobs, err := planWindow(ctx, s, rows)
		if err != nil {
			return err
		}

		answers, errs := make([][]*exchange.Answer, len(jobs)), make([]error, len(jobs))
		for i, job := range slices.Backward(jobs) {
			answers[i], errs[i] = job.Run(ctx)
		}

		for i := range jobs {
			for _, answer := range answers[i] {
				if rows, err = w.open(ctx, cfg.Journal, answer, rows); err != nil {
					return err
				}
			}
			if errs[i] != nil {
				return errs[i]
			}
		}
	}
	return w.deliver(ctx, cfg.Journal, w.rows, nil)
}

func (w *world) value(row int) byte { return byte(row) + w.shift }

func planWindow(
	ctx context.Context, s *exchange.Stream, rows []exchange.Row,
) (jobs []*exchange.Job, _ error) {
	for len(rows) > 0 && len(jobs) < s.Window() {
		job, err := s.Plan(ctx, rows[:min(len(rows), s.Lookahead())], len(jobs) > 0)
		if errors.Is(err, exchange.ErrBusy) {
			break
		}
		if err != nil {
			return nil, err
		}

		jobs = append(jobs, job)
		rows = rows[job.Len():]
	}
	return jobs, nil
}

// open checks and delivers the answer to the first of some rows, and returns the others.
func (w *world) open(
	ctx context.Context, log *journal.Journal, answer *exchange.Answer, rows []exchange.Row,
) ([]exchange.Row, error) {
	outcome, err := answer.Open(ctx)
	if err != nil {
		return nil, err
	}

	n := len(outcome.Replies)
	for i, row := range rows[:n] {
		if got, want := outcome.Replies[i], score(w.value(row.Index)); got != want {
			w.errorf("row %d has the score %v, want %v", row.Index, got, want)
		}
	}
	return rows[n:], w.deliver(ctx, log, rows[n-1].Index+1, outcome.Costs)
}

// deliver writes the rows before end to the user's output, with their costs.
func (w *world) deliver(
	ctx context.Context, log *journal.Journal, end int, costs []members.Cost,
) error {
	for i := w.delivered; i < end; i++ {
		lost, amount := log.Skipped(ctx, i)
		costs = append(costs, members.Cost{Amount: amount, Lost: lost})
	}

	err := w.do(stepDeliver, nil, end, func() error {
		w.delivered = end
		for _, c := range costs {
			w.reported.Amount += c.Amount
			w.reported.Lost += c.Lost
		}
		return nil
	})
	if err == nil {
		log.Forget(end)
	}
	return err
}

// config returns the configuration of a new process.
func (w *world) config() exchange.Config {
	const timeout = 3 * time.Second
	env := &base.Env{
		Identity: keyOf(buyer), Store: disk{&w.store, w}, Rand: seeded("process", w.processes),
		Now: time.Now, OnEvent: w.noteEvent,
	}
	w.link = &retry.Link{Env: env, Timeout: timeout, Probe: func(context.Context) error { return nil }}
	w.link.MarkOnline()
	_ = w.readTerms()

	cfg := exchange.Config{
		Config: members.Config{
			Env: env, Link: w.link, Policy: retry.Patient(timeout), Dial: w.dial, Seal: w,
			Wallet: &voucher.Wallet{Env: env, Limits: voucher.Limits{MaxPrice: "1"}},
		},
		Name: "risk", Price: w.terms.Price, OneNode: w.oneNode, Rows: w.rows - w.delivered,
		Together:   true,
		Renew:      func(ctx context.Context, _ bool) { w.Refresh(ctx) },
		CheckAlone: w.checkAlone, Signers: w.requiredSigners(),
	}
	for _, p := range w.protocols {
		cfg.Protocols = append(cfg.Protocols, w.watch(p))
	}
	if w.controls {
		cfg.Controls = exchange.NewControls(100, w.protocols[0].Limits().MaxRows, cfg.Rows)
	}

	if w.session {
		cfg.Session = exchange.NewSession(time.Now)
		cfg.Session.MarkPrepared()
		return cfg
	}

	var err error
	cfg.Journal, err = journal.Open(env, cmp.Or(w.job, "table"), w.journalDir, w.delivered)
	if err != nil {
		w.t.Fatal(err)
	}
	return cfg
}

func (w *world) Terms() members.Terms { return w.terms }

func (w *world) Refresh(context.Context) { _ = w.do(stepSeal, nil, "", w.readTerms) }

func (w *world) readTerms() error {
	w.terms = members.Terms{Record: w.record, Brain: 1, Price: w.price.String()}
	return nil
}

func (w *world) dial(ctx context.Context, address abi.Address) (*transport.MemberConn, error) {
	m := w.nodes[slices.IndexFunc(w.nodes, func(m *member) bool { return m.address == address })]
	if err := m.idempotent(ctx, stepDial, "", func() error { return nil }); err != nil {
		return nil, transport.MemberError("connect", err)
	}
	return &transport.MemberConn{Calls: m, Vouchers: m}, nil
}

// disk is the buyer's store.
type disk struct {
	*base.MemStore

	world *world
}

func (d disk) Write(name string, data []byte) error {
	return d.world.do(stepWrite, nil, name, func() error { return d.MemStore.Write(name, data) })
}

func (d disk) Remove(name string) error {
	if d.world.dead {
		return context.Canceled
	}
	return d.MemStore.Remove(name)
}
