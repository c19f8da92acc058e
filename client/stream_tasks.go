package client

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// tasksAtOnce is the number of a table's tasks that are under way at once.
const tasksAtOnce = 4

// publicStream sends the rows of a stream as tasks.
type publicStream struct {
	brain   *Brain
	sharing sharing
	journal *journal.Journal
	// store is the result of [journal.Journal.StoreID].
	store string
	// withdrawn is [Stream.Withdrawn].
	withdrawn func(index int) bool

	mu sync.Mutex
	// unconfirmed has the tasks that the journal may still need, by the index of their first row.
	unconfirmed map[int][]byte
	// rowsMax is the most rows that one of them has had.
	rowsMax int
}

// window is 1 for tasks that need much memory, and where a failure would lose the later answers
// although they were paid for.
func (p *publicStream) window() int {
	b := p.brain
	if b.language != nil || b.manifest.NeedsRerun() ||
		p.journal == nil && (b.price != "" || p.sharing == shareNever) {
		return 1
	}
	return tasksAtOnce
}

func (*publicStream) pause(context.Context) {}

func (p *publicStream) lookahead(ctx context.Context, first *streamRow) (int, error) {
	layout, err := p.brain.layoutFor(ctx, first.args, p.sharing)
	if err != nil {
		return 0, err
	}

	// An earlier run may have had another layout.
	return max(layout.Rows(), p.journal.SizeAt(first.index)), nil
}

func (p *publicStream) plan(ctx context.Context, rows []*streamRow, _ bool) (int, job, error) {
	if p.brain.language != nil {
		return 1, func(ctx context.Context) ([]part, error) { return p.askLanguage(ctx, rows[0]) }, nil
	}
	if err := p.brain.agreed(); err != nil {
		return 0, nil, err
	}
	layout, err := p.brain.layoutFor(ctx, rows[0].args, p.sharing)
	if err != nil {
		return 0, nil, err
	}

	entry, n, found := p.journal.Find(len(rows), func(i int) int { return rows[i].index })
	if !found {
		n = min(n, layout.Rows())
	}

	return n, func(ctx context.Context) ([]part, error) {
		if p.allWithdrawn(rows[:n]) {
			return []part{skip(n)}, nil
		}

		parts, err := p.run(ctx, rows[:n], layout, entry, found)
		if errors.Is(err, errWithdrawn) {
			return []part{skip(n)}, nil
		}
		return parts, err
	}, nil
}

// run resumes the task of a journal entry that was found, or else has new tasks answer the rows.
func (p *publicStream) run(
	ctx context.Context, rows []*streamRow, layout stated.Layout, entry journal.Entry, found bool,
) ([]part, error) {
	b := p.payingFor(rows)
	if found {
		// A recorded task that has failed or was canceled stays so, and was refunded.
		answers, err := p.resume(ctx, b, rows, &entry)
		if !errors.As(err, new(endedError)) {
			return partsOf(answers, err)
		}
	}

	var parts []part
	for chunk := range slices.Chunk(rows, layout.Rows()) {
		answers, err := p.runNew(ctx, b, chunk, layout, entry)
		if err != nil {
			return nil, err
		}

		parts = append(parts, answers)
		entry = journal.Entry{} // The first task accounts for the lost payments.
	}
	return parts, nil
}

// resume continues the task of a journal entry, with the layout that it had. The error is an
// [endedError] if the rows need a new task; a lost payment is then added to the entry.
func (p *publicStream) resume(
	ctx context.Context, b *Brain, rows []*streamRow, entry *journal.Entry,
) (answers part, err error) {
	how := shareFully
	if entry.Size == 1 && entry.Copies == 0 && (!entry.Key.IsZero() || b.manifest.Bootstraps() &&
		p.sharing != shareFully) {
		how = shareNever
	}
	layout, err := b.layoutFor(ctx, rows[0].args, how)
	if err != nil {
		return nil, err
	}

	if reason := p.cannotResume(*entry, layout); reason != "" {
		if entry.Price != "" {
			entry.Lost, entry.LostPrice = entry.Lost+1, entry.LostPrice+entry.Amount()
			b.client.conn.Emit(ctx, journal.PayAgain(len(rows), rows[0].index, reason))
		}
		return nil, endedError{errors.New(reason)}
	}

	if !entry.Unchecked {
		b = b.underCheckedKey()
	}
	o := taskOptions{journaled: journaled{entry: *entry, resumed: true}}
	o.copies = layout.With(entry.Copies).Packed(len(rows))
	answers, err = p.runTask(ctx, b, rows, o)

	// Earlier releases did not record which Plan a single row had. Nothing is sent for their tasks.
	isAmbiguous := entry.Size == 1 && entry.Copies == 0 && o.copies > 0 && !b.manifest.Bootstraps()
	if isAmbiguous && errors.As(err, new(endedError)) {
		o.copies = 0
		return p.runTask(ctx, b, rows, o)
	}
	return answers, err
}

func partsOf(one part, err error) ([]part, error) {
	if err != nil {
		return nil, err
	}
	return []part{one}, nil
}

