package gateway

import (
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/internal/admission"
)

const (
	// batchesMax bounds the concurrent batches of a lane. For garbled rows, and for calls with their
	// own keys, it applies to each member.
	batchesMax = 8
	// overdueMax is the number of overdue batches that may run in addition. Further ones keep their
	// place in the lane, so an outage does not fill the memory with encrypted rows.
	overdueMax = 16
)

// A lane decides when waiting calls start, and which of them share a batch.
//
// If the lane has room, a call starts at once; otherwise it waits, and the next batch takes all
// waiting rows, provided that there are enough of them to repay a block. The costlier a block is,
// the more room there is for single rows: a burst spends about a quarter of a block's cost on them
// for each member. lane_tasks.go has the rules for a public Brain.
//
// While a block runs, only another block can start, up to one for each member. It needs half as
// many rows as are already under way. Without that rule, the first few callers to return would
// start small blocks, which cost as much as full ones.
//
// Garbled rows gain little from waiting, and a member answers only a few in each request. A call
// therefore returns as soon as its own rows are decoded, and the next batch starts while the last
// rows of the others are still under way, so that neither side runs out of work. That batch again
// takes all waiting rows, because the stream may find that a block is faster for them, or that the
// members decline to garble.
//
// Those bounds suit fast members on a fast link. Except for large calls to a seal, a server's
// calls are also bounded by what is delivered, so that the rest waits here, unpaid: see
// admission.go.
//
// A call whose proofs can be passed on is a batch of its own, because a bundle has the ciphertexts
// of all rows of its task. Such batches run side by side, so that the node proves them together.
// So is a call with its own keys, which a stream's rows all share.
//
// Batches depend only on when calls arrive and leave, on their numbers of valid rows, on the
// members' availability, and on when earlier rows are decoded, which is padded. They never depend
// on an answer, and neither do refusals or cancellations.
type lane struct {
	waiting []*waiter
	running []*batch

	// Rows and blocks have a window each, because no fixed ratio relates their costs.
	rows, blocks admission.Window
	// waitingSince is the time at which a call last found no other waiting.
	waitingSince time.Time
	// timedOut is when a call last left at its queue timeout.
	timedOut time.Time
	arrivals arrivals
	hangups  hangups
	costs    taskCosts
	// Until lingerUntil, a task waits for the number of calls in returning.
	returning   int
	lingerUntil time.Time
}

// A capacity describes the Brain and the members behind a lane.
type capacity struct {
	// tasks reports that the Brain is public.
	tasks bool
	// members is at least 1.
	members int
	// togetherMin is [client.Session.TogetherMin].
	togetherMin int
	// garbledRows is the most rows of one garbled request, or 0 if the Brain uses none.
	garbledRows int
	// blockMin is [client.Session.BlockMin], and blockRows the most rows of a block or a task.
	blockMin, blockRows int
}

// advance returns the batches that start now. It refuses the calls in them that would be late.
func (l *lane) advance(now time.Time, c capacity) (started []*batch) {
	for n, together := l.nextBatch(now, c); n > 0; n, together = l.nextBatch(now, c) {
		if !l.shedLate(now, c, n) {
			started = append(started, l.take(now, c, n, together))
		}
	}
	return started
}

// nextBatch returns the number of waiting calls that may start now, and whether their rows go
// together.
func (l *lane) nextBatch(now time.Time, c capacity) (n int, together bool) {
	if len(l.waiting) == 0 {
		return 0, false
	}
	if c.tasks {
		return l.nextTask(now, c)
	}

	if first := l.waiting[0]; first.alone {
		if batches, _, _ := l.load(); batches >= c.members*batchesMax || l.room(c) == 0 {
			return 0, false
		}
		return 1, len(first.rows) > 1
	}

	most := l.waiting[0].most
	room := l.room(c)
	if room == 0 {
		return 0, false
	}
	n, rows := l.fit(min(most, room))

	batches, blocks, unanswered := l.load()
	if c.garbledRows > 0 {
		crowded := unanswered > c.members*max(batchesMax, c.garbledRows) && !l.passesFirstBlock(c)
		if batches >= c.members*batchesMax || crowded {
			return 0, false
		}
		return n, rows > 1
	}

	least := c.togetherMin
	perMember := min(max(least/4, 1), batchesMax)
	full := n < len(l.waiting)

	switch {
	case batches >= min(c.members*perMember, batchesMax), blocks >= c.members:
		return 0, false
	case blocks > 0 && !full && rows < max(least, unanswered/2):
		return 0, false
	case rows < least:
		return 1, false
	}
	return n, true
}

// fit returns the number of waiting calls that fit into a batch of at most some rows, and their
// rows. The first call always fits.
func (l *lane) fit(most int) (n, rows int) {
	rows = len(l.waiting[0].rows)
	if l.waiting[0].alone {
		return 1, rows
	}

	for n = 1; n < len(l.waiting) && rows+len(l.waiting[n].rows) <= most; n++ {
		rows += len(l.waiting[n].rows)
	}
	return n, rows
}

// load counts the batches that occupy the lane, the blocks among them, and their unanswered rows.
func (l *lane) load() (batches, blocks, rows int) {
	overdue := 0
	for _, b := range l.running {
		if b.ticket.Overdue && overdue < overdueMax {
			overdue++
			continue
		}

		batches++
		rows += b.unanswered
		if b.together {
			blocks++
		}
	}
	return batches, blocks, rows
}

// take makes a running batch of the first n waiting calls.
func (l *lane) take(now time.Time, c capacity, n int, together bool) *batch {
	b := &batch{
		together: together, open: slices.Clone(l.waiting[:n]), callers: make(map[*waiter]bool),
		reservation: l.waiting[0].reservation, began: now, tasks: c.tasks,
	}
	for _, w := range b.open {
		w.batch = b
		b.callers[w] = true
		b.unanswered += len(w.rows)
	}

	b.gauge = l.gaugeFor(b.unanswered, c)
	units := b.gauge.units(b.unanswered)
	b.ticket = b.gauge.Start(now, units)
	if c.tasks {
		b.due = b.gauge.due(now, units)
	}

	l.waiting = slices.Delete(l.waiting, 0, n)
	l.running = append(l.running, b)
	return b
}

// end removes a running batch, of which the members have answered some rows. Those include the rows
// that the model has refused or withheld.
func (l *lane) end(now time.Time, b *batch, answered int) {
	l.running = slices.DeleteFunc(l.running, func(other *batch) bool { return other == b })
	if answered == 0 && len(b.callers) == 0 {
		b.gauge.Abandon(now, b.ticket)
		return
	}

	b.gauge.Finish(now, b.ticket, b.gauge.units(answered))
	if answered == 0 {
		return
	}

	for w := range b.callers {
		if w.mayHangUp() && !w.caller.hasWithdrawn() {
			l.hangups.refute(now.Sub(w.arrived))
		}
	}
	if b.tasks {
		l.costs.answered(answered, now.Sub(b.began))
		l.expectCallers(now, b)
	}
}
