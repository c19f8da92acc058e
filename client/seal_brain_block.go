package client

import (
	"context"

	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// askBlockAhead has the members answer row i, and as many rows behind it as one block takes.
func (b *Brain) askBlockAhead(ctx context.Context, table *Rows, i int) (err error) {
	defer b.client.closing(ctx, &err)
	if err := b.agreed(); err != nil {
		return err
	}
	size, more := 1, 0
	if table.singly = max(0, table.singly-1); table.singly == 0 && b.HasBlocks() {
		size, more = b.sealed.block.scheme.Rows(), b.sealed.faces.RowsMin()
	}
	rows, requests, err := b.alike(table, i, size+more)
	if err != nil {
		return err
	}
	size = min(size, len(rows))
	parsed, _, err := b.parseAll(requests[:size])
	if err != nil {
		return err
	}
	replies, err := b.askMembers(ctx, parsed, len(rows)-size)
	if err != nil {
		return err
	}
	if len(replies.List) == 1 && size > 1 {
		table.singly = size // rather than encode a whole block for each row
	}
	for k := range replies.List {
		table.ahead[rows[k]] = replies.of(k)
	}
	return nil
}

// choosePlan sets the Plan of a question, and shortens it to the rows that the members can answer
// in one call. It leaves enough of a table's rows for a last block, if it can.
func (b *Brain) choosePlan(ctx context.Context, m *members, q *sealedQuestion, more int) error {
	s, n := b.sealed, len(q.rows)
	if s.row == nil || s.block != nil && n >= max(2, s.faces.RowsMin()) {
		least := s.faces.RowsMin()
		room, err := m.room(ctx, least, n, !s.oneNode && len(m.record.Members) > 1)
		if s.row == nil && err != nil {
			return err
		}
		if rest := n + more - room; rest > 0 && rest < least && n+more >= 2*least {
			room = n + more - least
		}
		if room >= least {
			q.plan, q.Rows, q.rows = s.block, room, q.rows[:room]
			return nil
		}
	}
	q.plan, q.rows = s.row, q.rows[:1]
	return nil
}

// room returns the most rows, up to most, that a member can answer as one block within its share of
// the quota and one session's credit, and that a second member can sign if signed is set.
func (m *members) room(ctx context.Context, least, most int, signed bool) (int, error) {
	m.round.RLock()
	defer m.round.RUnlock()
	d := demand{use: useAnswer, block: true, least: least, most: most}
	first, err := m.firstWithQuota(ctx, m.list, d)
	if err != nil {
		return 0, err
	}
	if signed {
		d.use = useSignature
		second, err := m.firstWithQuota(ctx, m.others(first.address), d)
		if err != nil {
			return 0, err
		}
		if d.most, err = m.capacity(ctx, second, d); err != nil {
			return 0, err
		}
		d.use = useAnswer
	}
	return m.capacity(ctx, first, d)
}

// capacity returns how many of the demanded questions one call to a member can have. It opens the
// session for them, with a voucher for one question. A member that fails to open it will fail at
// the call, too, which then goes to the next one.
func (m *members) capacity(ctx context.Context, s *memberState, d demand) (int, error) {
	if err := s.mu.LockContext(ctx); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	count := min(uint64(d.most), s.left[d.use])
	if m.tariffs[d.use].number != 0 {
		if session, err := s.payers[d.use].open(ctx, 1, count); err == nil {
			count = min(count, session.countMax)
		}
	}
	return int(count), nil
}

// revokeBlock deletes the inputs of a block from the cluster, where they would fill the account's
// quota of blobs. It ignores errors, because unused blobs expire in any case.
func (b *Brain) revokeBlock(ctx context.Context, q *sealedQuestion) {
	if q.Rows == 0 {
		return
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), receiptWait)
	defer stop()
	for _, in := range q.uploaded {
		_, _ = b.client.blobs.RevokeBlob(ctx, &cerberusv1.RevokeBlobRequest{Digest: in.digest[:]})
	}
}

// each returns the cost of one of the rows that c has paid for.
func (c Cost) each(rows int) Cost {
	if total, err := typed.ParseAmount(c.Price); err == nil && rows > 1 {
		c.Price = (total / typed.Amount(rows)).String()
	}
	return c
}
