package exchange

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// errReplan means that a block has ended without an answer, and that its rows need a new one.
var errReplan = errors.New("plan the rows again")

// A flight is one block, from its planning to its signed answer. One goroutine at a time uses it.
type flight struct {
	Block

	stream   *Stream
	protocol *protocol
	payment  *payment
	// query is nil until the block is prepared.
	query Query
	// round has the block's members, and unbook removes the block from their load.
	round  *members.Round
	unbook func()
	// memory is held from before the preparation until the answer is opened or given up.
	memory reservation
	// endUpload releases [Stream.AwaitUpload]. It may be called repeatedly.
	endUpload func()

	// plannedRows and plannedControls are the contents before any [flight.resize].
	plannedRows     []Row
	plannedControls int
	// unopened has the sessions whose first voucher may not have been accepted. It is then sent
	// again, so that waiting signs nothing more.
	unopened map[sessionKey]*voucher.Session

	// With failover, served has the attempts that got a response, and hurried is that of a [watch].
	served  [members.Uses]*members.Attempt
	hurried [members.Uses]bool

	// signature is that of the member that has answered.
	signature Signature
	// nonce is that of the answer, if its protocol has one.
	nonce   []byte
	receipt *uint64
	started time.Time
}

type sessionKey struct {
	member      abi.Address
	use         members.Use
	name, price string
}

func (s *Stream) newFlight(p *protocol, rows []Row, questions int, pay *payment) *flight {
	now := s.cfg.Env.Now
	rows = slices.Clone(rows) // The slice has the whole lookahead.

	return &flight{
		Block: Block{
			Rows: rows, Questions: questions, Entry: &pay.entry, Failover: s.failsOver(),
			Stats: Stats{Watch: base.StartStopwatch(now)},
		},
		stream: s, protocol: p, payment: pay, plannedRows: rows, plannedControls: pay.entry.Controls,
		unopened: make(map[sessionKey]*voucher.Session), started: now(), endUpload: func() {},
		memory: s.newReservation(p, questions),
	}
}

// run prepares the block, gets its signed answer, and releases its query and its members. It opens
// nothing, so none of its calls depends on a score.
//
// The rows are encrypted and uploaded once, before the first attempt. Members recognize a paid call
// by its content, so encrypting with new randomness would make it a new question with a new price.
func (f *flight) run(ctx context.Context) (SignedAnswer, error) {
	s := f.stream
	ctx, endTrace := transport.TraceQuestion(ctx, "ask")
	defer endTrace()
	defer f.endUpload()
	if f.protocol.Slow {
		ctx = transport.WithLongTask(ctx, "")
	}

	if f.Resumed {
		f.round = s.newRound()
		f.unbook = s.load.book(nil, 0)
	}
	defer f.unbook()
	defer f.endRound(ctx)
	defer f.release(ctx)

	if f.Resumed && f.payment.state == unpaid {
		return SignedAnswer{}, errReplan
	}
	if err := f.memory.acquire(ctx); err != nil {
		return SignedAnswer{}, f.explain(ctx, err)
	}
	if err := f.checkWanted(); err != nil {
		return SignedAnswer{}, err
	}
	f.payment.warn(ctx)

	if err := f.prepare(ctx); err != nil {
		if s.suspend(ctx, f, err) {
			err = errReplan
		}
		return SignedAnswer{}, err
	}
	f.endUpload()

	answer, err := f.send(ctx)
	if err != nil {
		f.loseAnswer(ctx, err)
	}
	return answer, err
}

