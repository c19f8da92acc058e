package gateway

import (
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/internal/admission"
)

// A public Brain's task is a block of any size: one row needs the same proof as a full task. The
// number of provers is unknown, so only the window decides how many tasks run at once.
//
// A task that has room for more rows starts only if no other runs, or if its first call may wait no
// longer. After a task has ended, it also lingers for the callers that were just answered. Callers
// that ask again at once would otherwise form two groups, each of which waits for the other's
// proof.

const (
	// tasksMax bounds the batches of a public Brain's lane, including the overdue ones.
	tasksMax = 32
	// A task lingers for one part in lingerParts of the last one's duration, up to lingerMax.
	lingerParts, lingerMax = 8, time.Second
	// overdueFactor is the multiple of the longest recent duration that makes a task overdue.
	overdueFactor = 3
	// taskUnits is the weight of a task in the window, without the client's work on its rows.
	taskUnits = 16
	// The client's work on a task may take one part in clientParts of its callers' time.
	clientParts = 5
	// A task shows the cost of a row if it has costRowsMin rows. Until one has, the next gets at most
	// firstRowsMax.
	costRowsMin, firstRowsMax = 16, 64
	estimatesMax              = 8
)

// nextTask is [lane.nextBatch] for a public Brain.
func (l *lane) nextTask(now time.Time, c capacity) (n int, together bool) {
	for _, b := range l.running {
		b.ticket.Overdue = !b.due.IsZero() && !now.Before(b.due)
	}

	first := l.waiting[0]
	most := l.taskRows(now, first)
	n, rows := l.fit(most)

	g := l.gaugeFor(rows, c)
	if len(l.running) >= tasksMax || !g.Admits(g.units(rows)) {
		return 0, false
	}

	batches, _, _ := l.load()
	lingers := l.returning > 0 && now.Before(l.lingerUntil)
	full := first.alone || n < len(l.waiting) || rows >= most

	// A few rows do not justify a further proof, even if they will be late for the next one.
	pressed := rows >= most*3/4 && l.endLimit(now, first).left(now) < l.duration(now, c, rows)*9/8
	expires := l.startLimit(c, first).left(now) <= 0

	if full || pressed || expires || batches == 0 && !lingers {
		return n, rows > 1
	}
	return 0, false
}

// taskRows returns the most rows of a task that begins with a call. A full task can cost the client
// several times as much as its proof, so it gets only the rows that leave time for the answer.
func (l *lane) taskRows(now time.Time, first *waiter) int {
	row, end := l.costs.row.least(), l.endLimit(now, first)
	switch {
	case row == 0:
		return min(first.most, firstRowsMax)
	case end.err == nil:
		return first.most
	}

	rows := int(min(end.left(first.arrived)/clientParts/row, BatchRowsMax))
	return min(first.most, max(rows, costRowsMin))
}

// predictTasks predicts after what times a call to a public Brain starts and ends behind some
// others.
func (l *lane) predictTasks(
	now time.Time, c capacity, w *waiter, others []*waiter,
) (wait, total time.Duration) {
	// A burst may find more provers than any earlier load could show.
	g := l.gaugeFor(len(w.rows), c)
	if !g.Saturated() && now.Sub(l.waitingSince) < standingAfter {
		others = nil
	}

	ahead, rows, most := 0, 0, 0
	for _, call := range append(slices.Clip(others), w) {
		if call.alone || rows+len(call.rows) > most {
			ahead += g.units(rows)
			rows, most = 0, l.taskRows(now, call)
		}
		rows += len(call.rows)
	}
	return g.Backlog(now, ahead, g.units(rows))
}

// due returns the time at which work that starts now is overdue, or zero if that is unknown. A task
// whose node has failed waits for the end of its lease, and must not hold up other calls.
func (g gauge) due(now time.Time, units int) time.Time {
	slowest := g.Slowest(units)
	if slowest == 0 {
		return time.Time{}
	}
	return now.Add(overdueFactor*slowest + admission.Slack)
}

// expectCallers has the next task linger for the callers of a batch that was just answered.
func (l *lane) expectCallers(now time.Time, b *batch) {
	l.returning = len(b.callers)
	l.lingerUntil = now.Add(min(now.Sub(b.began)/lingerParts, lingerMax))
}

// taskCosts splits the duration of a task into a fixed part and the client's work on each row.
type taskCosts struct{ task, row estimates }

// encoded notes the time in which some rows were encoded, which is padded. Decoding them takes
// about as long again.
func (c *taskCosts) encoded(rows int, took time.Duration) {
	if rows >= costRowsMin {
		c.row.add(2 * took / time.Duration(rows))
	}
}

// answered notes the whole duration of a batch.
func (c *taskCosts) answered(rows int, took time.Duration) {
	c.task.add(max(took-time.Duration(rows)*c.row.least(), took/4))
}

// rowUnits returns the weight of a row in the window.
func (c *taskCosts) rowUnits() float64 {
	if len(c.task) == 0 {
		return 0
	}
	return taskUnits * c.row.least().Seconds() / c.task.least().Seconds()
}

// estimates has the latest measurements of a cost. Other work can only inflate them.
type estimates []time.Duration

func (e *estimates) add(d time.Duration) {
	all := append(*e, max(d, time.Nanosecond))
	*e = all[max(0, len(all)-estimatesMax):]
}

// least returns the lowest measurement, or 0 if there is none.
func (e *estimates) least() time.Duration {
	if len(*e) == 0 {
		return 0
	}
	return slices.Min(*e)
}
