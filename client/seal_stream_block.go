package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// restartShare is the number of answered rows for which a member may keep the voucher of one more
// row without answering it. A restart costs the vouchers of the blocks that were under way.
const restartShare = 16

// repeatPause is the first pause before a call is repeated that a member has counted but could not
// run.
const repeatPause = 5 * time.Second

// A streamBlock is a question of a [sealedStream].
type streamBlock struct {
	*sealedQuestion

	table *sealedStream
	// round has the block's members. It is nil for a block of an earlier run.
	round *members
	// first is the index of its first row.
	first int
	entry journalEntry
	// recorded means that entry.Member may have counted the block, and must be asked before any other.
	recorded bool
	// unopened has the sessions whose first voucher was not accepted. It is sent again, so that
	// waiting signs nothing more.
	unopened map[sessionKey]*voucherSession
	// end releases its part of the members' load.
	end func()
}

type sessionKey struct {
	member abi.Address
	use    memberUse
	price  string
}

// assign books a planned block with the members of a round. If other blocks are running, it refuses
// members whose quota may not cover the wanted rows.
func (q *streamBlock) assign(ctx context.Context, m *members, wanted int, busy bool) (err error) {
	d := q.table.brain.sealed.demandOf(m, q.sealedQuestion)
	var chosen []*memberState
	for d.use = range memberUses {
		candidates := m.list
		if d.use == useSignature {
			if q.table.brain.sealed.oneNode || len(m.list) == 1 {
				break
			}
			candidates = m.others(chosen[0].address)
		}
		s, err := m.firstWithQuota(ctx, candidates, d)
		if err != nil {
			return err
		}
		if chosen = append(chosen, s); busy && s.left[d.use] < uint64(wanted) {
			return errAfterOthers
		}
	}
	if q.entry, err = q.table.journal.newEntry(q.size); err != nil {
		return err
	}
	q.round, q.end, m.planning = m, q.table.book(chosen, uint64(d.most)), false
	return nil
}

// send gets the signed answer to the block, ends its round, and adds the cost of all attempts to
// q.result. rows must be exactly the q.size rows of the block. A member may answer only the
// first [sealedQuestion.answered] of them, and the caller plans another block for the rest.
//
// The rows are encrypted and uploaded once, before the first attempt. Members recognize a paid
// call by the digests of its ciphertexts, so encrypting with new randomness would make it a new
// question with a new price. A block of an earlier run, which has no round, reproduces its
// ciphertexts from the journal's nonce, and is offered without payment to the recorded member.
// If that member has not counted it or stays away, send returns nil and leaves q.answer nil.
//
// An attempt that fails is followed by a new round if the seal was renewed or a member may be
// restarting. An answer that has arrived is kept, so that only its signature is sought again.
// Each round can cost a voucher, so [blockState.distrust] ends the attempts once a member has
// been paid for too many rows without answering.
//
// send decrypts nothing, so none of its calls depends on a score. q.answer can be set although
// send fails. It then lacks the second signature and must not be opened, because a single
// dishonest member could have chosen it.
func (q *streamBlock) send(ctx context.Context, rows []*streamRow) (err error) {
	t, b := q.table, q.table.brain
	ctx, end := traceQuestion(ctx, "ask")
	defer end()
	q.first, q.nonce, q.unopened = rows[0].index, q.entry.Nonce, make(map[sessionKey]*voucherSession)
	if q.recorded = q.round == nil; q.recorded {
		q.round, q.end = t.newRound(false), t.book(nil, 0)
	}
	defer q.end()
	defer func() { q.addCost(t.hangUp(ctx, q.round, q.member)) }()
	if q.recorded && (q.entry.Member.IsZero() || q.plan == nil) {
		return nil
	}
	defer b.revokeInputs(ctx, q.sealedQuestion)
	if ctx, err = q.prepare(ctx, rows); err != nil {
		return err
	}
	for o := t.newOutage(); ; {
		m := q.round
		err := q.exchange(ctx)
		if err == nil {
			if q.inputs, q.blinded = nil, nil; q.answer != nil {
				t.proven.Store(true)
				t.state.allow(q.answered() / restartShare)
			}
			return nil
		}
		if !b.renewSeal(ctx, m) && (!t.waitsFor(m, err) || !o.wait(ctx, err)) {
			return b.unanswered(ctx, q.sealedQuestion, cmp.Or(ctx.Err(), err))
		}
		q.addCost(t.hangUp(ctx, m, q.member))
		q.round = t.newRound(false)
		if err := t.state.distrust(q.round, t.size); err != nil {
			return notAsked(ctx, b.name, err)
		}
	}
}

