package gateway

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

func newWaiter(rows int) *waiter {
	return &waiter{
		rows: make([]client.Row, rows), most: client.FailoverRowsMax, done: make(chan struct{}),
		reservation: &reservation{budget: new(budget)},
	}
}

// startAll starts every batch for which the lane has room.
func (l *lane) startAll(c capacity) {
	c.blockMin = math.MaxInt
	l.advance(time.Time{}, c)
}

// addCalls adds calls of one row, one after another.
func (l *lane) addCalls(calls int, c capacity) {
	for range calls {
		l.waiting = append(l.waiting, newWaiter(1))
		l.startAll(c)
	}
}

func TestLaneGrowsWithMembers(t *testing.T) {
	for members, want := range map[int][]int{1: {256}, 2: {256, 256}, 7: {256, 256, 256}} {
		l := &lane{waiting: slices.Repeat([]*waiter{newWaiter(4)}, 200)}
		l.startAll(capacity{members: members, togetherMin: 2})

		var got []int
		for _, b := range l.running {
			got = append(got, b.unanswered)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%d members get batches of %v rows, want %v", members, got, want)
		}
	}
}

// TestBatchesStayLarge has 100 callers who each ask again as soon as they have an answer.
func TestBatchesStayLarge(t *testing.T) {
	const batches = 200
	for _, members := range []int{1, 3, 7} {
		c := capacity{members: members, togetherMin: 4}
		var l lane
		l.addCalls(100, c)

		rows := 0
		for range batches {
			b := l.running[0]
			rows += b.unanswered
			l.end(time.Time{}, b, b.unanswered)
			l.startAll(c)
			l.addCalls(b.unanswered, c)
		}
		if mean := rows / batches; mean < 25 {
			t.Errorf("with %d members, a batch has %d rows", members, mean)
		}
	}
}

func TestOverdueBatchesAreBounded(t *testing.T) {
	for room, c := range map[int]capacity{
		1:          {members: 1, togetherMin: 2},
		batchesMax: {members: 1, garbledRows: 2},
	} {
		var l lane
		for range 100 {
			l.addCalls(1, c)
			l.running[len(l.running)-1].ticket.Overdue = true
		}
		if len(l.running) != room+overdueMax {
			t.Errorf("%+v: %d batches run, want %d", c, len(l.running), room+overdueMax)
		}
	}
}

func TestLongOutageFailsCallsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s queues
		q := new(queue)
		failFor := func(seconds int) {
			for range seconds {
				<-time.After(time.Second)
				s.recordCheck(q, client.ErrUnreachable, time.Minute)
			}
		}
		run := func(signed bool) context.Context {
			ctx, cancel := context.WithCancelCause(t.Context())
			b := &batch{cancel: cancel, reservation: &reservation{budget: new(budget), signed: signed}}
			q.large.running = append(q.large.running, b)
			return ctx
		}

		paid, unpaid := run(true), run(false)
		short, large := newWaiter(1), newWaiter(300)
		q.short.waiting = []*waiter{short}
		q.large.waiting = []*waiter{large}

		failFor(50)
		s.recordCheck(q, nil, time.Minute)
		failFor(60)
		if short.err != nil || unpaid.Err() != nil {
			t.Fatal("two short outages have failed a call")
		}

		failFor(1)
		late := newWaiter(1)
		s.add(q, late)
		for i, err := range []error{short.err, large.err, late.err, context.Cause(unpaid)} {
			if !errors.Is(err, client.ErrUnreachable) {
				t.Errorf("call %d: got %v", i, err)
			}
		}
		if paid.Err() != nil {
			t.Error("a paid batch was canceled")
		}

		if q.breaker.err(time.Now().Add(2*checkLifetime)) != nil {
			t.Error("the breaker stays open without checks")
		}
		s.recordCheck(q, nil, time.Minute)
		if q.breaker.err(time.Now()) != nil {
			t.Error("the breaker stays open after the outage")
		}
	})
}
