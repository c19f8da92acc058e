package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	goruntime "runtime"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
)

// A stream is a pipeline with three stages.
//
//  1. One goroutine reads rows and divides them into jobs, each of which is a task or a block.
//  2. Each job has a goroutine, which sends the rows and then decrypts and decodes the answers.
//  3. The caller's goroutine passes the answers on in the order of the rows.
//
// A job leaves the window of concurrent calls before it decrypts anything, so the next call does
// not wait for a score. Memory is bounded by two backlogs. If too many jobs wait to be decoded, the
// first stage continues when one of them has used up its padded time, which is the same for all
// scores. If too many rows wait for the caller, it continues when the caller does. That is the only
// way in which the caller's work can delay a call.

const (
	// decodeBacklog is the number of jobs that may wait to be decoded, unless they could have more
	// than decodeBacklogRows.
	decodeBacklog, decodeBacklogRows = 8, 1 << 15
	// outputBacklog is the number of rows that may wait for the caller, beyond those of running jobs.
	// It is raised to hold two blocks.
	outputBacklog = 8192
	// Rows with the same public arguments share a task only within a segment of this many rows. With a
	// journal the segments are shorter, because answers are passed on only between tasks.
	segmentRows, journaledSegmentRows = 1 << 16, 1 << 11
)

// A Stream is a table of any length for [Brain.AskStream].
type Stream struct {
	// Rows yields the rows. An error ends the table, after the rows before it were answered.
	Rows iter.Seq2[Row, error]
	// First is the index in the table of the first of Rows, and Count is their number, or 0 if it is
	// unknown. A long table is spread over more members of a seal.
	First, Count int
	// Together and Alone are as in [RowOptions]. With a Session, rows share tasks only by Together.
	Together, Alone bool
	// Precise, with Together, gives a public Brain's tasks only as many rows as a free table has by
	// default. The stated error of a shared task then does not depend on the number of its rows, so
	// they may come from different callers.
	Precise bool
	// Journal, if not empty, is a name of letters and digits under which the client's store records
	// each task or block, from before its payment until OnAnswers has returned for its rows. If a
	// stream with the same Journal continues at the first row that OnAnswers did not accept, it
	// fetches the recorded answers again without paying for them.
	Journal string
	// JournalDir, if not empty, is a directory that holds the journal instead of the store. A client
	// with the same identity but another store can then continue the stream. If it cannot decrypt a
	// recorded answer, it sends the event "pay again", and reports those rows in [Cost.Lost].
	// Unless its storage is trusted, tables with different rows need different names in Journal.
	JournalDir string
	// Controls, if not nil, are at least 32 known rows, some of which are hidden in each block of
	// sealed exact trees or a sealed linear model. They count and cost as questions. If one gets
	// another answer than before, the stream ends with [ErrVerification], without that block's
	// answers. That is the only way in which a score changes the calls.
	Controls []Control
	// Closing Stop ends the stream with [context.Canceled] once the running tasks or blocks are
	// answered. Canceling the context loses their answers.
	Stop <-chan struct{}
	// OnAnswers receives all rows in order, on the caller's goroutine. An error ends the stream.
	//
	// Nodes notice if it falls thousands of rows behind, or ends the stream, so neither may depend on
	// an answer.
	OnAnswers func([]RowAnswer) error
	// OnProgress, if not nil, receives the number of rows that are done, on the same goroutine.
	OnProgress func(done int)
	// Session, if not nil, is an open session of this Brain, or of the one whose [Brain.Paying] has
	// returned it.
	Session *Session
	// Failover makes a sealed Brain pay a second member within seconds if the first fails, instead of
	// waiting for it. Each payment that buys no answer, also because ctx has ended, is reported by the
	// event "loss", and in the Cost of any later answer. A member can cause 16 losses, and one more
	// each hour, before it is no longer paid. Calls share their payments, so a Cost has no receipt.
	//
	// It applies only with a Session and a Count of 1 to [FailoverRowsMax], and without a Journal or
	// Controls.
	Failover bool
	// Withdrawn, if not nil, reports whether nobody needs the row with an index any more. It is called
	// concurrently, for the last time just before the row's payment is signed, and must not change its
	// result back to false. A withdrawn row that was not paid for gets [ErrNotAsked], and the stream
	// continues. A public Brain's task is dropped only if all of its rows are withdrawn.
	//
	// Nodes notice a withdrawal, so it must not depend on an answer. It excludes a Journal, Controls
	// and language Brains.
	Withdrawn func(index int) bool
	// OnQuote, if not nil, receives the evidence of each answered row before OnAnswers receives that
	// row, also if the row is refused or damaged. It is called concurrently. An error ends the stream,
	// and the row gets no answer although it was paid for.
	//
	// It needs [GarbledAlways] and requests in JSON, and excludes a Journal. Each row then has a call
	// of its own. Nodes notice the time that it takes, so that must not depend on a quote's result.
	OnQuote func(index int, q *Quote) error
}

