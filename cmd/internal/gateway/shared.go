package gateway

import (
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/client"
)

// Prepare opens a Brain and calls [client.Session.Prepare] for [Gateway.AskShared]. Unless one of
// the two is called every minute, the preparation is lost. It is for servers: with the first Brain
// that any node may be asked about, it also calls [client.Client.KeepAvailable].
func (g *Gateway) Prepare(ctx context.Context, ref string) error {
	b, err := g.Open(ctx, ref)
	if err != nil {
		return err
	}
	if b.Sealed() || len(g.options.Open.Regions) == 0 { // A task can carry its inputs to any voter.
		g.startBackground()
	}

	q := g.queues.enter(b, g.options.Open.Garbled)
	defer g.queues.leave(q)
	return q.session.Prepare(ctx)
}

// AskShared asks about one or more valid rows, in the same blocks or tasks as those of concurrent
// calls, unless each call has its own keys or proofs. ref should name a module, since the rows were
// read for one.
//
// With an error, the result is nil or has [client.ErrNotAsked] for each row that it applies to.
func (g *Gateway) AskShared(
	ctx context.Context, ref string, rows []client.Row, caller Caller,
) (answers []client.RowAnswer, _ error) {
	err := g.withBrain(ctx, ref, "", func(b *client.Brain) (final bool, err error) {
		// The stream of a large call to a seal has a window of its own.
		adaptive := !b.Sealed() || len(rows) <= client.FailoverRowsMax
		answers, final, err = g.enqueue(ctx, b, &waiter{rows: rows, caller: caller, adaptive: adaptive})
		return final, err
	})
	return answers, err
}

// Shed returns the error with which [Gateway.AskShared] would at once refuse a number of rows, or
// else nil. A server can thus refuse a call without reading its rows, which for a linear model
// costs about as much as answering them.
func (g *Gateway) Shed(ref string, rows int, caller Caller) error {
	b := g.opened(ref)
	if b == nil || rows < 1 || rows > client.FailoverRowsMax {
		return nil
	}

	w := &waiter{rows: make([]client.Row, rows), caller: caller, adaptive: true}
	g.chooseBatching(b, w)
	return g.queues.shedUnread(b, w)
}

// chooseBatching sets the properties of the batches that a call can join.
func (g *Gateway) chooseBatching(b *client.Brain, w *waiter) {
	w.alone = g.Shareable() || b.OwnKeys()
	w.failover = g.FailsOver(b, len(w.rows))

	// A seal counts even a free row, and a proof that comes later is not waited for.
	isFree := !b.Sealed() && b.Price() == ""
	w.revocable = isFree && g.options.Open.Attest != client.AttestLater
	w.precise = isFree && !g.options.Together

	w.most = BatchRowsMax
	if w.failover {
		w.most = client.FailoverRowsMax
	}
}

// Shareable reports whether Brains are opened with [client.OpenOptions.Shareable]. The calls of
// [Gateway.AskShared] then share no task.
func (g *Gateway) Shareable() bool { return g.options.Open.Shareable }

// FailsOver reports whether a call of [Gateway.AskShared] with a number of rows has failover.
func (g *Gateway) FailsOver(b *client.Brain, rows int) bool {
	return g.options.Failover && b.Sealed() && rows <= client.FailoverRowsMax
}

// enqueue is one [attempt] of AskShared. Each call reserves the price that its rows would have
// alone, so a call beyond the budget fails at once, and not its batch.
func (g *Gateway) enqueue(
	ctx context.Context, b *client.Brain, w *waiter,
) (_ []client.RowAnswer, final bool, _ error) {
	rows := w.rows
	w.done = make(chan struct{})
	w.detach = func() (context.Context, context.CancelCauseFunc) {
		return context.WithCancelCause(context.WithoutCancel(ctx))
	}
	g.chooseBatching(b, w)

	tasks, err := b.StreamTasks(ctx, streamOf(len(rows) > 1, w))
	if err == nil && !b.Sealed() {
		w.most, err = b.StreamPlaces(ctx, streamOf(true, w), rows[0].Request)
	}
	if err == nil {
		w.paying, w.reservation, err = g.reserve(ctx, priced(b), tasks, nil)
	}
	if err != nil {
		return nil, false, err
	}
	q := g.queues.enter(b, g.options.Open.Garbled)
	defer g.queues.leave(q)
	if err := g.queues.await(ctx, q, w); err != nil {
		return nil, true, err
	}
	if b.Sealed() && b.Seal().Price != b.Price() { // Later calls must reserve the new price.
		g.drop(b)
	}
	asked := slices.ContainsFunc(w.answers, func(a client.RowAnswer) bool { return !notAsked(a) })
	return w.answers, w.signed || asked, w.err
}

// askQueued is the [attempt] for a Question that may share a block. A refusal of the row is part of
// the answer, so that it causes no further call.
func (g *Gateway) askQueued(
	ctx context.Context, b *client.Brain, request []byte, queued func(),
) (a client.RowAnswer, final bool, err error) {
	if _, err := b.PublicArguments(request); err != nil {
		return a, false, err
	}
	queued()
	answers, final, err := g.enqueue(ctx, b, &waiter{rows: []client.Row{{Request: request}}})
	if answers != nil {
		a = answers[0]
	}
	return a, final, err
}

func notAsked(a client.RowAnswer) bool { return errors.Is(a.Err, client.ErrNotAsked) }
