package gateway

import (
	"context"
	"slices"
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
	rows []client.Row
	// most bounds the rows of a batch that begins with this call.
	most int
	// alone keeps the rows of other calls out of its batch. It is the same for all calls of a lane.
	alone bool
	// failover is [client.Stream.Failover]. It is the same for all calls of a lane.
	failover bool
	// paying draws on the reservation, which the queue releases.
	paying      *client.Brain
	reservation *reservation
	// detach returns a context with the values of the call's own.
	detach func() (context.Context, context.CancelCauseFunc)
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
		q := &queue{session: b.NewSession()}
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

// await adds a call to a queue, and reports whether it is done. Closing stop withdraws a call that
// has not been sent. The end of ctx also abandons one that has, which stays paid.
func (s *queues) await(ctx context.Context, q *queue, w *waiter, stop <-chan struct{}) bool {
	s.mu.Lock()
	if err := q.breaker.err(clock.System()); err != nil {
		w.refuse(err)
	} else {
		l := q.laneOf(w)
		l.waiting = append(l.waiting, w)
		s.dispatch(q)
	}
	s.mu.Unlock()

	for canceled := ctx.Done(); ; {
		select {
		case <-w.done:
			return true
		case <-stop:
			stop = nil
		case <-canceled:
			stop, canceled = nil, nil
		}
		if s.withdraw(q, w, canceled == nil) {
			return false
		}
	}
}

// withdraw reports whether a call may return before it is done. The last caller to abandon a batch
// waits for its end, so that the budget is then current.
func (s *queues) withdraw(q *queue, w *waiter, abandon bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w.batch == nil {
		l := q.laneOf(w)
		l.waiting = slices.DeleteFunc(l.waiting, func(other *waiter) bool { return other == w })
		w.reservation.release()
		return true
	} else if !abandon {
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

		c := capacity{members: 1, togetherMin: q.session.TogetherMin(), garbledRows: q.garbledRows}
		if l.waiting[0].failover {
			c.members = max(1, q.session.Members())
		}

		for n, together := l.nextBatch(c); n > 0; n, together = l.nextBatch(c) {
			s.start(q, l, l.take(n, together))
		}
	}
}