// prepare encrypts the rows and uploads them. It returns the context for the calls to members.
func (q *streamBlock) prepare(
	ctx context.Context, rows []*streamRow,
) (_ context.Context, err error) {
	t, b := q.table, q.table.brain
	if err := t.preparing.LockContext(ctx); err != nil {
		return ctx, err
	}
	defer t.preparing.Unlock()
	q.watch.lap(&q.result.Timings.Queue)
	if ctx, err = b.encodeSealed(ctx, q.sealedQuestion, requestsOf(rows)); err != nil {
		return ctx, err
	}
	if ctx, err = b.prepareForest(ctx, q.sealedQuestion); err != nil {
		return ctx, err
	}
	if err := b.encryptSealed(ctx, q.sealedQuestion); err != nil {
		return ctx, err
	}
	for o := t.newOutage(); ; {
		if err = q.upload(ctx); !t.waitsFor(q.round, err) || !o.wait(ctx, err) {
			break
		}
	}
	for i := range q.uploaded {
		q.uploaded[i].data = nil
	}
	q.watch.lap(&q.result.Timings.Upload)
	return ctx, err
}

// upload sends the keys to the cluster, and the inputs to the member that will answer, so that no
// node has to relay all blocks.
func (q *streamBlock) upload(ctx context.Context) error {
	t, b, traffic := q.table, q.table.brain, &q.result.Bytes
	if err := t.uploadingKeys.LockContext(ctx); err != nil {
		return err
	}
	var sent Bytes
	_, err := b.uploadAll(ctx, b.client.blobs, q.keys, nil, &sent)
	t.uploadingKeys.Unlock()
	if traffic.Keys += sent.Keys; err != nil || len(q.uploaded) == 0 {
		return err
	}
	if s := q.round.list[0]; s.conn != nil {
		if _, err = b.uploadAll(ctx, s.conn.blobs, new(keys), q.uploaded, traffic); err == nil {
			return nil
		}
	}
	_, err = b.uploadAll(ctx, b.client.blobs, new(keys), q.uploaded, traffic)
	return err
}

// exchange makes the calls that the block still needs in the current round.
func (q *streamBlock) exchange(ctx context.Context) (err error) {
	m, b := q.round, q.table.brain
	for use, t := range m.tariffs {
		t.newSession = func(member abi.Address, s *voucherSession) (*voucherSession, error) {
			key := sessionKey{member, memberUse(use), t.price}
			if old := q.unopened[key]; old != nil && old.token == nil {
				return old, nil
			}
			q.unopened[key] = s
			q.entry.Sessions = append(q.entry.Sessions, journalSession{member, key.use, s.id[:], s.expires})
			return s, q.table.journal.write(q.first, q.entry)
		}
	}
	switch {
	case q.answer != nil && !slices.Contains(m.record.Members, q.member):
		return fmt.Errorf("%w: member %s was removed from %s before its answer was signed", ErrRefused,
			q.member, b.name)
	case q.answer != nil:
	case q.recorded:
		err = q.fetchAgain(ctx)
	default:
		err = b.getAnswer(ctx, m, q.sealedQuestion, q.call)
	}
	if err != nil || q.answer == nil {
		return err
	}
	return b.getSignature(ctx, m, q.sealedQuestion, q.call)
}

