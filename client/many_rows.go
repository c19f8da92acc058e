package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// rowReply is the answer or error for a row that was batched with another.
type rowReply struct {
	result *Result
	err    error
}

// AskRow is [Brain.Ask] for row i of a table. If the table was read with [RowOptions.Together], the
// task also answers as many of the following rows as the Brain has room for, and the table caches
// their answers for later calls. Each result then reports the traffic and timings of the whole
// task, and the first reports its price. Such a table is not safe for concurrent use.
//
// A sealed Brain answers such rows in blocks, and each row has the price of a question.
func (b *Brain) AskRow(ctx context.Context, table *Rows, i int) (*Result, error) {
	if i < 0 || i >= len(table.List) {
		return nil, fmt.Errorf("%w: row %d is not among the %d of Rows.List; ask a table of OpenRows "+
			"with AskStream", ErrUsage, i, len(table.List))
	}

	result, err := b.askRow(ctx, table, i)
	table.List[i].addNotices(result)
	return result, err
}

func (b *Brain) askRow(ctx context.Context, table *Rows, i int) (*Result, error) {
	if !table.together {
		return b.Ask(ctx, table.List[i].Request)
	}
	if _, ok := table.ahead[i]; !ok {
		if err := b.way().askAhead(ctx, table, i); err != nil {
			return nil, err
		}
	}
	reply := table.ahead[i]
	delete(table.ahead, i)
	return reply.result, reply.err
}

// askAhead has one task answer row i and the rows after it.
func (b *Brain) askAhead(ctx context.Context, table *Rows, i int) error {
	places, err := b.Places(ctx, table.List[i].Request)
	if err != nil {
		return err
	}
	if places == 1 {
		result, err := b.Ask(ctx, table.List[i].Request)
		table.ahead[i] = rowReply{result, err}
		return nil
	}
	rows, requests, err := b.alike(table, i, places)
	if err != nil {
		return err
	}
	replies, err := b.AskMany(ctx, requests)
	if err != nil {
		return err
	}
	for k := range replies.List {
		reply := replies.of(k)
		if table.ahead[rows[k]] = reply; reply.err == nil {
			reply.result.Place, replies.Cost = k, Cost{}
		}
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
	return b.StreamTasks(ctx, Stream{Rows: table.All(0), Together: table.together})
}

// StreamTasks is [Brain.Tasks] for a stream, whose rows it reads up to their first error.
func (b *Brain) StreamTasks(ctx context.Context, table Stream) (int, error) {
	tasks, index, segment := 0, table.First-1, b.segment(&table)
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
		if !table.Together || b.sealed != nil {
			tasks++
			continue
		}
		args, err := b.argumentsOf(row.Request)
		key := args.String()
		if err == nil && places[key] == 0 {
			if places[key], err = b.Places(ctx, row.Request); err != nil && !errors.Is(err, ErrUsage) {
				return 0, err
			}
		}
		if err != nil { // The request is invalid.
			continue
		}
		if room[key] == 0 {
			tasks, room[key] = tasks+1, places[key]
		}
		room[key]--
	}
	return tasks, nil
}

// alike returns row i and the later unanswered rows with the same public arguments, up to a limit.
func (b *Brain) alike(table *Rows, i, most int) (rows []int, requests [][]byte, err error) {
	args, err := b.argumentsOf(table.List[i].Request)
	if err != nil {
		return nil, nil, err
	}
	for k := i; k < len(table.List) && len(rows) < most; k++ {
		row := table.List[k]
		if _, answered := table.ahead[k]; k > i && (answered || row.Err != nil) {
			continue
		}
		if own, err := b.argumentsOf(row.Request); err == nil && own.Equal(args) {
			rows, requests = append(rows, k), append(requests, row.Request)
		}
	}
	return rows, requests, nil
}

// argumentsOf returns the public arguments of a row. It parses the row only if there can be any.
func (b *Brain) argumentsOf(request []byte) (abi.Args, error) {
	if !b.hasPublicFields() {
		return nil, nil
	}
	return b.PublicArguments(request)
}

func (b *Brain) hasPublicFields() bool {
	return slices.ContainsFunc(b.manifest.Request, func(f abi.Field) bool { return f.Public })
}
