package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// blockState is the state of a table between its blocks. It is safe for concurrent use, apart from
// singly.
type blockState struct {
	// singly counts the rows that [Brain.AskRow] asks one by one before another block is encoded.
	singly int

	mu sync.Mutex
	// unanswered counts, for each member, the questions that it was paid for and has not answered.
	// slack is the number of those that restarts can explain.
	unanswered map[abi.Address]uint64
	slack      uint64
}

// distrust moves the members that have left paid questions unanswered behind the others. It returns
// an error if one has done so for more than a block, since it could do so for every block.
func (t *blockState) distrust(m *members, block int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	excess := func(s *memberState) uint64 { return max(t.unanswered[s.address], t.slack) - t.slack }
	slices.SortStableFunc(m.list, func(a, b *memberState) int {
		return cmp.Compare(excess(a), excess(b))
	})
	if last := m.list[len(m.list)-1]; excess(last) > uint64(block) {
		return fmt.Errorf("%w: member %s was paid for %d rows that it did not answer; tell the author of %s",
			ErrRefused, last.address, t.unanswered[last.address], m.record.Name)
	}
	return nil
}

// allow raises the slack.
func (t *blockState) allow(questions int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.slack += uint64(questions)
}

// settle records the unanswered questions of a round, before its members hang up.
func (t *blockState) settle(m *members, first abi.Address) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unanswered == nil {
		t.unanswered = make(map[abi.Address]uint64)
	}
	for _, s := range m.list {
		signed := s.payers[useAnswer].till.signed
		if s.address == first {
			signed -= min(signed, m.answered.Load())
		}
		t.unanswered[s.address] += signed
	}
}

// askBlockAhead has the members answer row i, and as many rows after it as one block takes.
func (b *Brain) askBlockAhead(ctx context.Context, table *Rows, i int) (err error) {
	defer b.client.closing(ctx, &err)
	if err := b.agreed(); err != nil {
		return err
	}
	table.blocks = cmp.Or(table.blocks, new(blockState))
	state, size, more := table.blocks, 1, 0
	if state.singly = max(0, state.singly-1); state.singly == 0 && b.HasBlocks() {
		size, more = b.sealed.block.scheme.Rows(), b.sealed.rowsMin()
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
	replies, err := b.askMembers(ctx, parsed, len(rows)-size, state)
	if err != nil {
		return err
	}
	for k := range replies.List {
		table.ahead[rows[k]] = replies.of(k)
	}
	return nil
}

// choosePlan decides whether the next rows are asked as a block or singly, and sets q.plan. On
// entry, q.size is the number of rows on offer, at most one block, and more is the number of
// rows that are known to follow. On return, q.size is the number of rows to encrypt. q.Rows,
// which must be 0 on entry, becomes the number of questions to pay for if the Plan is that of a
// block.
//
// A block costs a member the same work however few rows it has, so members refuse one that
// counts fewer than [sealedBrain.rowsMin]. It is also paid from a single session, and is useless
// without the second signature, if one is required. [members.room] finds the most rows that the
// quotas and the credit allow. If only one row is on offer, or the rows or the room fall short
// of the minimum, one row is asked with the Plan for one row. A Brain without that Plan pads a
// short block instead, so that q.Rows exceeds q.size, and fails if the room is too small.
//
// A full block could leave a remainder below the minimum, which would be slow or padded. If
// there are enough rows for two blocks, the first therefore shrinks. For example, with room for
// 256 rows and a minimum of 16, 260 rows become blocks of 244 and 16.
//
// The choice depends only on numbers of rows and on the members' responses, never on the rows'
// values, since members see its outcome. It reserves no quota, although it may open a session.
// The call can thus still be shortened by [members.reserve], and callers must take the number of
// answered rows from [sealedQuestion.answered].
func (b *Brain) choosePlan(
	ctx context.Context, m *members, q *sealedQuestion, more int, t *blockState,
) error {
	s, n := b.sealed, q.size
	if s.row == nil || s.block != nil && n >= max(2, s.rowsMin()) {
		if err := t.distrust(m, s.block.scheme.Rows()); err != nil {
			return err
		}
		least := s.rowsMin()
		room, err := m.room(ctx, s.demand(m, max(n, least)))
		if s.row == nil && err == nil && room < least {
			err = fmt.Errorf("%w: a block of %s counts at least %d rows, but a member's --credit covers %d; "+
				"ask its operator to raise it", ErrRefused, b.name, least, room)
		}
		if s.row == nil && err != nil {
			return err
		}
		if rest := n + more - room; rest > 0 && rest < least && n+more >= 2*least {
			room = n + more - least
		}
		if room >= least {
			q.plan, q.Rows, q.size = s.block, room, min(room, n)
			return nil
		}
	}
	q.plan, q.size = s.row, 1
	return nil
}

// demand returns the demand for the answer to a block.
func (s *sealedBrain) demand(m *members, rows int) demand {
	return demand{
		use: useAnswer, block: true, least: s.rowsMin(), most: rows,
		signed: !s.oneNode && len(m.record.Members) > 1,
	}
}

// room returns the most rows that one call can have, within the members' quotas and one session's
// credit.
func (m *members) room(ctx context.Context, d demand) (int, error) {
	m.round.RLock()
	defer m.round.RUnlock()
	first, d, err := m.next(ctx, m.list, d)
	if err != nil {
		return 0, err
	}
	return m.capacity(ctx, first, d)
}

// next returns the first of some members that can take a call. If the answer must be signed, it
// shortens the demand to the signatures that a second member has left: an answer without one is
// paid for, but never decrypted.
func (m *members) next(
	ctx context.Context, candidates []*memberState, d demand,
) (*memberState, demand, error) {
	first, err := m.firstWithQuota(ctx, candidates, d)
	if err != nil || !d.signed {
		return first, d, err
	}
	signature := d
	signature.use = useSignature
	second, err := m.firstWithQuota(ctx, m.others(first.address), signature)
	if err == nil {
		err = second.mu.LockContext(ctx)
	}
	if err != nil {
		return nil, d, fmt.Errorf("no second member can sign the answer: %w", err)
	}
	defer second.mu.Unlock()
	d.most = int(min(uint64(d.most), second.left[useSignature]))
	return first, d, nil
}

// capacity returns how many of the demanded questions one call to a member can have. If the member
// does not state its credit, it opens the session for them, with a voucher for one question. A
// member that fails to open it will fail at the call, too, which then goes to the next one.
func (m *members) capacity(ctx context.Context, s *memberState, d demand) (int, error) {
	if err := s.mu.LockContext(ctx); err != nil {
		return 0, err
	}
	defer s.mu.Unlock()
	count := min(uint64(d.most), s.left[d.use])
	if most := s.payers[d.use].countMax; most > 0 {
		count = min(count, most)
	} else if m.tariffs[d.use].number != 0 {
		if session, err := s.payers[d.use].open(ctx, 1, count); err == nil {
			count = min(count, session.countMax)
		}
	}
	return int(count), nil
}

// revokeInputs deletes the inputs of a block, a forest or a bootstrapping run from the cluster,
// where they would fill the account's quota of blobs. It ignores errors, because unused blobs
// expire.
func (b *Brain) revokeInputs(ctx context.Context, q *sealedQuestion) {
	if q.Rows == 0 && q.plan.face.Cost == (face.Cost{}) {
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
	c.Lost = (c.Lost + rows - 1) / rows
	if total, err := typed.ParseAmount(c.Price); err == nil && rows > 1 {
		c.Price = (total / typed.Amount(rows)).String()
	}
	return c
}
