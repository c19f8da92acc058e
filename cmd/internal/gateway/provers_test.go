package gateway

import (
	"math/rand/v2"
	"slices"
	"time"
)

// steps is the number of steps of a simulation in the time of one lone answer.
const steps = 25

// provers is a model of the nodes of a public Brain. Each proves one group of tasks at a time, and
// reports their answers together.
type provers struct {
	nodes int
	// lone is the time of a proof that is made alone. The tasks of a group share the part opening.
	lone    time.Duration
	opening float64
	// group is the most tasks that share an opening.
	group int
	// oneMachine has the nodes share their cores.
	oneMachine bool
	// race gives a task to any node, instead of the one that owes the fewest proofs.
	race bool
}

// capacity returns the lone proofs that the nodes make in the time of one.
func (p provers) capacity() float64 {
	if p.oneMachine {
		return 1
	}
	return float64(p.nodes)
}

// A node has the tasks whose proofs it owes. It works on the first few.
type node struct {
	owed    []*batch
	proving int
	// stuck nodes make no progress.
	stuck bool
	// left is the work that those still need, in lone proofs.
	left float64
}

// A crowd runs a lane against some provers, on a clock of its own.
type crowd struct {
	provers

	// places is the room in a task, and proofs keeps the calls apart.
	places int
	proofs bool
	priced bool
	// rows is the size of a call. The client's one core encodes and decodes each row in rowTime.
	rows    int
	rowTime time.Duration
	// slowdown multiplies the time of each proof.
	slowdown float64
	// Callers leave after their patience, unless it is 0. With deadlines, they state it.
	patience, queueTimeout time.Duration
	deadlines              bool

	lane   lane
	now    time.Time
	random *rand.Rand
	all    []node
	calls  []*waiter
	// local has the client's work that is left, in order.
	local []*localWork
	gone  map[*waiter]chan struct{}
	outcomes
}

// localWork is the encoding or the decoding of a batch.
type localWork struct {
	batch *batch
	left  time.Duration
	then  func(*batch)
}

type outcomes struct {
	// answered counts the calls that were answered in time, and longest is their highest latency.
	answered int
	longest  time.Duration
	// gaveUp counts the callers that left, refused the refusals, and atOnce those on arrival.
	gaveUp, refused, atOnce int
	// begun counts the tasks whose proofs were begun, and wasted those that no caller received.
	begun, wasted int
}

func newCrowd(p provers, proofs bool) *crowd {
	return &crowd{
		provers: p, places: 8, rows: 1, slowdown: 1, proofs: proofs, patience: 3 * p.lone,
		lane: newLane(), now: time.Unix(0, 0), random: rand.New(rand.NewPCG(1, 2)),
		all: make([]node, p.nodes), gone: make(map[*waiter]chan struct{}),
	}
}

func (c *crowd) shape() capacity {
	return capacity{tasks: true, members: 1, blockMin: 1, blockRows: c.places}
}

// rate returns the calls that the provers answer in the time of a lone one.
func (c *crowd) rate() float64 {
	if c.proofs {
		return c.capacity()
	}

	rows := c.capacity() * float64(c.places)
	if c.rowTime > 0 {
		rows = min(rows, float64(c.lone/c.rowTime))
	}
	return rows / float64(c.rows)
}

// offer sends calls at random, at a multiple of the capacity, for the time of some lone answers.
func (c *crowd) offer(load float64, lones int) outcomes {
	c.outcomes = outcomes{}
	next := c.random.ExpFloat64()
	for range lones * steps {
		c.step()
		for next -= load * c.rate() / steps; next <= 0; next += c.random.ExpFloat64() {
			c.call(c.rows)
		}
	}
	return c.outcomes
}

func (c *crowd) call(rows int) *waiter {
	w := newWaiter(rows)
	w.adaptive, w.alone, w.revocable, w.most = true, c.proofs, !c.priced, c.places
	c.gone[w] = make(chan struct{})
	w.caller = Caller{Gone: c.gone[w], QueueTimeout: c.queueTimeout}
	if c.deadlines {
		w.caller.Deadline = c.now.Add(c.patience)
	}

	c.calls = append(c.calls, w)
	c.submit(c.lane.arrive(c.now, c.shape(), w))
	if w.err != nil {
		c.atOnce++
	}
	return w
}