// call sends the block to one member, and repeats the request while that member's queue is full.
// at.count is the number of questions that were just paid for, or 0 if a recorded call is
// fetched again.
//
// Only the member that has counted an answer serves it again for free. So a paid call for an
// answer is written to the journal before it is sent; in the other order, a crash in between
// would make the next run pay again. For the same reason, once such a call may have arrived, an
// outage does not send it to another member. It is repeated here until the retry timeout ends,
// and then fails with an [exhaustedError], which keeps [Client.resume] from repeating it
// further. A signature has no price, and a first attempt that never connected cannot have been
// counted, so their errors are returned at once.
//
// If the member comes back with a refusal, the reason decides the fate of the earlier attempt:
//
//   - An unknown session or an exhausted quota shows that the member has no count of it, since a
//     repetition needs neither.
//   - A replaced seal leaves the question open. q.recorded is set, so that the next round asks
//     the same member under the new record before it pays another.
//   - After any other refusal, the questions are reported as lost.
//
// A member that cannot read the blobs yet has still used one of the call's few free repetitions,
// so the pause after that failure triples each time.
func (q *streamBlock) call(
	ctx context.Context, at memberCall, use memberUse,
) (resp *cerberusv1.RunResponse, err error) {
	t, m := q.table, q.round
	if use == useAnswer && at.count > 0 {
		q.entry.Member, q.entry.Rows, q.entry.Price = at.member, q.Rows, m.tariffs[useAnswer].price
		if err := t.journal.write(q.first, q.entry); err != nil {
			return nil, err
		}
	}
	var lost error
	for o, pause := t.newOutage(), repeatPause; ; {
		err = t.brain.client.awaitTurn(ctx, "busy", func() (err error) {
			resp, err = q.run(ctx, at, use)
			return err
		})
		cause := wrapRPC("ask member "+at.member.String(), err)
		switch {
		case use != useAnswer || err == nil || lost == nil && unsent(err) && at.count > 0:
			return resp, err
		case !t.waitsFor(m, cause):
			if lost == nil || refusedFor(cause, unknownSession) || refusedFor(cause, quotaUsedUp) {
				return nil, err
			}
			if broken(err) { // The caller counts the lost call, and must not repeat it.
				return nil, exhaustedError{lost}
			}
			if q.recorded = refusedFor(cause, sealReplaced); !q.recorded {
				m.lost.Add(uint64(at.count))
			}
			return nil, err
		case refusedFor(cause, "holders_away"): // The member has served a repetition, and has few left.
			rest(ctx, min(pause, o.timeout))
			pause *= 3
		}
		if lost = cmp.Or(lost, err); !o.wait(ctx, cause) {
			return nil, exhaustedError{cmp.Or(ctx.Err(), lost)}
		}
	}
}

// fetchAgain repeats the call of an earlier run without a session. It sets no answer if the member
// has not counted that call, or has stayed away.
func (q *streamBlock) fetchAgain(ctx context.Context) error {
	t, m := q.table, q.round
	i := slices.IndexFunc(m.list, func(s *memberState) bool { return s.address == q.entry.Member })
	if i < 0 {
		return nil
	}
	var resp *cerberusv1.RunResponse
	var conn *memberConn
	var err error
	for o := t.newOutage(); ; {
		if conn, err = t.dial(ctx, q.entry.Member); !t.waitsFor(m, err) || !o.wait(ctx, err) {
			break
		}
	}
	if err == nil {
		at := memberCall{calls: conn.calls, call: m.sealCall(m.list[i]), member: q.entry.Member}
		resp, err = q.call(ctx, at, useAnswer)
		err = wrapRPC("ask member "+at.member.String(), err)
	}
	price, _ := typed.ParseAmount(q.entry.Price) // A free block has none.
	cost := m.costOf(price, max(1, q.Rows))
	switch {
	case err == nil:
		q.member = q.entry.Member
		q.addCost(cost)
		return t.brain.takeAnswer(m, q.sealedQuestion, resp)
	case ctx.Err() != nil || refusedFor(err, sealReplaced):
		return err
	case errors.Is(err, ErrUnreachable) || refusedFor(err, "repeat_limit"):
		cost.Lost = max(1, q.Rows)
		q.addCost(cost)
	case !refusedFor(err, unknownSession) && !refusedFor(err, quotaUsedUp):
		return err
	}
	return nil
}

// addCost adds the cost of a round to that of the block.
func (q *streamBlock) addCost(c Cost) {
	sum := &q.result.Cost
	if sum.Lost += c.Lost; c.Price == "" {
		return
	}
	have, _ := typed.ParseAmount(sum.Price)
	more, _ := typed.ParseAmount(c.Price)
	if sum.Price, sum.Payer, sum.Receipt = (have + more).String(), c.Payer, c.Receipt; have > 0 {
		sum.Receipt = nil // No single receipt covers the sum.
	}
}

// open returns the block's answers. The first row has the part of the cost that does not divide.
func (q *streamBlock) open(ctx context.Context) ([]RowAnswer, error) {
	replies, err := q.table.brain.openSealedAnswer(ctx, q.sealedQuestion)
	if err != nil {
		return nil, err
	}
	total, n := replies.Cost, len(replies.List)
	answers := make([]RowAnswer, n)
	for i := range answers {
		replies.Cost = total.each(n)
		replies.Lost = total.Lost/n + count(i < total.Lost%n)
		if price, err := typed.ParseAmount(total.Price); err == nil && i == 0 {
			replies.Price = (price/typed.Amount(n) + price%typed.Amount(n)).String()
		}
		reply := replies.of(i)
		answers[i] = RowAnswer{Result: reply.result, Err: reply.err, Cost: replies.Cost}
	}
	return answers, nil
}
