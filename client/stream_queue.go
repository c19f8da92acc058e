package client

import (
	"context"
	"slices"

	"github.com/cerberus-host/cerberus/host/hostcall"
)

// A rowQueue reads the rows of a stream, and holds the valid ones that have no job yet.
type rowQueue struct {
	stream *stream
	next   func() (Row, error, bool)
	// index is that of the next row to read.
	index   int
	waiting []*streamRow
	// ended reports that all rows were read, or that err has ended the reading.
	ended bool
	err   error
}

// fill returns the first waiting row and those after it with the same public arguments, as far as
// the next job needs to know them. It returns none at the end of the table.
func (q *rowQueue) fill(ctx context.Context) ([]*streamRow, error) {
	s := q.stream
	for len(q.waiting) == 0 && !q.ended {
		if q.read(); len(q.waiting) > 0 {
			break
		}
		// Invalid rows need no job, but they wait for the caller like others.
		if _, ok := s.awaitRoom(q.index); !ok || s.interrupted(ctx) != nil {
			return nil, s.interrupted(ctx)
		}
	}
	if len(q.waiting) == 0 {
		return nil, nil
	}
	first := q.waiting[0]
	most, err := s.planner.lookahead(ctx, first)
	if err != nil {
		return nil, err
	}
	end := first.index + segmentRows
	if n := s.segment; n > 0 {
		end = (first.index/n + 1) * n
	}
	var alike []*streamRow
	for i := 0; len(alike) < most; i++ {
		for i == len(q.waiting) && !q.ended && q.index < end {
			q.read()
		}
		if i == len(q.waiting) {
			break
		}
		if q.waiting[i].args.Equal(first.args) {
			alike = append(alike, q.waiting[i])
		}
	}
	return alike, nil
}

// read reads and parses one row.
func (q *rowQueue) read() {
	source, err, ok := q.next()
	if q.ended, q.err = !ok || err != nil, err; q.ended {
		return
	}
	s, row := q.stream, &streamRow{index: q.index}
	q.index++
	if source.Err == nil {
		row.request, row.args, err = s.brain.parseRow(source)
		source.Err = inputProblem(err)
	}
	if row.Row, row.Err, row.done = source, source.Err, source.Err != nil; !row.done {
		q.waiting = append(q.waiting, row)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rows = append(s.rows, row); row.done {
		s.ready++
		s.changed.Broadcast()
	}
}

// remove removes the rows of a job, which are in order.
func (q *rowQueue) remove(rows []*streamRow) {
	q.waiting = slices.DeleteFunc(q.waiting, func(row *streamRow) bool {
		if len(rows) == 0 || row != rows[0] {
			return false
		}
		rows = rows[1:]
		return true
	})
}

// requestsOf returns the parsed requests of some rows.
func requestsOf(rows []*streamRow) []*hostcall.Request {
	requests := make([]*hostcall.Request, len(rows))
	for i, row := range rows {
		requests[i] = row.request
	}
	return requests
}
