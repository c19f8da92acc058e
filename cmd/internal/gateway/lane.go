package gateway

import (
	"math"
	"slices"
)

const (
	// batchesMax bounds the concurrent batches of a lane. For garbled rows, it applies to each member.
	batchesMax = 8
	// overdueMax is the number of overdue batches that may run in addition. Further ones keep their
	// place in the lane, so an outage does not fill the memory with encrypted rows.
	overdueMax = 16
)

// A lane decides when waiting calls start, and which of them share a batch.
//
// No timer delays a call. If the lane has room, it starts at once; otherwise it waits, and the next
// batch takes all waiting rows, provided that there are enough of them to repay a block. The
// costlier a block is, the more room there is for single rows: a burst spends about a quarter of a
// block's cost on them for each member.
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
// A call whose proofs can be passed on is a batch of its own, because a bundle has the ciphertexts
// of all rows of its task. Such batches run side by side, so that the node proves them together.
//
// Batches depend only on when calls arrive and leave, on their numbers of valid rows, on the
// members' availability, and on when earlier rows are decoded, which is padded. They never depend
// on an answer.
type lane struct {
	waiting []*waiter
	running []*batch
}

// A capacity describes the Brain and the members behind a lane.
type capacity struct {
	// members is at least 1.
	members int
	// togetherMin is [client.Session.TogetherMin].
	togetherMin int
	// garbledRows is the most rows of one garbled request, or 0 if the Brain uses none.
	garbledRows int
}

// nextBatch returns the number of waiting calls that may start now, and whether their rows go
// together.
func (l *lane) nextBatch(c capacity) (n int, together bool) {
	if len(l.waiting) == 0 {
		return 0, false
	}

	if first := l.waiting[0]; first.alone {
		if batches, _, _ := l.load(); batches >= batchesMax {
			return 0, false
		}
		return 1, len(first.rows) > 1
	}

	most := l.waiting[0].most
	rows := len(l.waiting[0].rows)
	for n = 1; n < len(l.waiting) && rows+len(l.waiting[n].rows) <= most; n++ {
		rows += len(l.waiting[n].rows)
	}

	batches, blocks, unanswered := l.load()
	if c.garbledRows > 0 {
		if batches >= c.members*batchesMax || unanswered > c.members*max(batchesMax, c.garbledRows) {
			return 0, false
		}
		return n, rows > 1
	}

	least := c.togetherMin
	if most == 1 {
		least = math.MaxInt
	}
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

// load counts the batches that occupy the lane, the blocks among them, and their unanswered rows.
func (l *lane) load() (batches, blocks, rows int) {
	overdue := 0
	for _, b := range l.running {
		if b.overdue && overdue < overdueMax {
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
func (l *lane) take(n int, together bool) *batch {
	b := &batch{
		together: together, open: slices.Clone(l.waiting[:n]), callers: make(map[*waiter]bool),
		reservation: l.waiting[0].reservation,
	}
	for _, w := range b.open {
		w.batch = b
		b.callers[w] = true
		b.unanswered += len(w.rows)
	}

	l.waiting = slices.Delete(l.waiting, 0, n)
	l.running = append(l.running, b)
	return b
}

// end removes a running batch.
func (l *lane) end(b *batch) {
	l.running = slices.DeleteFunc(l.running, func(other *batch) bool { return other == b })
}
