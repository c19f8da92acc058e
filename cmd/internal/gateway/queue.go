package gateway

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
)

const (
	// BatchRowsMax bounds the rows of the calls that are sent together.
	BatchRowsMax = 4096
	// queueIdleTimeout is how long an unused queue keeps its session.
	queueIdleTimeout = time.Minute
)

// A queue combines concurrent calls to one Brain into batches, each of which is one stream.
type queue struct {
	session *client.Session
	// garbledRows is the most rows of one garbled request, or 0 if the Brain uses none.
	garbledRows int
	// blockRows is the most rows of a sealed Brain's block, or 0 for a public Brain.
	blockRows int

	// The mutex of the [queues] guards the rest. users counts calls and batches.
	users int
	idle  *time.Timer
	// short has the calls of up to [client.FailoverRowsMax] rows, which never wait for a large one.
	short, large lane
	breaker      breaker
}

func (q *queue) lanes() []*lane { return []*lane{&q.short, &q.large} }

func (q *queue) laneOf(w *waiter) *lane {
	if len(w.rows) > client.FailoverRowsMax {
		return &q.large
	}
	return &q.short
}

// queues has the queue of each Brain that was used recently. The zero value is ready for use.
type queues struct {
	mu      sync.Mutex
	byBrain map[*client.Brain]*queue
	// open counts the sessions.
	open    sync.WaitGroup
	closing bool
}

// A waiter is a call in a queue.
type waiter struct {
	rows   []client.Row
	caller Caller
	// adaptive makes the call wait for room in the lane's window.
	adaptive bool
	// revocable reports that its rows cost nothing, and may be canceled after they were sent.
	revocable bool
	// most bounds the rows of a batch that begins with this call.
	most int
	// alone keeps the rows of other calls out of its batch. It is the same for all calls of a lane.
	alone bool
	// failover and precise are those of [client.Stream], and the same for all calls of a lane.
	failover, precise bool
	// paying draws on the reservation, which the queue releases.
	paying      *client.Brain
	reservation *reservation
	// detach returns a context with the values of the call's own.
	detach func() (context.Context, context.CancelCauseFunc)
	// arrived is when it entered the lane.
	arrived time.Time
	// batch is nil until the rows are sent.
	batch *batch

	// done is closed when the fields below are set.
	done    chan struct{}
	answers []client.RowAnswer
	signed  bool
	err     error
}

// refuse ends a call that has not been sent.
func (w *waiter) refuse(err error) {
	w.reservation.release()
	w.err = err
	close(w.done)
}

// enter returns a Brain's queue, which the caller must leave.
func (s *queues) enter(b *client.Brain, mode client.GarbledMode) *queue {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byBrain == nil {
		s.byBrain = make(map[*client.Brain]*queue)
	}
	if s.byBrain[b] == nil {
		q := &queue{session: b.NewSession(), short: newLane(), large: newLane()}
		if b.Sealed() {
			q.blockRows = b.BlockRows()
		}
		if b.GarbledBytes() > 0 && mode != client.GarbledNever {
			q.garbledRows = max(1, garble.PartBytes/b.GarbledBytes())
		}
		s.byBrain[b], q.idle = q, time.AfterFunc(queueIdleTimeout, func() { s.expire(b, q) })
		s.open.Add(1)
	}
	s.byBrain[b].users++
	return s.byBrain[b]
}

func (s *queues) leave(q *queue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.users--; s.closing {
		q.idle.Reset(0)
	} else {
		q.idle.Reset(queueIdleTimeout)
	}
}

// expire closes a queue, unless it is in use.
func (s *queues) expire(b *client.Brain, q *queue) {
	s.mu.Lock()
	unused := q.users == 0 && s.byBrain[b] == q
	if unused {
		delete(s.byBrain, b)
	}
	s.mu.Unlock()
	if unused {
		q.session.Close(context.Background())
		s.open.Done()
	}
}

// close waits for the running batches, and closes all sessions.
func (s *queues) close() {
	s.mu.Lock()
	s.closing = true
	for _, q := range s.byBrain {
		q.idle.Reset(0)
	}
	s.mu.Unlock()
	s.open.Wait()
}

// await adds a call to a queue, and returns nil when it is done. A call that has not been sent ends
// with an error when its caller leaves, or its queue timeout passes. The end of ctx also abandons
// one that has, which stays paid. If only its caller leaves, that is up to [lane.desert].
func (s *queues) await(ctx context.Context, q *queue, w *waiter) error {
	s.add(q, w)

	var timeout <-chan time.Time
	if w.caller.QueueTimeout > 0 {
		timeout = time.After(w.caller.QueueTimeout)
	}

	for gone, canceled := w.caller.Gone, ctx.Done(); ; {
		var cause error
		abandon := false
		select {
		case <-w.done:
			return nil
		case <-timeout:
			cause = ErrQueueTimeout
		case <-gone:
			cause, gone = ErrStopped, nil
		case <-canceled:
			cause, abandon = ctx.Err(), true
			timeout, gone, canceled = nil, nil, nil
		}

		if s.withdraw(q, w, cause, abandon) {
			return cause
		}
	}
}

// add starts a call, lets it wait, or refuses it.
func (s *queues) add(q *queue, w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()

	now := clock.System()
	if err := q.breaker.err(now); err != nil {
		w.refuse(err)
		return
	}

	l := q.laneOf(w)
	for _, b := range l.arrive(now, q.capacity(w), w) {
		s.start(q, l, b)
	}
}

// shedUnread is [lane.shedUnread] for the lane of a call to a Brain.
func (s *queues) shedUnread(b *client.Brain, w *waiter) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	q := s.byBrain[b]
	if q == nil || len(q.laneOf(w).waiting) == 0 {
		return nil
	}

	// The room in a task can depend on the rows, so that of the waiting calls stands in.
	l := q.laneOf(w)
	w.most = l.waiting[0].most
	return l.shedUnread(clock.System(), q.capacity(w), w)
}

// withdraw reports whether a call may return before it is done. The last caller to abandon a batch
// waits for its end, so that the budget is then current.
func (s *queues) withdraw(q *queue, w *waiter, cause error, abandon bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if errors.Is(cause, ErrQueueTimeout) { // A task then starts without waiting for further rows.
		s.dispatch(q)
	}
	if w.batch == nil && w.err != nil {
		return false // It has just been refused.
	}

	if w.batch == nil {
		q.laneOf(w).leave(clock.System(), w, cause)
		w.reservation.release()
		return true
	}

	if errors.Is(cause, ErrStopped) {
		q.laneOf(w).desert(clock.System(), w)
	}
	if !abandon {
		return false
	}
	w.batch.remove(w)
	return len(w.batch.callers) > 0
}

// dispatch starts the batches for which their lane has room. s.mu must be held.
func (s *queues) dispatch(q *queue) {
	for _, l := range q.lanes() {
		if len(l.waiting) == 0 {
			continue
		}

		for _, b := range l.advance(clock.System(), q.capacity(l.waiting[0])) {
			s.start(q, l, b)
		}
	}
}

// capacity returns the present capacity of a call's lane.
func (q *queue) capacity(w *waiter) capacity {
	if q.blockRows == 0 {
		return capacity{tasks: true, members: 1, blockMin: 1, blockRows: w.most}
	}

	c := capacity{
		members: 1, togetherMin: q.session.TogetherMin(), garbledRows: q.garbledRows,
		blockMin: q.session.BlockMin(), blockRows: min(q.blockRows, w.most),
	}
	if w.failover {
		c.members = max(1, q.session.Members())
	}
	if c.blockRows == 1 {
		c.blockMin = math.MaxInt
	}
	return c
}