// FailoverRowsMax is the most rows of a [Stream] with failover.
const FailoverRowsMax = 256

// failsOver reports whether Failover applies.
func (s *Stream) failsOver() bool {
	return s.Failover && s.Session != nil && s.Count > 0 && s.Count <= FailoverRowsMax &&
		s.Journal == "" && s.Controls == nil
}

// A RowAnswer is the outcome of one row of a [Stream].
type RowAnswer struct {
	Row Row
	// Result is nil if Err says why there is no answer.
	Result *Result
	Err    error
	// Cost is the row's part of the table's cost. A row that the Brain refused has one too.
	Cost Cost
	// Controls is the number of controls that were checked in a block, if this is its first row.
	Controls int
	// ControlIndices has their positions in [Stream.Controls]. Other blocks may repeat them, and only
	// distinct controls count as evidence against a changed model.
	ControlIndices []int

	// quote is set until it has been passed to [Stream.OnQuote].
	quote *Quote
}

// AskStream asks about the rows of a table, with several tasks or blocks under way at once, and in
// constant memory. It spreads blocks over the members of a seal, and waits for one that restarts.
//
// A row that is invalid, or that the Brain refuses, does not end the table. A failed task does,
// whichever rows it had. Without a journal, a sealed Brain or a Session may have answered later
// rows; they are passed on too, and earlier rows without an answer have [ErrNotAsked].
func (b *Brain) AskStream(ctx context.Context, table Stream) (err error) {
	defer b.client.conn.Closing(ctx, &err)
	if table.Rows == nil || table.OnAnswers == nil {
		return fmt.Errorf("%w: a Stream needs Rows and OnAnswers", ErrUsage)
	} else if table.Session != nil && table.Session.brain.mu != b.mu {
		return fmt.Errorf("%w: the Stream has the Session of another Brain", ErrUsage)
	}
	if table.Withdrawn != nil && (table.Journal != "" || table.Controls != nil || b.language != nil) {
		return fmt.Errorf("%w: Withdrawn excludes a Journal, Controls and language Brains", ErrUsage)
	}
	if err := b.checkQuoting(table); err != nil {
		return err
	}
	table.Session.noteStream(table.Count)

	s := &stream{Stream: table, brain: b, decoding: ctxmutex.NewCounting(goruntime.GOMAXPROCS(0))}
	s.changed.L, s.segment = &s.mu, b.segment(&table)
	controls, err := b.parseControls(ctx, table)
	if err != nil {
		return err
	}
	log, err := b.client.openJournal(table)
	if err != nil {
		return err
	}
	defer log.Close()
	s.planner = b.way().newPlanner(table, log, controls)
	pool := newWarmPool()
	defer pool.close(context.WithoutCancel(ctx))
	if table.Session != nil {
		pool = table.Session.pool
		defer pool.reused.Store(true)
	}
	ctx = context.WithValue(ctx, warmPoolKey{}, pool)
	s.wg.Go(func() {
		err := s.plan(ctx)
		s.update(func() { s.planned, s.planErr = true, err })
		// Nodes see the planner close, so that must not wait for the answers.
		s.update(func() {
			for s.calling > 0 {
				s.changed.Wait()
			}
		})
		s.planner.close(ctx)
	})
	err = s.deliver(ctx, log)
	s.update(func() { s.failed = true })
	s.wg.Wait()
	return cmp.Or(err, s.planErr)
}

