package client

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// sealedQuestion is an encrypted question to a sealed Brain.
type sealedQuestion struct {
	blind.Question

	plan *sealedPlan
	// size is the number of rows in the inputs, and rows has them once they are encoded. A member may
	// answer only the first of a block's rows.
	size int
	rows []*encoded
	// nonce, if not nil, makes the encryption repeatable: see [Brain.randomFor].
	nonce  []byte
	keys   *keys
	inputs []*cerberusv1.NamedBlob
	// uploaded are the inputs that are sent as blobs.
	uploaded []blob
	// member is the last that was asked for the answer. blinded is the answer that it has signed, and
	// scheme is that of the answer.
	member  abi.Address
	blinded []byte
	scheme  *blind.Scheme
	answer  *blind.Answer

	result  Result
	watch   stopwatch
	started time.Time
}

// newSealedQuestion returns a question of at most size rows.
func (b *Brain) newSealedQuestion(size int) *sealedQuestion {
	now := b.client.now()
	return &sealedQuestion{
		Question: blind.Question{Module: b.module}, size: size,
		result: Result{
			Brain: b.name, Module: b.module, Version: b.manifest.Version, PublicArguments: argsMap(nil),
		},
		watch: stopwatch{now: b.client.now, last: now}, started: now,
	}
}

// answered returns the number of rows that get an answer. A block can count more than it has.
func (q *sealedQuestion) answered() int { return max(1, min(q.Rows, q.size)) }

// askSealed is [Brain.Ask] for a sealed Brain.
func (b *Brain) askSealed(ctx context.Context, request []byte) (*Result, error) {
	parsed, _, err := b.parse(request)
	if err != nil {
		return nil, err
	}
	replies, err := b.askMembers(ctx, []*hostcall.Request{parsed}, 0, new(blockState))
	if err != nil {
		return nil, err
	}
	reply := replies.of(0)
	return reply.result, reply.err
}

// askMembers has the first of some requests answered, and as many of the others as one block can
// take now. more counts some of the rows after them. The cost is that of each reply. It decrypts
// only after its last call, so no call depends on a score.
func (b *Brain) askMembers(
	ctx context.Context, requests []*hostcall.Request, more int, table *blockState,
) (*Replies, error) {
	q := b.newSealedQuestion(len(requests))
	ctx, err := b.encodeSealed(ctx, q, requests)
	if err != nil {
		return nil, err
	}
	if err := b.exchangeSealed(ctx, q, more, table); err != nil {
		return nil, err
	}
	if q.Rows == 0 {
		table.singly = max(table.singly, len(requests)-1)
	}
	q.result.Cost = q.result.each(q.answered())
	return b.openSealedAnswer(ctx, q)
}

// encodeSealed sets the rows of a question. It returns the context for the question's calls.
func (b *Brain) encodeSealed(
	ctx context.Context, q *sealedQuestion, requests []*hostcall.Request,
) (_ context.Context, err error) {
	b.client.event(ctx, Event{Phase: "encode"})
	if q.rows, err = b.encodeAll(ctx, requests, nil, false); err != nil {
		return ctx, err
	}
	if err := b.checkMemory(ctx, q.rows[0].derived); err != nil {
		return ctx, err
	}
	q.watch.lap(&q.result.Timings.Encode)
	return b.withLongTask(ctx, q.rows[0].plan), nil
}

// openSealedAnswer decrypts and decodes the signed answer to a question.
func (b *Brain) openSealedAnswer(ctx context.Context, q *sealedQuestion) (*Replies, error) {
	r, rows := &Replies{Result: q.result}, q.rows
	q.watch.skip()
	b.client.event(ctx, Event{Phase: "decrypt"})
	opened, err := q.scheme.Open(q.keys.secret, q.answer)
	if err != nil {
		return nil, b.keyError(err)
	}
	e, values := evidence{rounding: q.scheme.Errors()}, make([]scores, q.answered())
	for _, o := range b.manifest.Outputs {
		e.rounding[o.Name] += float64(o.ErrorPPM) / 1e6 * float64(o.Bound)
	}
	if b.manifest.Bootstraps() {
		rows[0].refused = cmp.Or(rows[0].refused, checkFlag(q.scheme, opened))
		// The flag is not a score, so it enters neither the answer nor its precision.
		clear(opened[face.Flag])
		delete(e.rounding, face.Flag)
	}
	for i := range values {
		values[i] = make(scores, len(opened))
		for _, o := range b.manifest.Outputs {
			values[i][o.Name] = opened[o.Name][i*o.Length:][:o.Length]
		}
		rows[i].refused = cmp.Or(rows[i].refused, b.checkScores(values[i], e.rounding))
	}
	r.List = b.decodeAll(ctx, rows[:len(values)], values, e)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("decode answers: %w", ctx.Err())
	}
	q.watch.lap(&r.Timings.Decrypt)
	r.Timings.Total = millis(b.client.now().Sub(q.started))
	return r, nil
}

// checkFlag refuses the scores if the range flag is raised. The error omits the flag's numbers.
func checkFlag(scheme *blind.Scheme, opened scores) error {
	if !scheme.FlagRaised(opened) {
		return nil
	}
	return explain(fmt.Errorf("%w: %w: the Brain reports that the request is unlike those that it "+
		"was built for, so its answer could be wrong; the question was counted. Do not ask again in "+
		"other words, or tell the author or a node: they could learn about the request or your key",
		ErrRefused, fhe.ErrRange), ProblemWithheld)
}

// checkScores refuses scores beyond their declared bounds, which the Brain never returns for a
// request within its ranges.
func (b *Brain) checkScores(values scores, rounding map[string]float64) error {
	for _, o := range b.manifest.Outputs {
		for _, v := range values[o.Name] {
			if math.Abs(v) > float64(o.Bound)+2*rounding[o.Name] {
				return explain(fmt.Errorf("%w: the members returned a score beyond the bound of output %s; "+
					"keep this error from them, because it depends on your secret key", ErrRefused, o.Name),
					ProblemWithheld)
			}
		}
	}
	return nil
}
