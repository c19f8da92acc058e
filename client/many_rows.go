package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// rowReply is the answer or error for a row that was batched with another.
type rowReply struct {
	result *Result
	err    error
}

// AskRow is [Brain.Ask] for row i of a table. If its rows share tasks (see [RowOptions.Together]),
// the task also answers as many of the following rows as it has room for, and the table caches
// their answers for later calls. Each result then reports the traffic and timings of the whole
// task, and the first reports its price. Concurrent calls for such a table take turns.
//
// A sealed Brain answers rows that go together in blocks, and each row has the price of a question.
func (b *Brain) AskRow(ctx context.Context, table *Rows, i int) (*Result, error) {
	if i < 0 || i >= len(table.List) {
		return nil, fmt.Errorf("%w: row %d is not among the %d of Rows.List; ask a table of OpenRows "+
			"with AskStream", ErrUsage, i, len(table.List))
	}

	result, err := b.askRow(ctx, table, i)
	table.List[i].addNotices(result)
	return result, err
}

func (b *Brain) askRow(ctx context.Context, table *Rows, i int) (_ *Result, err error) {
	if !table.together && !b.sharesRow(ctx, table, i) {
		return b.Ask(ctx, table.List[i].Request)
	}

	defer b.client.conn.Closing(ctx, &err)
	if err := table.ahead.asking.LockContext(ctx); err != nil {
		return nil, err
	}
	defer table.ahead.asking.Unlock()

	reply, found := table.ahead.take(b, table, i)
	if !found {
		if err := b.way().askAhead(ctx, table, i); err != nil {
			return nil, err
		}
		reply, _ = table.ahead.take(b, table, i)
	}
	return reply.result, reply.err
}

// sharesRow reports whether a row's task has room for others. Otherwise concurrent calls need not
// take turns, and [Brain.Ask] reports any error.
func (b *Brain) sharesRow(ctx context.Context, table *Rows, i int) bool {
	if b.rowSharing(table) == shareNever {
		return false
	}
	if table.ahead.hasReply(b, i) {
		return true
	}

	places, err := b.StreamPlaces(ctx, table.Stream(), table.List[i].Request)
	return err == nil && places > 1
}

// rowSharing returns the sharing of [Brain.AskRow]. A table that the caller has made has no cache.
func (b *Brain) rowSharing(table *Rows) sharing {
	if table.ahead == nil {
		return shareNever
	}
	return b.sharingOf(new(table.Stream()))
}

// askAhead has one task answer row i and the rows after it.
func (b *Brain) askAhead(ctx context.Context, table *Rows, i int) error {
	if err := b.agreed(); err != nil {
		return err
	}
	_, args, err := b.parse(table.List[i].Request)
	if err != nil {
		return err
	}

	how := b.rowSharing(table)
	layout, err := b.layoutFor(ctx, args, how)
	if err != nil {
		return err
	}
	rows, requests, err := b.alike(table, i, layout.Rows())
	if err != nil {
		return err
	}

	copies := how.copies(layout, len(rows))
	if copies == 0 {
		result, err := b.Ask(ctx, table.List[i].Request)
		table.ahead.put(b, table, i, rowReply{result, err})
		return nil
	}

	replies, err := b.askParsed(ctx, requests, args, copies)
	if err != nil {
		return err
	}
	for k := range replies.List {
		reply := replies.of(k)
		if reply.err == nil {
			reply.result.Place, replies.Cost = k, Cost{}
		}
		table.ahead.put(b, table, rows[k], reply)
	}
	return nil
}

// of returns the reply to request k as a result of its own.
func (r *Replies) of(k int) rowReply {
	reply, result := r.List[k], r.Result
	if reply.Err != nil {
		return rowReply{err: reply.Err}
	}
	result.Answer, result.Precision, result.Reasons = reply.Answer, reply.Precision, reply.Reasons
	result.Notices, result.NotGiven = reply.notices, reply.notGiven
	return rowReply{result: &result}
}

// Tasks returns the number of tasks needed to answer all rows of a table, each of which costs the
// Brain's price. For a sealed Brain it returns the number of questions.
func (b *Brain) Tasks(ctx context.Context, table *Rows) (int, error) {
	return b.StreamTasks(ctx, table.Stream())
}

// StreamTasks is [Brain.Tasks] for a stream, whose rows it reads up to their first error.
func (b *Brain) StreamTasks(ctx context.Context, table Stream) (int, error) {
	tasks, index, segment := 0, table.First-1, b.segment(&table)
	how := b.sharingOf(&table)
	places, room := make(map[string]int), make(map[string]int)
	for row, err := range table.Rows {
		if index++; segment > 0 && index%segment == 0 {
			clear(room)
		}
		if err != nil || ctx.Err() != nil {
			break
		}
		if row.Err != nil {
			continue
		}
		if how == shareNever {
			tasks++
			continue
		}

		_, args, err := b.parseRow(row)
		if err != nil {
			continue
		}

		key := args.String()
		if places[key] == 0 {
			layout, err := b.layoutFor(ctx, args, how)
			if errors.Is(err, ErrUsage) {
				continue
			} else if err != nil {
				return 0, err
			}
			places[key] = layout.Rows()
		}

		if room[key] == 0 {
			tasks, room[key] = tasks+1, places[key]
		}
		room[key]--
	}
	return tasks, nil
}

// alike returns row i and the later valid rows that have the same public arguments and still need
// an answer, up to a limit.
func (b *Brain) alike(
	table *Rows, i, most int,
) (rows []int, requests []*hostcall.Request, err error) {
	first, args, err := b.parseRow(table.List[i])
	if err != nil {
		return nil, nil, err
	}

	answered := table.ahead.wasAsked
	if answered(b, i) { // The caller has begun another pass over the table.
		answered = table.ahead.hasReply
	}

	rows, requests = []int{i}, []*hostcall.Request{first}
	for k := i + 1; k < len(table.List) && len(rows) < most; k++ {
		row := table.List[k]
		if row.Err != nil || answered(b, k) {
			continue
		}
		if request, own, err := b.parseRow(row); err == nil && own.Equal(args) {
			rows, requests = append(rows, k), append(requests, request)
		}
	}
	return rows, requests, nil
}

func (b *Brain) hasPublicFields() bool {
	return slices.ContainsFunc(b.manifest.Request, func(f abi.Field) bool { return f.Public })
}