// runNew has a new task answer some rows. Its journal entry replaces old.
func (p *publicStream) runNew(
	ctx context.Context, b *Brain, rows []*streamRow, layout stated.Layout, old journal.Entry,
) (part, error) {
	index := rows[0].index
	o := taskOptions{copies: p.sharing.copies(layout, len(rows))}
	o.entry = journal.Entry{
		Size: len(rows), Store: p.store, Price: b.price, Lost: old.Lost, LostPrice: old.LostPrice,
		Unchecked: b.attest.unchecked(), Copies: o.copies,
	}
	if err := p.journal.SetNonce(index, &o.entry); err != nil {
		return nil, err
	}

	if p.journal != nil {
		o.record = func(entry journal.Entry) error { return p.journal.Write(index, entry) }
	}
	return p.runTask(ctx, b, rows, o)
}

// runTask runs and settles one task, and returns the part that opens it.
func (p *publicStream) runTask(
	ctx context.Context, b *Brain, rows []*streamRow, o taskOptions,
) (part, error) {
	task, err := b.runTask(ctx, requestsOf(rows), rows[0].args, o)
	if err != nil {
		return nil, err
	}

	b.client.settle(ctx, task.Task, &task.Cost)
	if task.Lost = o.entry.Lost; task.Lost > 0 {
		task.Price = (voucher.Amount(task.Price) + o.entry.LostPrice).String()
	}

	p.confirm(ctx, rows[0].index, len(rows), task.sent.unconfirmed)
	return func(ctx context.Context) ([]RowAnswer, error) { return p.open(ctx, task) }, nil
}

// cannotResume returns why the rows of a journal entry need a new task, or "".
func (p *publicStream) cannotResume(entry journal.Entry, layout stated.Layout) string {
	recorded := layout.With(entry.Copies)

	switch {
	case entry.Store != p.store:
		return "the key of their task is in another --home"
	case entry.Unchecked && !p.brain.attest.unchecked():
		// Others may write to the journal, so it must not move checked rows to the unchecked key.
		return "they were asked with --attest=none or later, which use another key"
	case entry.Size > recorded.Places/recorded.Copies,
		entry.Size > layout.Rows() && !entry.Key.IsZero():
		return "their entry in the journal is corrupt"
	case entry.Copies > 1 && entry.Key.IsZero():
		// Only a wrapped key binds the copies. Other copies would open further means of one task.
		return "their entry in the journal is corrupt"
	case recorded.Copies < layout.Copies && !entry.Key.IsZero():
		// Without a key it is the entry of a release that had no copies, and nothing is sent for it.
		return "their task has too few copies of each row for the Brain's limit of the error"
	default:
		return ""
	}
}

// confirm notes a task, and lets the cluster discard those whose rows must have been delivered,
// because they are further back than any backlog. The time of that call does not depend on the
// caller.
func (p *publicStream) confirm(ctx context.Context, index, rows int, task []byte) {
	if task == nil {
		return
	}

	p.mu.Lock()
	p.unconfirmed[index], p.rowsMax = task, max(p.rowsMax, rows)

	// A free task need not wait for a slow caller: a later run can repeat it.
	backlog := (tasksAtOnce + decodeBacklog + 1) * p.rowsMax
	if p.brain.price != "" {
		backlog += outputBacklog + 2*journaledSegmentRows
	}

	var batch [][]byte
	for first, id := range p.unconfirmed {
		if first < index-backlog {
			batch = append(batch, id)
			delete(p.unconfirmed, first)
		}
	}
	p.mu.Unlock()

	p.brain.client.confirm(ctx, batch...)
}

// open returns the answers of a task. The first result reports the task's price.
func (p *publicStream) open(ctx context.Context, task *finishedTask) ([]RowAnswer, error) {
	replies, err := p.brain.openTask(ctx, task)
	if err != nil {
		return nil, err
	}
	answers := make([]RowAnswer, len(replies.List))
	answers[0].Cost = replies.Cost
	for i := range answers {
		reply := replies.of(i)
		if answers[i].Result, answers[i].Err = reply.result, reply.err; reply.err == nil {
			reply.result.Place, replies.Cost = i, Cost{}
		}
	}
	return answers, nil
}

// askLanguage asks a language Brain about one row. The row is refused if this client, and not a
// node, is the source of the error.
func (p *publicStream) askLanguage(ctx context.Context, row *streamRow) ([]part, error) {
	result, err := p.brain.Ask(ctx, row.Row.Request)
	answer := RowAnswer{Result: result, Err: err}
	switch {
	case err == nil:
		answer.Cost = result.Cost
	case ctx.Err() != nil || errors.As(err, new(*RPCError)) || errors.Is(err, ErrPrice),
		errors.Is(err, ErrVerification), errors.Is(err, ErrUnreachable),
		!errors.Is(err, ErrUsage) && !errors.Is(err, ErrRefused) && !errors.Is(err, ErrNoAnswer):
		return nil, err
	}
	return []part{func(context.Context) ([]RowAnswer, error) { return []RowAnswer{answer}, nil }}, nil
}

func (*publicStream) close(context.Context) {}

// endedError is the error of a task that has failed or was canceled.
type endedError struct{ error }

func (e endedError) Unwrap() error { return e.error }