func (c *crowd) submit(started []*batch) {
	for _, b := range started {
		b.cancel = func(error) {}
		c.work(b, c.lease)
	}
}

// work has the client spend half of its time for the rows of a batch.
func (c *crowd) work(b *batch, then func(*batch)) {
	if c.rowTime == 0 {
		then(b)
		return
	}
	c.local = append(c.local, &localWork{b, c.rowTime * time.Duration(b.unanswered) / 2, then})
}

func (c *crowd) lease(b *batch) {
	c.lane.costs.encoded(b.unanswered, c.now.Sub(b.began))

	to := &c.all[c.random.IntN(c.nodes)]
	for i := range c.all {
		if !c.race && len(c.all[i].owed) < len(to.owed) {
			to = &c.all[i]
		}
	}
	to.owed = append(to.owed, b)
}

func (c *crowd) step() {
	c.now = c.now.Add(c.lone / steps)

	working := c.local
	c.local = nil
	for _, w := range working {
		w.left -= c.lone / steps / time.Duration(len(working))
		if w.left > 0 {
			c.local = append(c.local, w)
		} else {
			w.then(w.batch)
		}
	}

	busy := 0
	for i := range c.all {
		n := &c.all[i]
		if n.proving == 0 && len(n.owed) > 0 {
			n.proving = min(len(n.owed), c.group)
			n.left = (c.opening + float64(n.proving)*(1-c.opening)) * (0.9 + c.random.Float64()/5)
			c.begun += n.proving
		}
		busy += min(n.proving, 1)
	}

	for i := range c.all {
		c.prove(&c.all[i], min(1, c.capacity()/float64(busy))/steps/c.slowdown)
	}
	c.submit(c.lane.advance(c.now, c.shape()))
	c.calls = slices.DeleteFunc(c.calls, c.isOver)
	c.submit(c.lane.advance(c.now, c.shape()))
}

func (c *crowd) prove(n *node, work float64) {
	n.left -= work
	if n.proving == 0 || n.left > 0 || n.stuck {
		return
	}

	for _, b := range n.owed[:n.proving] {
		c.work(b, c.deliver)
	}
	n.owed, n.proving = n.owed[n.proving:], 0
}

func (c *crowd) deliver(b *batch) {
	c.lane.end(c.now, b, b.unanswered)

	before := c.answered
	for _, w := range b.open {
		if !w.caller.hasWithdrawn() {
			c.answered++
			c.longest = max(c.longest, c.now.Sub(w.arrived))
			delete(c.gone, w)
		}
	}
	if c.answered == before {
		c.wasted++
	}
}

// isOver lets a caller leave if its time has come, and reports whether its call has ended.
func (c *crowd) isOver(w *waiter) bool {
	age := c.now.Sub(w.arrived)
	switch {
	case c.gone[w] == nil:
	case w.err != nil:
		c.refused++
	case w.batch == nil && c.queueTimeout > 0 && age > c.queueTimeout:
		c.lane.leave(c.now, w, ErrQueueTimeout)
		c.refused++
	case c.patience > 0 && age > c.patience:
		c.hangUp(w)
	default:
		return false
	}

	delete(c.gone, w)
	return true
}

func (c *crowd) hangUp(w *waiter) {
	c.gaveUp++
	close(c.gone[w])
	if w.batch == nil {
		c.lane.leave(c.now, w, ErrStopped)
		return
	}

	c.lane.desert(c.now, w)
	if len(w.batch.callers) > 0 {
		return
	}

	// The client's own work on a canceled batch is left to end as usual, which is the worse case.
	for i := range c.all {
		n := &c.all[i]
		if at := slices.Index(n.owed, w.batch); at >= 0 {
			c.lane.end(c.now, w.batch, 0)
			n.owed = slices.Delete(n.owed, at, at+1)
			if at < n.proving {
				n.proving--
				c.wasted++
			}
		}
	}
}
