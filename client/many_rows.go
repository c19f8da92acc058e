package client

import "context"

// rowReply is the answer to a row that was asked about with another one, or why there is none.
type rowReply struct {
	result *Result
	err    error
}

// AskRow is [Brain.Ask] for row i of a table. If the table was read to be asked about together
// ([RowOptions]), the task answers the rows behind it, too, as many as the Brain has room for, and
// their answers are kept until they are asked for. Each has the bytes and times of the whole task,
// and the first answer its price. A table is not safe for concurrent use then.
func (b *Brain) AskRow(ctx context.Context, table *Rows, i int) (*Result, error) {
	request := table.List[i].Request
	if !table.together {
		return b.Ask(ctx, request)
	}
	if reply, ok := table.ahead[i]; ok {
		delete(table.ahead, i)
		return reply.result, reply.err
	}
	places, err := b.Places(ctx, request)
	if err != nil {
		return nil, err
	}
	if places == 1 {
		return b.Ask(ctx, request)
	}
	rows, requests, err := b.alike(table, i, places)
	if err != nil {
		return nil, err
	}
	// This comes first, so that the time until the next task does not show which rows were answered.
	notices, notGiven := make([][]string, len(requests)), make([]*NotGiven, len(requests))
	for k, request := range requests {
		notices[k], notGiven[k] = b.Notices(request), b.NotGiven(request)
	}
	replies, err := b.AskMany(ctx, requests)
	if err != nil {
		return nil, err
	}
	for k, reply := range replies.List {
		if reply.Err != nil {
			table.ahead[rows[k]] = rowReply{err: reply.Err}
			continue
		}
		result := replies.Result
		result.Answer, result.Precision, result.Place = reply.Answer, reply.Precision, k
		result.Notices, result.NotGiven = notices[k], notGiven[k]
		table.ahead[rows[k]] = rowReply{result: &result}
		replies.Cost = Cost{}
	}
	first := table.ahead[i]
	delete(table.ahead, i)
	return first.result, first.err
}

// Tasks counts the tasks that asking about all rows of a table takes: each has the Brain's price.
func (b *Brain) Tasks(ctx context.Context, table *Rows) (int, error) {
	if !table.together {
		return table.Requests(), nil
	}
	tasks, room := 0, make(map[string]int)
	for _, row := range table.List {
		if row.Err != nil {
			continue
		}
		_, args, err := b.parse(row.Request)
		if err != nil {
			return 0, err
		}
		if room[args.String()] == 0 {
			tasks++
			if room[args.String()], err = b.Places(ctx, row.Request); err != nil {
				return 0, err
			}
		}
		room[args.String()]--
	}
	return tasks, nil
}

// alike returns row i of a table and those behind it that have its public arguments and were not
// answered yet, at most so many.
func (b *Brain) alike(table *Rows, i, most int) (rows []int, requests [][]byte, err error) {
	_, args, err := b.parse(table.List[i].Request)
	if err != nil {
		return nil, nil, err
	}
	for k := i; k < len(table.List) && len(rows) < most; k++ {
		row := table.List[k]
		if _, answered := table.ahead[k]; answered || row.Err != nil {
			continue
		}
		if _, own, err := b.parse(row.Request); err == nil && own.Equal(args) {
			rows, requests = append(rows, k), append(requests, row.Request)
		}
	}
	return rows, requests, nil
}
