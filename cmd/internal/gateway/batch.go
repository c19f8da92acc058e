package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/admission"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// A batch is the stream for some calls. It is canceled when no call waits for it any more.
type batch struct {
	// tasks reports that the Brain is public.
	together, tasks bool
	// A batch of tasks is overdue from due on, unless that is zero.
	began, due time.Time
	// reservation absorbs those of all calls.
	reservation *reservation
	cancel      context.CancelCauseFunc
	// open has the calls that are not done, in order. Only the batch's goroutine uses it.
	open []*waiter

	// The mutex of the [queues] guards the rest. callers has the calls that wait for the batch.
	callers map[*waiter]bool
	// unanswered counts the rows of the open calls.
	unanswered int
	// ticket is its place in the window of gauge. It is overdue if a member has held the batch up.
	gauge  gauge
	ticket *admission.Ticket
}

// remove notes that a call no longer waits. It may be repeated.
func (b *batch) remove(w *waiter) {
	delete(b.callers, w)
	if len(b.callers) == 0 {
		b.cancel(nil)
	}
}

// start sends a new batch of a lane. s.mu must be held.
func (s *queues) start(q *queue, l *lane, b *batch) {
	ctx, cancel := b.open[0].detach()
	b.cancel = cancel
	q.users++

	rows := b.unanswered
	encoded := sync.OnceFunc(func() { go s.noteEncoding(l, rows, clock.System().Sub(b.began)) })

	// The sender of an event may hold a lock of the session, which dispatch consults.
	ctx = client.WithEvents(ctx, func(e client.Event) {
		switch {
		case e.Phase == phases.Overdue:
			go s.markOverdue(q, b)
		case e.Phase == phases.Encrypt && b.tasks && rows <= b.gauge.size:
			encoded()
		}
	})

	go func() {
		defer s.leave(q)
		defer cancel(nil)
		if !b.due.IsZero() {
			defer s.dispatchAt(q, b.due).Stop()
		}
		answered, err := s.send(ctx, q, b)

		s.mu.Lock()
		defer s.mu.Unlock()
		if err == nil && answered > 0 { // A withdrawn batch says nothing about the members.
			q.breaker = breaker{}
		}
		l.end(clock.System(), b, answered)
		s.finish(q, b, len(b.open))
		if b.tasks {
			s.dispatchAt(q, l.lingerUntil)
		}
	}()
}

// dispatchAt has the lanes of a queue advance at a time.
func (s *queues) dispatchAt(q *queue, at time.Time) *time.Timer {
	return time.AfterFunc(at.Sub(clock.System()), func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dispatch(q)
	})
}

// noteEncoding records the time that a task of a lane took to encode its rows.
func (s *queues) noteEncoding(l *lane, rows int, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.costs.encoded(rows, took)
}

// markOverdue lets other calls pass a batch.
func (s *queues) markOverdue(q *queue, b *batch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b.ticket.Overdue = true
	s.dispatch(q)
}

// finish lets the first n open calls of a batch return. s.mu must be held.
func (s *queues) finish(q *queue, b *batch, n int) {
	calls := b.open[:n]
	b.open = b.open[n:]
	for _, w := range calls {
		b.unanswered -= len(w.rows)
		b.remove(w)
	}

	s.dispatch(q)
	for _, w := range calls {
		close(w.done)
	}
}

// finishAnswered finishes the calls of a running batch whose rows have all been asked. The last
// call stays until the batch ends, so that the budget is then current.
func (s *queues) finishAnswered(q *queue, b *batch) {
	n := 0
	for n < len(b.open)-1 && !slices.ContainsFunc(b.open[n].answers, notAsked) {
		n++
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.finish(q, b, n)
}

// send asks about the rows of a batch, sets the outcomes of its calls, and returns the number of
// answered rows. The payments that bought no answer are divided among the rows without one.
func (s *queues) send(ctx context.Context, q *queue, sent *batch) (answered int, _ error) {
	calls := sent.open
	b := calls[0].paying
	r := sent.reservation
	var answers []client.RowAnswer
	for _, w := range calls {
		r.absorb(w.reservation)
		for range w.rows {
			answers = append(answers, client.RowAnswer{Err: client.ErrNotAsked})
		}
	}

	first := 0
	for _, w := range calls {
		w.answers = answers[first:][:len(w.rows)]
		first += len(w.rows)
	}

	rest := answers
	stream := streamOf(sent.together, calls...)
	stream.Session = q.session
	stream.Failover = calls[0].failover
	stream.Withdrawn = withdrawals(calls)
	stream.OnQuote = quoting(calls)
	stream.OnAnswers = func(next []client.RowAnswer) error {
		rest = rest[copy(rest, next):]
		if q.garbledRows > 0 {
			s.finishAnswered(q, sent)
		}
		return nil
	}

	err := b.AskStream(ctx, stream)
	if outage := context.Cause(ctx); errors.Is(err, context.Canceled) &&
		errors.Is(outage, client.ErrUnreachable) {
		err = outage
	}

	unasked := len(answers)
	var booked typed.Amount
	for _, a := range answers {
		settle(r, b, a.Result)
		if !notAsked(a) {
			price, _ := parsePrice(a.Cost.Price) // The client has checked the price.
			booked += price
			unasked--
			answered++
		}
	}

	paid, signed := r.release()
	for _, w := range sent.open {
		w.signed = signed
		for i, a := range w.answers {
			if !notAsked(a) {
				continue
			}

			w.err = cmp.Or(err, ErrStopped)
			lost := (paid - min(paid, booked)) / typed.Amount(unasked)
			booked += lost
			unasked--
			if lost > 0 {
				w.answers[i].Cost.Price = lost.String()
			}
		}
	}
	return answered, err
}

// withdrawals returns [client.Stream.Withdrawn] for the rows of some calls, or nil if all of them
// are wanted in any case.
func withdrawals(calls []*waiter) func(int) bool {
	if !slices.ContainsFunc(calls, func(w *waiter) bool { return w.caller.canWithdraw() }) {
		return nil
	}

	var callers []*Caller
	for _, w := range calls {
		for range w.rows {
			callers = append(callers, &w.caller)
		}
	}
	return func(index int) bool { return callers[index].hasWithdrawn() }
}

// quoting returns [client.Stream.OnQuote] for the rows of some calls, or nil if none needs it.
func quoting(calls []*waiter) func(int, *client.Quote) error {
	if !slices.ContainsFunc(calls, func(w *waiter) bool { return w.caller.OnQuote != nil }) {
		return nil
	}

	return func(index int, q *client.Quote) error {
		rest := calls
		for index >= len(rest[0].rows) {
			index -= len(rest[0].rows)
			rest = rest[1:]
		}

		if onQuote := rest[0].caller.OnQuote; onQuote != nil {
			return onQuote(index, q)
		}
		return nil
	}
}

// streamOf returns the rows of some calls as a stream without callbacks.
func streamOf(together bool, calls ...*waiter) client.Stream {
	table := new(client.Rows)
	for _, w := range calls {
		table.List = append(table.List, w.rows...)
	}
	return client.Stream{
		Rows: table.All(0), Count: len(table.List), Together: together, Precise: calls[0].precise,
	}
}