// prepare makes the block's query, and uploads it.
func (f *flight) prepare(ctx context.Context) error {
	s := f.stream
	if err := s.preparing.LockContext(ctx); err != nil {
		return err
	}
	defer s.preparing.Unlock()
	f.Stats.Watch.Lap(&f.Stats.Queue)

	query, err := f.protocol.Prepare(ctx, &f.Block)
	if err != nil {
		return err
	}
	f.query = query

	// This precedes the upload, because other rows must not leave the machine under a recorded key.
	if paid := f.Entry.Question; !paid.IsZero() && paid != query.Digest() {
		f.payment.forfeit(
			"the input, the controls or the model have changed, or the key is in another --home")
		return errReplan
	}

	uploader, ok := query.(Uploader)
	if !ok {
		return nil
	}
	return uploader.Upload(ctx, func(send func(cerberusv1connect.BlobServiceClient) error) error {
		var member cerberusv1connect.BlobServiceClient
		if conn := f.round.Members[0].Conn; conn != nil {
			member = conn.Blobs
		}

		defer f.Stats.Watch.Lap(&f.Stats.Upload)
		return s.outlast(ctx, f.round, func() error { return send(member) })
	})
}

func (f *flight) release(ctx context.Context) {
	if f.query != nil {
		f.query.Release(ctx)
	}
}

// resize makes the block count the questions that a member was paid for, which differ from the plan
// if a quota or a balance has shrunk. If the query cannot adapt, the block gets a new one, with a
// new nonce and only the rows that fit.
func (f *flight) resize(ctx context.Context, questions int) error {
	if questions == f.Questions {
		return nil
	}
	f.Questions = questions
	if f.query.Resize(questions) {
		return nil
	}

	f.payment.forfeitUnanswered()
	f.release(ctx)
	f.query = nil

	if err := f.stream.cfg.Journal.SetNonce(f.payment.first, f.Entry); err != nil {
		return err
	}

	// The share of controls is the planned one, however often a member changes the size.
	planned := len(f.plannedRows) + f.plannedControls
	controls := min(questions-1, (f.plannedControls*min(questions, planned)+planned-1)/planned)
	f.Rows = f.plannedRows[:min(len(f.plannedRows), questions-controls)]
	f.Repeated = true

	f.Entry.Size = len(f.Rows)
	f.Entry.Controls = controls
	f.Entry.Question = abi.Digest{}
	return f.prepare(ctx)
}

// send runs rounds until the answer is signed. A new round follows a failure if the seal's terms
// have changed, or a member may be restarting. Each round can cost a voucher, so [History.distrust]
// ends them once a member has been paid for too many rows without answering.
func (f *flight) send(ctx context.Context) (SignedAnswer, error) {
	s := f.stream
	backoff := s.newBackoff()

	for renewals := 0; ; {
		answer, err := f.advance(ctx)
		switch {
		case err == nil, errors.Is(err, errReplan):
			return answer, err
		case errors.Is(err, errWithdrawn):
			f.payment.forfeitUnanswered()
			return SignedAnswer{}, errWithdrawn
		case errors.Is(err, base.ErrVerification), errors.As(err, new(resizeError)):
			return SignedAnswer{}, f.explain(ctx, err)
		case renewals < s.cfg.Policy.Renewals && s.renew(ctx, f.round, err):
			renewals++
		case s.suspend(ctx, f, err):
			return SignedAnswer{}, errReplan
		case !s.awaitMembers(ctx, f.round, backoff, err):
			return SignedAnswer{}, f.explain(ctx, cmp.Or(ctx.Err(), err))
		}

		f.endRound(ctx)
		f.round = s.newRound()
		if err := s.history.distrust(f.round, s.questionsMax()); err != nil {
			return SignedAnswer{}, f.explain(ctx, err)
		}
	}
}

// endRound ends the current round. A member of an earlier release names the receipt only then.
func (f *flight) endRound(ctx context.Context) {
	cost := f.stream.endRound(ctx, f.round, f.Entry.Member)
	f.receipt = cmp.Or(f.receipt, cost.Receipt)
}

// explain returns the error with which the block's rows stay unanswered.
func (f *flight) explain(ctx context.Context, err error) error {
	if f.protocol.Hint != "" && base.RefusedFor(err, base.BrainFailed) {
		err = fmt.Errorf("a block failed, but %s: %w", f.protocol.Hint, err)
	}
	return base.NotAsked(ctx, f.stream.cfg.Name, err)
}
