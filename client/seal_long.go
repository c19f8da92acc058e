package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// BlockRows returns the most rows that the Brain answers in one block, or 1 if it has no blocks.
// A table is fastest if each [Stream] has many times as many rows.
func (b *Brain) BlockRows() int {
	switch {
	case !b.HasBlocks():
		return 1
	case b.sealed.usesLong:
		return b.sealed.long.scheme.Rows()
	}
	return b.sealed.block.scheme.Rows()
}

// chooseLong returns a long block for the first of n questions, or a shape without a Plan if other
// Plans are faster or no member can take one. Like [Brain.choosePlan], it ignores the rows' values.
func (t *sealedStream) chooseLong(ctx context.Context, m *members, n int) (blockShape, error) {
	s := t.brain.sealed
	t.mu.Lock()
	avoided := t.planned < t.longAt
	t.mu.Unlock()
	if !t.usesLong() || avoided || n < s.faces.LongRowsMin() {
		return blockShape{}, nil
	}
	d := s.demand(m, s.faces.LongRowsMin(), min(n, s.long.scheme.Rows()))
	d.long, d.upload = true, true
	room, err := m.room(ctx, d)
	switch {
	case err == nil && room >= d.least:
		if rest := n - room; rest > 0 && rest < t.billedMin() && n-t.billedMin() >= d.least {
			room = n - t.billedMin()
		}
		slices.SortStableFunc(m.list, func(a, b *memberState) int {
			return count(a.refusal(d) != nil) - count(b.refusal(d) != nil)
		})
		return blockShape{s.long, room, room}, nil
	case m.planning || ctx.Err() != nil: // The running blocks may hold the quota or the disk.
		return blockShape{}, cmp.Or(ctx.Err(), errAfterOthers)
	case err == nil:
		credit, _ := order.Times(uint64(s.long.scheme.Rows()), uint64(amountOf(m.tariffs[useAnswer].price)))
		err = fmt.Errorf("a member's credit covers only %d rows; ask its operator for --credit %s", room,
			typed.Amount(credit))
	case refusedFor(err, quotaUsedUp):
		err = fmt.Errorf("the quota at each member covers fewer than %d rows", d.least)
	}
	t.avoidLong(ctx, err)
	return blockShape{}, nil
}

// usesLong reports whether the stream may plan long blocks.
func (t *sealedStream) usesLong() bool { return t.size > 1 && t.brain.sealed.usesLong }

// avoidLong makes the next blocks short, and announces the first cause.
func (t *sealedStream) avoidLong(ctx context.Context, cause error) {
	t.mu.Lock()
	first := t.longAt == 0
	t.longAt = t.planned + awayBlocks
	t.mu.Unlock()
	if first {
		t.brain.client.event(ctx, Event{
			Phase: "short blocks", Detail: "using short blocks, which are slower: " + cause.Error(),
		})
	}
}

// tooLong reports whether an unpaid long block has failed for a lack of funds or quota, which may
// still cover a short one.
func (q *streamBlock) tooLong(err error) bool {
	return q.Long && q.entry.Member.IsZero() && (errors.Is(err, ErrPrice) || slices.Contains(
		[]string{"too_few_units", "allowance_spent", "budget_spent", quotaUsedUp}, notAskedReason(err)))
}

// encryptLong encrypts a long block one input at a time, and passes each to send, which must not
// keep its data. With a nonce, every call produces the same inputs.
func (q *streamBlock) encryptLong(ctx context.Context, send func(blob) error) error {
	b, f := q.table.brain, q.plan.face
	b.client.event(ctx, Event{Phase: "encrypt"})
	rows, err := b.arrange(q.sealedQuestion)
	if err != nil {
		return err
	}
	layout, err := f.LongLayout()
	if err != nil {
		return err
	}
	keys, values := make([][]uint64, len(rows)), make([]float64, 0, len(rows)*f.Forest.Length())
	for i, row := range rows {
		vector := row.inputs[b.manifest.Inputs[0].Name]
		keys[i], values = f.Forest.Keys(vector), append(values, vector...)
	}
	fill, random := layout.Spread(keys), b.randomFor(q.keys, q.nonce, string(f.Encode()), values)
	q.Inputs, q.inputs, q.uploaded = nil, nil, nil
	var data []byte
	first := 0
	for _, in := range f.Inputs {
		data, err = lattigo.EncryptInput(ctx, data[:0], q.keys.secret, in,
			func(i int, slots []float64) { fill(first+i, slots) }, random)
		if err != nil {
			return b.keyError(fmt.Errorf("encrypt input %s: %w", in.Name, err))
		}
		d := abi.SumDigest(data)
		q.Inputs, q.uploaded = append(q.Inputs, d), append(q.uploaded, blob{name: in.Name, digest: d})
		q.inputs = append(q.inputs, &cerberusv1.NamedBlob{Name: in.Name, Digest: d[:], Bytes: int64(len(data))})
		q.watch.lap(&q.result.Timings.Encrypt)
		if err := send(blob{in.Name, d, data}); err != nil {
			return err
		}
		first += in.Count
	}
	return b.encryptZero(q.sealedQuestion, q.uploaded)
}

// uploadLong encrypts and uploads a long block.
func (q *streamBlock) uploadLong(ctx context.Context) error {
	done, total := int64(0), q.plan.face.UploadBytes()
	q.progress(ctx, "upload block", 0, total)
	return q.encryptLong(ctx, func(in blob) error {
		err := q.upload(ctx, []blob{in})
		done += int64(len(in.data))
		q.progress(ctx, "upload block", done, total)
		return err
	})
}

// progress reports the progress of a long block.
func (q *streamBlock) progress(ctx context.Context, phase string, done, total int64) {
	if q.Long {
		rows := fmt.Sprintf("rows %d to %d", q.first+1, q.offered[q.size-1].index+1)
		q.table.brain.client.event(ctx, Event{Phase: phase, Detail: rows, Done: done, Total: total})
	}
}
