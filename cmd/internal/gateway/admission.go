package gateway

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/admission"
)

// This file applies an [admission.Window] to a lane. It bounds the batches in progress, and refuses
// the calls that would wait too long or be answered too late.
//
// A wrong prediction is cheap in one direction only. A call that waits in vain still meets its
// queue timeout, unpaid, whereas a wrong refusal loses an answer. Predictions of the wait therefore
// err on the short side.
//
// A member or prover that is slow, or pretends to be, shrinks the window and has calls refused.
// Neither signs a payment.

// standingAfter is how long calls must have been waiting before the lane counts as overloaded.
const standingAfter = time.Second

// newLane returns an empty lane. Until it has measured anything, it runs one block or task at a
// time.
func newLane() lane { return lane{rows: admission.Window{Initial: batchesMax - 1}} }

// A gauge is a window with the units that rows take in it.
type gauge struct {
	*admission.Window

	// Each block of up to size rows takes perBlock units, and each row a further perRow.
	size, perBlock int
	perRow         float64
}

func (g gauge) units(rows int) int {
	blocks := (rows + g.size - 1) / g.size
	return blocks*g.perBlock + int(float64(rows)*g.perRow)
}

// afterWait predicts how long a call takes once it has waited. That is unknown for a large call,
// because those differ too much in size.
func (g gauge) afterWait(now time.Time, w *waiter) time.Duration {
	if len(w.rows) > client.FailoverRowsMax {
		return 0
	}
	return g.FullDuration(now)
}

// gaugeFor returns the gauge for a batch with a number of rows.
func (l *lane) gaugeFor(rows int, c capacity) gauge {
	switch {
	case c.tasks:
		return gauge{&l.blocks, c.blockRows, taskUnits, l.costs.rowUnits()}
	case rows >= c.blockMin:
		return gauge{&l.blocks, c.blockRows, 1, 0}
	default:
		return gauge{&l.rows, 1, 1, 0}
	}
}

// room returns the most rows of the next batch, or 0 if none may start. A call must be waiting.
//
// A batch gets only a share of the window, because it keeps one member busy at a time. A share has
// whole blocks, since fewer rows would make a block no faster.
func (l *lane) room(c capacity) int {
	first := l.waiting[0]
	if !first.adaptive {
		return math.MaxInt
	}

	_, rows := l.fit(first.most)
	if l.passesFirstBlock(c) {
		rows = max(len(first.rows), min(rows, c.blockMin-1))
	}

	g := l.gaugeFor(rows, c)
	switch {
	case !g.Admits(g.units(len(first.rows))):
		return 0
	case rows < c.blockMin && c.garbledRows > 0:
		return max(1, min(g.Limit(1)/(2*c.members+2), c.blockMin-1))
	case rows >= c.blockMin && first.failover:
		return max(1, g.Limit(1)/c.members) * g.size
	}

	// Single CKKS rows start one by one, and without failover a batch takes all rows that fit.
	return math.MaxInt
}

// passesFirstBlock reports whether garbled rows may start beside a block whose speed is unknown.
// The first block needs keys, which can take many seconds. Only a few batches pass, or they would
// starve it.
func (l *lane) passesFirstBlock(c capacity) bool {
	isFirst := l.blocks.Limit(1) == 0 && !l.blocks.Admits(1)
	return c.garbledRows > 0 && l.waiting[0].adaptive && isFirst && len(l.running) <= c.members
}

// arrive starts a call, lets it wait, or refuses it. It returns the batches that start now.
func (l *lane) arrive(now time.Time, c capacity, w *waiter) []*batch {
	if len(l.waiting) == 0 {
		l.waitingSince = now
	}
	w.arrived = now
	l.waiting = append(l.waiting, w)
	l.arrivals.add(now, len(w.rows))
	l.returning--

	started := l.advance(now, c)
	if n := len(l.waiting); n > 0 && l.waiting[n-1] == w {
		l.shedLast(now, c)
	}
	return started
}

// leave removes a waiting call that has ended with an error.
func (l *lane) leave(now time.Time, w *waiter, cause error) {
	l.waiting = slices.DeleteFunc(l.waiting, func(other *waiter) bool { return other == w })
	if errors.Is(cause, ErrQueueTimeout) {
		l.timedOut = now
	}
}

// shedLast refuses the call that has just arrived and could not start, if waiting would be in vain.
func (l *lane) shedLast(now time.Time, c capacity) {
	last := len(l.waiting) - 1
	w := l.waiting[last]
	if err := l.refusal(now, c, w, l.waiting[:last]); err != nil {
		w.refuse(err)
		l.waiting = slices.Delete(l.waiting, last, last+1)
	}
}

// shedUnread returns the error for a call that has yet to arrive, if it would wait in vain. Its
// rows then count as offered.
func (l *lane) shedUnread(now time.Time, c capacity, w *waiter) error {
	if len(l.waiting) == 0 {
		return nil
	}

	w.arrived = now
	err := l.refusal(now, c, w, l.waiting)
	if err != nil {
		l.arrivals.add(now, len(w.rows))
	}
	return err
}

