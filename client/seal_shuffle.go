package client

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
)

// A block under a renewed key has its rows in a secret order. A member can put a part of the key
// into a slot, but does not learn whose decision shows it, nor which slots have controls.

// shuffled reports whether the question's rows are in a secret order.
func (q *sealedQuestion) shuffled() bool { return q.Rows > 0 && !q.key.seed.IsZero() }

// arrange sets q.slots, and returns the rows in the order of their slots.
func (b *Brain) arrange(q *sealedQuestion) (_ []*encoded, err error) {
	n := len(q.rows)
	random := b.randomFor(q.keys, q.nonce, fmt.Sprint("order ", n), nil)
	if q.slots, err = permute(n, n*count(q.shuffled()), random); err != nil {
		return nil, err
	}
	arranged := make([]*encoded, n)
	for i, slot := range q.slots {
		arranged[slot] = q.rows[i]
	}
	return arranged, nil
}

// permute returns the numbers below n after the first k steps of a Fisher-Yates shuffle. Journals
// depend on the result, so it does not use package rand, whose algorithms may change.
func permute(n, k int, random io.Reader) ([]int, error) {
	order, words := make([]int, n), make([]byte, 8*k)
	if _, err := io.ReadFull(random, words); err != nil {
		return nil, fmt.Errorf("shuffle the rows: %w", err)
	}
	for i := range order {
		order[i] = i
	}
	for i := range k {
		j := i + int(binary.LittleEndian.Uint64(words[8*i:])%uint64(n-i)) // The bias is below n/2^64.
		order[i], order[j] = order[j], order[i]
	}
	return order, nil
}

// resize makes the block count the questions that a member was paid for, which are fewer than
// planned if a quota or a balance has shrunk. A member answers the first slots of a block, so a
// shuffled block is encrypted again, with a new nonce and only the rows that fit.
func (q *streamBlock) resize(ctx context.Context, questions int) error {
	if questions == q.Rows || !q.shuffled() {
		q.Rows = questions
		return nil
	}
	t, e := q.table, &q.entry
	q.forfeit(fmt.Sprintf("member %s did not answer", e.Member))
	t.brain.revokeInputs(ctx, q.sealedQuestion)
	// The share of controls is the planned one, however often a member changes the size.
	slots := len(q.offered) + q.plannedControls
	e.Controls = min(questions-1, (q.plannedControls*min(questions, slots)+slots-1)/slots)
	q.Rows, q.size = questions, min(len(q.offered), questions-e.Controls)
	q.Inputs, q.inputs, q.uploaded, q.repeats = nil, nil, nil, true
	fresh, err := t.journal.newEntry(q.size)
	if err != nil {
		return err
	}
	e.Nonce, e.Size, e.Question = fresh.Nonce, fresh.Size, fresh.Question
	defer t.brain.client.releaseKeys(ctx, q.key)
	if err := q.chooseKey(ctx, false); err != nil {
		return err
	}
	return q.prepare(ctx)
}