// A jobPlanner divides the rows of a stream into jobs. Only one goroutine calls its methods, but
// the jobs run concurrently.
type jobPlanner interface {
	// window returns the number of jobs that may make calls at once.
	window() int
	// pause waits until the running jobs allow the next one to be planned.
	pause(ctx context.Context)
	// lookahead returns the number of valid rows that plan needs to see, from a row on.
	lookahead(ctx context.Context, first *streamRow) (int, error)
	// plan returns the job for the first n of some valid rows with the same public arguments. If other
	// jobs are running, it may return [exchange.ErrBusy].
	plan(ctx context.Context, rows []*streamRow, busy bool) (n int, _ job, _ error)
	close(ctx context.Context)
}

// A job makes the calls for its rows. With an error, the parts cover only the first of them.
type job func(ctx context.Context) ([]part, error)

// A part decrypts and decodes the answers to the next rows of a job.
type part func(ctx context.Context) ([]RowAnswer, error)

// A streamRow is a row on its way through a stream.
type streamRow struct {
	RowAnswer

	index   int
	request *hostcall.Request
	args    abi.Args
	// The stream's mutex guards the rest. last is the index of the last row of the same job. A row
	// that is done has a failure if its job ended without an answer to it.
	last    int
	done    bool
	failure error
}

// stream is the state of one call of [Brain.AskStream].
type stream struct {
	Stream

	brain   *Brain
	planner jobPlanner
	// segment is that of [Brain.segment].
	segment int
	// decoding bounds the jobs that decode at once.
	decoding ctxmutex.Mutex
	wg       sync.WaitGroup

	mu      sync.Mutex
	changed sync.Cond
	// rows have been read but not delivered.
	rows []*streamRow
	// calling counts the jobs that make calls, and running those that have not ended. ready counts the
	// rows of ended jobs that were not delivered, and delivered the others.
	calling, running, ready, delivered int
	// failed stops the first stage, which then sets planned and planErr.
	failed, planned bool
	planErr         error
}

// update changes the state under the mutex.
func (s *stream) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

// plan is the first stage. It returns when all rows have a job, or no further job may start.
func (s *stream) plan(ctx context.Context) error {
	next, stop := iter.Pull2(s.Rows)
	defer stop()
	q := rowQueue{stream: s, next: next, index: s.First}
	for {
		rows, err := q.fill(ctx)
		if len(rows) == 0 || err != nil {
			return cmp.Or(err, q.err)
		}
		s.planner.pause(ctx)
		calling, ok := s.awaitRoom(rows[0].index)
		if err := s.interrupted(ctx); err != nil || !ok {
			return err
		}
		n, send, err := s.planner.plan(ctx, rows, calling > 0)
		if errors.Is(err, exchange.ErrBusy) {
			s.update(func() {
				for s.calling >= calling {
					s.changed.Wait()
				}
			})
			continue
		}
		if err != nil {
			return err
		}
		rows = slices.Clone(rows[:n])
		q.remove(rows)
		s.update(func() {
			s.calling++
			s.running++
			for _, row := range rows {
				row.last = rows[n-1].index
			}
		})
		s.wg.Go(func() { s.run(ctx, rows, send) })
	}
}

// interrupted returns an error if the caller has stopped the stream.
func (s *stream) interrupted(ctx context.Context) error {
	select {
	case <-s.Stop:
		return context.Canceled
	default:
		return ctx.Err()
	}
}

// segment returns the number of consecutive rows among which a job may choose, or 0 if it takes the
// next ones.
func (b *Brain) segment(s *Stream) int {
	switch {
	case !b.hasPublicFields() || b.sealed != nil && !s.Together:
		return 0
	case s.Journal != "": // It may have shared tasks, even if the new ones are not.
		return journaledSegmentRows
	case s.Together || b.sharingOf(s) != shareNever:
		return segmentRows
	}
	return 0
}