// refusal returns the error for a call that would wait in vain behind some others, or else nil.
func (l *lane) refusal(now time.Time, c capacity, w *waiter, others []*waiter) error {
	start, end := l.startLimit(c, w), l.endLimit(now, w)
	if start.err == nil && end.err == nil {
		return nil
	}

	var wait, total time.Duration
	if c.tasks {
		wait, total = l.predictTasks(now, c, w, others)
	} else {
		wait, total = l.predictSealed(now, c, w, others, min(start.left(now), end.left(now)))
	}

	// A queue from which calls are timing out keeps only the next batch of each member. A prediction
	// can fail to see this, because it has no samples yet or reading the calls starves the batches.
	overflows := now.Sub(l.timedOut) < standingAfter && rowsOf(others) >= c.members*w.most

	switch {
	case wait > start.left(now), w.caller.QueueTimeout > 0 && overflows:
		return start.err
	case total > end.left(now):
		return end.err
	default:
		return nil
	}
}

// predictSealed predicts after what times a call to a seal starts and ends behind some others.
func (l *lane) predictSealed(
	now time.Time, c capacity, w *waiter, others []*waiter, patience time.Duration,
) (wait, total time.Duration) {
	if w.alone {
		g := l.gaugeFor(len(w.rows), c)
		wait = l.wait(now, g, w, l.aheadAlone(c, g, others))
		return wait, wait + g.afterWait(now, w)
	}

	// Refusals must not keep the queue too short for a block that would serve all of these calls.
	ahead := rowsOf(others)
	rows := ahead + len(w.rows)
	offered := min(int(l.arrivals.rate*min(patience, time.Minute).Seconds()), w.most)

	g := l.gaugeFor(rows, c)
	wait = min(l.wait(now, g, w, ahead), l.wait(now, l.gaugeFor(max(rows, offered), c), w, ahead))
	return wait, wait + g.afterWait(now, w)
}

func rowsOf(calls []*waiter) (rows int) {
	for _, w := range calls {
		rows += len(w.rows)
	}
	return rows
}

// aheadAlone returns the rows that some calls take up in a gauge, if each is a batch of its own.
func (l *lane) aheadAlone(c capacity, g gauge, calls []*waiter) (rows int) {
	for _, w := range calls {
		if l.gaugeFor(len(w.rows), c) == g {
			rows += g.units(len(w.rows)) * g.size
		}
	}
	return rows
}

// wait predicts when a call can start that has some rows ahead of it, if a gauge applies to them.
func (l *lane) wait(now time.Time, g gauge, w *waiter, ahead int) time.Duration {
	units := 1
	if w.adaptive {
		units = max(1, g.Excess(g.units(len(w.rows))))
	}

	// The rate shows the capacity only once calls have been waiting for a while. Until then, a burst
	// may find the members faster than any earlier load could show.
	if now.Sub(l.waitingSince) >= standingAfter {
		units += ahead / g.size
	}
	return g.Wait(now, units)
}

// shedLate refuses those of the first n waiting calls that would be late if they started now as one
// batch. It reports whether there were any.
func (l *lane) shedLate(now time.Time, c capacity, n int) bool {
	duration := l.duration(now, c, rowsOf(l.waiting[:n]))

	kept := 0
	for _, w := range l.waiting[:n] {
		if err := l.lateness(now, c, w, duration); err != nil {
			w.refuse(err)
			continue
		}
		l.waiting[kept] = w
		kept++
	}

	l.waiting = slices.Delete(l.waiting, kept, n)
	return kept < n
}

// duration predicts how long the next batch takes, if it starts now with a number of rows.
func (l *lane) duration(now time.Time, c capacity, rows int) time.Duration {
	g := l.gaugeFor(rows, c)
	if c.tasks {
		_, total := g.Backlog(now, 0, g.units(rows))
		return total
	}

	duration := g.Duration(now, g.units(rows))
	if l.waitingSince.Before(now) {
		return max(duration, g.afterWait(now, l.waiting[0]))
	}
	return duration
}

// lateness returns the error for a call whose turn has come, if its batch takes some time.
func (l *lane) lateness(now time.Time, c capacity, w *waiter, duration time.Duration) error {
	start, end := l.startLimit(c, w), l.endLimit(now, w)
	switch {
	case duration > end.left(now):
		return end.err
	case w.caller.QueueTimeout == 0 && start.left(now) < 0: // A queue timeout has its own timer.
		return start.err
	default:
		return nil
	}
}

// arrivals measures the rows that are offered to a lane, including those that it refuses.
type arrivals struct {
	// rate is a moving average over about one second, in rows a second.
	rate float64
	last time.Time
}

func (a *arrivals) add(now time.Time, rows int) {
	a.rate = a.rate*math.Exp(-now.Sub(a.last).Seconds()) + float64(rows)
	a.last = now
}
