package gateway

import (
	"math"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// This file finds out by when a call must start and end. Most callers state neither.

const (
	// DefaultWait takes the place of [Caller.QueueTimeout] for a public Brain. It is raised to the
	// time of defaultWaitBatches recent batches, so that a slow Brain has a queue too.
	DefaultWait        = 30 * time.Second
	defaultWaitBatches = 3

	// Hangups are forgotten after hangupsLifetime, or after hangupsFactor times the callers' patience
	// if that is longer. Only a longer queue can show that callers have become more patient.
	hangupsLifetime, hangupsFactor = time.Minute, 20
)

// A limit is a time, with the error of a call that would exceed it. The zero value is no limit.
type limit struct {
	at  time.Time
	err error
}

func (l limit) left(now time.Time) time.Duration {
	if l.err == nil {
		return math.MaxInt64
	}
	return l.at.Sub(now)
}

// startLimit returns the time by which a call must start.
func (l *lane) startLimit(c capacity, w *waiter) limit {
	switch {
	case w.caller.QueueTimeout > 0:
		return limit{w.arrived.Add(w.caller.QueueTimeout), ErrQueueTimeout}
	case c.tasks && w.caller.Gone != nil && len(w.rows) <= client.FailoverRowsMax:
		wait := max(DefaultWait, defaultWaitBatches*l.blocks.Slowest(taskUnits))
		return limit{w.arrived.Add(wait), ErrOverloaded}
	default:
		return limit{}
	}
}

// endLimit returns the time after which the answers to a call are worthless.
func (l *lane) endLimit(now time.Time, w *waiter) limit {
	if w.caller.hasDeadline() {
		return limit{w.caller.Deadline, ErrDeadline}
	}

	// The patience of other callers is a guess, for which an idle lane refuses nothing.
	patience := l.hangups.patience(now)
	isIdle := len(l.running) == 0 && w.arrived.Equal(now)
	if patience == 0 || isIdle || !w.mayHangUp() {
		return limit{}
	}
	return limit{w.arrived.Add(patience), ErrOverloaded}
}

// mayHangUp reports whether a call in the window can lose its worth at an unknown time.
func (w *waiter) mayHangUp() bool {
	return w.adaptive && w.caller.canWithdraw() && !w.caller.hasDeadline()
}

// desert notes that the caller of a running call has left. It cancels the batch if no caller needs
// it and nothing was paid.
//
// A caller that leaves earlier than a lone call would end says nothing about the queue. Neither
// does one that leaves while it waits, which has wasted no work.
func (l *lane) desert(now time.Time, w *waiter) {
	g, age := w.batch.gauge, now.Sub(w.arrived)
	if w.mayHangUp() && age > g.Fastest(g.units(len(w.rows))) {
		l.hangups.add(now, age)
	}

	if w.revocable && w.caller.canWithdraw() {
		w.batch.remove(w)
	}
}

// hangups estimates how long the callers without a deadline wait for an answer.
type hangups struct {
	// The latest two callers to hang up had waited for these times. One could be an accident.
	latest, previous time.Duration
	at               time.Time
}

func (h *hangups) add(now time.Time, age time.Duration) {
	if h.isStale(now) {
		h.latest = 0
	}
	*h = hangups{latest: age, previous: h.latest, at: now}
}

// refute forgets the hangups if a caller has waited clearly longer, and received its answers.
func (h *hangups) refute(age time.Duration) {
	if age > max(h.latest, h.previous)*9/8 {
		*h = hangups{}
	}
}

// patience returns the estimate, or 0 if there is none.
func (h *hangups) patience(now time.Time) time.Duration {
	if h.previous == 0 || h.isStale(now) {
		return 0
	}
	return max(h.latest, h.previous)
}

func (h *hangups) isStale(now time.Time) bool {
	return now.Sub(h.at) > max(hangupsLifetime, hangupsFactor*h.latest)
}
