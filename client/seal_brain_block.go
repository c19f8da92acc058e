package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// blockState is the state of a table between its blocks. It is safe for concurrent use.
type blockState struct {
	mu sync.Mutex
	// unanswered counts, for each member, the questions that it was paid for and has not answered.
	// Restarts can explain slack of those, and one more for every restartShare of answered.
	unanswered      map[abi.Address]uint64
	slack, answered uint64
	// longest is the size of the largest long block so far, and longSlack the number of such blocks
	// that restarts can explain.
	longest, longSlack int
	// shortBlocks is the number of further blocks that must be short, and warned is set once the user
	// has been told why.
	shortBlocks int
	warned      bool
}

// distrust moves the members that have left paid questions unanswered behind the others. It returns
// an error if one has done so for more than a block, since it could do so for every block.
func (t *blockState) distrust(m *members, block int) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	slack := t.slack + uint64(t.longSlack*t.longest) + t.answered/restartShare
	excess := func(s *memberState) uint64 { return max(t.unanswered[s.address], slack) - slack }
	slices.SortStableFunc(m.list, func(a, b *memberState) int {
		return cmp.Compare(excess(a), excess(b))
	})
	if last := m.list[len(m.list)-1]; excess(last) > uint64(max(block, t.longest)) {
		return fmt.Errorf("%w: member %s was paid for %d rows that it did not answer; tell the author of %s",
			ErrRefused, last.address, t.unanswered[last.address], m.record.Name)
	}
	return nil
}

// settle records the unanswered questions of a round, before its members hang up.
func (t *blockState) settle(m *members, first abi.Address) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.unanswered == nil {
		t.unanswered = make(map[abi.Address]uint64)
	}
	t.answered += m.answered.Load()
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
	most := 1
	if b.HasBlocks() {
		most = b.BlockRows() + b.sealed.rowsMin()
	}
	rows, requests, err := b.alike(table, i, most)
	if err != nil {
		return err
	}
	parsed, _, err := b.parseAll(requests)
	if err != nil {
		return err
	}
	answers, err := b.askBlock(ctx, parsed, true, table.blocks)
	for k, a := range answers {
		table.ahead[rows[k]] = rowReply{a.Result, a.Err}
	}
	return err
}

// A blockShape is the Plan of a question, with its numbers of rows.
type blockShape struct {
	plan *sealedPlan
	// encrypted is the number of rows to encrypt. billed is the number of questions to pay for, or 0
	// with the Plan for one row.
	encrypted, billed int
}

// choosePlan decides whether the next rows are asked as a block or singly. n is the number of rows
// on offer, at most one block, and more is the number of rows that are known to follow.
//
// A block costs a member the same work however few rows it has, so members refuse one that
// counts fewer than [sealedBrain.rowsMin]. It is also paid from a single session, and is useless
// without the second signature, if one is required. [members.room] finds the most rows that the
// quotas and the credit allow. If only one row is on offer, or the rows or the room fall short
// of the minimum, one row is asked with the Plan for one row. Without that Plan, or with
// controls, choosePlan pads a short block instead, billing more rows than it encrypts, and
// fails if the room is too small.
//
// A full block could leave a remainder below the minimum, which would be slow or padded. If
// there are enough rows for two blocks, the first therefore shrinks. For example, with room for
// 256 rows and a minimum of 16, 260 rows become blocks of 244 and 16.
//
// The choice depends only on numbers of rows and on the members' responses, never on the rows'
// values, since members see its outcome. It reserves no quota, although it may open a session.
// The call can thus still be shortened by [members.reserve], and callers must take the number of
// answered rows from [sealedQuestion.answered].
func (b *Brain) choosePlan(ctx context.Context, m *members, n, more int) (blockShape, error) {
	s := b.sealed
	only := s.row == nil || m.table.controls != nil
	if only || s.block != nil && n >= max(2, s.rowsMin()) && !m.table.session.avoids(s.block) {
		least := m.table.billedMin()
		room, err := m.room(ctx, s.demand(m, least, max(n, least)))
		if only && err == nil && room < least {
			err = fmt.Errorf("%w: a block of %s counts at least %d rows, but a member's --credit covers %d; "+
				"ask its operator to raise it", ErrRefused, b.name, least, room)
		}
		if only && err != nil {
			return blockShape{}, err
		}
		if rest := n + more - room; rest > 0 && rest < least && n+more >= 2*least {
			room = n + more - least
		}
		if room >= least {
			return blockShape{s.block, min(room, n), room}, nil
		}
	}
	return blockShape{plan: s.row, encrypted: 1}, nil
}

// demand returns the demand for the answer to a block.
func (s *sealedBrain) demand(m *members, least, most int) demand {
	return demand{
		use: useAnswer, block: true, least: least, most: most,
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