// awaitRoom waits until a job may start at a row, and returns the number of jobs that make calls.
// It reports false if the stream has failed.
func (s *stream) awaitRoom(index int) (calling int, ok bool) {
	window, size := s.planner.window, 1
	if s.Together {
		size = s.brain.BlockRows()
	}
	jobs, rows := min(decodeBacklog, decodeBacklogRows/size), max(outputBacklog, 2*size)
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.failed && (s.calling >= window() || s.running >= window()+jobs ||
		s.calling >= s.Session.jobsMax(s.Count) ||
		s.ready > rows+s.segment && s.rows[0].index < index) {
		s.changed.Wait()
	}
	return s.calling, !s.failed
}

// run is the second stage for one job.
func (s *stream) run(ctx context.Context, rows []*streamRow, send job) {
	parts, failure := send(ctx)
	s.update(func() { s.calling, s.failed = s.calling-1, s.failed || failure != nil })
	// These answers are paid for, so they are decoded even if the caller has given up.
	ctx = context.WithoutCancel(ctx)
	_ = s.decoding.LockContext(ctx)
	var answers []RowAnswer
	for _, open := range parts {
		opened, err := open(ctx)
		if err == nil {
			opened, err = s.passQuotes(rows[len(answers):], opened)
		}
		if answers = append(answers, opened...); err != nil {
			failure = err
			break
		}
	}
	s.decoding.Unlock()
	s.update(func() {
		s.running, s.ready, s.failed = s.running-1, s.ready+len(rows), s.failed || failure != nil
		for i, row := range rows {
			if row.done, row.request = true, nil; i < len(answers) {
				answers[i].Row = row.Row
				row.Row.addNotices(answers[i].Result)
				row.RowAnswer = answers[i]
			} else {
				row.failure = failure
			}
		}
	})
}

// deliver is the third stage. It returns a failed verification, or else the error of the first
// row that was not answered.
func (s *stream) deliver(ctx context.Context, log *journal.Journal) error {
	for ended := false; !ended; {
		var rows []*streamRow
		var done int
		rows, done, ended = s.take()
		if s.OnProgress != nil && done > 0 {
			s.OnProgress(done)
		}
		chargeSkipped(ctx, log, rows)
		if err := s.pass(rows); err != nil {
			return err
		}
		if len(rows) > 0 {
			log.Forget(rows[len(rows)-1].index + 1)
		}
		s.update(func() {
			clear(s.rows[:len(rows)])
			s.rows, s.ready, s.delivered = s.rows[len(rows):], s.ready-len(rows), s.delivered+len(rows)
		})
	}
	var failure error
	last := 0
	for i, row := range s.rows {
		switch {
		case row.failure != nil || !row.done:
			// A member must not be able to hide a failed check behind the failure of an earlier block.
			if failure == nil || errors.Is(row.failure, ErrVerification) {
				failure = row.failure
			}
			row.Err = ErrNotAsked
		case row.Result != nil || errors.Is(row.Err, ErrNoAnswer):
			last = i + 1
		}
	}
	if s.brain.sealed == nil && s.Session == nil || log != nil {
		return failure
	}
	return errors.Join(failure, s.pass(s.rows[:last]))
}

// take waits for rows that can be delivered, and returns them with the number of all rows that are
// done. ended reports that no job is left.
func (s *stream) take() (rows []*streamRow, done int, ended bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ready := s.ready; ; s.changed.Wait() {
		reach := -1
		for i, row := range s.rows {
			if !row.done || row.failure != nil {
				break
			}
			// A resumed stream could not repeat a job that began before its first row.
			if reach = max(reach, row.last); reach <= row.index || s.Journal == "" || s.segment == 0 {
				rows = s.rows[:i+1]
			}
		}
		if ended = s.planned && s.running == 0; ended || len(rows) > 0 || s.ready != ready {
			if len(rows) == 0 && (ended || s.failed) {
				return nil, 0, ended
			}
			return rows, s.delivered + s.ready, ended
		}
	}
}

func (s *stream) pass(rows []*streamRow) error {
	if len(rows) == 0 {
		return nil
	}
	answers := make([]RowAnswer, len(rows))
	for i, row := range rows {
		answers[i] = row.RowAnswer
	}
	return s.OnAnswers(answers)
}
