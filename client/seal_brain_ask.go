package client

import (
	"cmp"
	"context"
	"fmt"
	"math"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// runEnclosedBytesMax is how many bytes of inputs fit into a call beside the encryption of zero.
const runEnclosedBytesMax = 3 << 20

// sealedQuestion is an encrypted question to a sealed Brain.
type sealedQuestion struct {
	blind.Question

	plan *sealedPlan
	// rows are the rows in the inputs. A member may answer only the first of a block's rows.
	rows   []*encoded
	keys   *keys
	inputs []*cerberusv1.NamedBlob
	// uploaded are the inputs that were sent as blobs.
	uploaded []blob
	// member is the last that was asked for the answer. scheme is that of the answer.
	member abi.Address
	scheme *blind.Scheme
	answer *blind.Answer
}

// answered returns the number of rows that get an answer. A block can count more than it has.
func (q *sealedQuestion) answered() int { return max(1, min(q.Rows, len(q.rows))) }

// askSealed is [Brain.Ask] for a sealed Brain.
func (b *Brain) askSealed(ctx context.Context, request []byte) (*Result, error) {
	parsed, _, err := b.parse(request)
	if err != nil {
		return nil, err
	}
	replies, err := b.askMembers(ctx, []*hostcall.Request{parsed}, new(blockState))
	if err != nil {
		return nil, err
	}
	reply := replies.of(0)
	return reply.result, reply.err
}

// askMembers has the first of some requests answered, and as many of the others as one block can
// take now. The cost is that of each reply. It decrypts only
// after its last call, so no call depends on a score.
func (b *Brain) askMembers(
	ctx context.Context, requests []*hostcall.Request, table *blockState,
) (*Replies, error) {
	r := &Replies{Result: Result{Brain: b.name, Module: b.module, PublicArguments: argsMap(nil)}}
	watch := stopwatch{now: b.client.now, last: b.client.now()}
	started := watch.last
	b.client.event(ctx, Event{Phase: "encode"})
	rows, err := b.encodeAll(ctx, requests, nil, false)
	if err != nil {
		return nil, err
	}
	if err := b.checkMemory(ctx, rows[0].derived); err != nil {
		return nil, err
	}
	ctx = b.withLongTask(ctx, rows[0].plan)
	watch.lap(&r.Timings.Encode)
	q := &sealedQuestion{Question: blind.Question{Module: b.module}, rows: rows}
	if err := b.exchangeSealed(ctx, q, table, &watch, &r.Result); err != nil {
		return nil, err
	}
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
	watch.lap(&r.Timings.Decrypt)
	r.Timings.Total = millis(b.client.now().Sub(started))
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

// exchangeSealed sends a question to the members, and sets the answer that they have signed.
func (b *Brain) exchangeSealed(
	ctx context.Context, q *sealedQuestion, table *blockState, watch *stopwatch, r *Result,
) error {
	ctx, end := traceQuestion(ctx, "ask")
	defer end()
	m, err := b.reachMembers(ctx)
	// The members of an old seal may be absent, or refuse it for any reason.
	if err != nil && b.renewSeal(ctx, m.record) {
		m.hangUp(ctx)
		m, err = b.reachMembers(ctx)
	}
	defer func() {
		table.settle(m, q.member)
		r.Cost = m.hangUp(ctx).each(q.answered())
	}()
	if err == nil {
		err = b.choosePlan(ctx, m, q, table)
	}
	if err != nil {
		return notAsked(ctx, b.name, err)
	}
	watch.lap(&r.Timings.Queue)
	if ctx, err = b.prepareForest(ctx, q); err != nil {
		return err
	}
	defer b.revokeInputs(ctx, q)
	if err := b.encryptSealed(ctx, q, watch, r); err != nil {
		return err
	}
	if err := b.signedAnswer(ctx, m, q, watch, r); err != nil {
		if q.Rows > 0 && b.sealed.row != nil && refusedFor(err, "sealed_brain_failed") {
			err = fmt.Errorf("a block failed, but single rows may work with --together=false: %w", err)
		}
		return notAsked(ctx, b.name, err)
	}
	return nil
}

// signedAnswer gets the answer from one member and its signature from another. It does not look for
// a third member if they disagree: either of them could be the one that lies.
func (b *Brain) signedAnswer(
	ctx context.Context, m *members, q *sealedQuestion, watch *stopwatch, r *Result,
) error {
	var resp *cerberusv1.RunResponse
	var first, second abi.Address
	estimate, _ := ctx.Value(longTaskKey{}).(string)
	b.client.event(ctx, Event{Phase: "task running", Detail: estimate})
	d := demand{use: useAnswer, least: 1, most: 1}
	if q.Rows > 0 {
		d = b.sealed.demand(m, q.Rows)
	}
	count, err := m.askOnce(ctx, d, func(ctx context.Context, at memberCall) (err error) {
		if first, q.member = at.member, at.member; d.block {
			q.Rows = at.count
		}
		resp, err = q.run(ctx, at, false, &r.Bytes)
		return err
	})
	if err != nil {
		return err
	}
	watch.lap(&r.Timings.Execute)
	statement := q.Statement(m.record.Digest(), resp.GetAnswer())
	if q.scheme, err = q.plan.scheme.First(q.Rows); err == nil {
		q.answer, err = q.scheme.Parse(resp.GetAnswer())
	}
	if err != nil || !signedBy(first, statement, resp.GetSignature()) {
		return fmt.Errorf("%w: the answer of member %s is malformed or lacks its signature; tell "+
			"the author of %s", ErrVerification, first, b.name)
	}
	r.Attestation = Attestation{State: AttestationMembers, Members: 1}
	if b.sealed.oneNode || len(m.record.Members) == 1 {
		return nil
	}
	b.client.event(ctx, Event{Phase: "verify", Detail: estimate})
	d.least, d.most = count, count
	err = m.cosign(ctx, first, d, func(ctx context.Context, at memberCall) (err error) {
		second = at.member
		resp, err = q.run(ctx, at, true, &r.Bytes)
		return err
	})
	if err != nil {
		return fmt.Errorf("no second member signed the answer: %w", err)
	}
	if !signedBy(second, statement, resp.GetSignature()) {
		return fmt.Errorf("%w: members %s and %s did not sign the same answer; tell the "+
			"author of %s", ErrVerification, first, second, b.name)
	}
	watch.lap(&r.Timings.Attest)
	r.Attestation.Members++
	return nil
}

// reachMembers connects to as many members as an answer needs, so that no key is made and no quota
// is spent in vain. The caller must hang up, also after an error.
func (b *Brain) reachMembers(ctx context.Context) (*members, error) {
	m := b.client.newMembers(b.sealed.seal.Load(), b.payment, b.signed)
	if err := m.reach(ctx, 1); err != nil || b.sealed.oneNode {
		return m, err
	}
	var err error
	if len(m.record.Members) == 1 {
		err = b.client.checkAlwaysAlone(m.record)
	} else if err = m.reach(ctx, 2); err != nil && ctx.Err() == nil {
		err = explain(fmt.Errorf("no second member can sign the answer (--one-node trusts one member "+
			"alone): %w", err), ProblemOneNode, "seal", b.name, "reason", notAskedReason(err))
	}
	return m, err
}

// checkAlwaysAlone refuses a seal with one member if this client has seen its name with several.
// Its user has not agreed to the word of one member then.
func (c *Client) checkAlwaysAlone(s *seal.Signed) error {
	c.lockMu.Lock()
	defer c.lockMu.Unlock()
	pins, err := readTable[sealPin](c.store, sealsLock)
	if err != nil || !pins[s.Cluster+"/"+s.Name].Several {
		return err
	}
	return explain(fmt.Errorf("%w: %s had several members and now has one; to trust that member alone, "+
		"retry with --one-node", ErrRefused, s.Name), ProblemOneNode, "seal", s.Name)
}

// encryptSealed encrypts a question and uploads the keys, and the inputs if no call can hold them.
func (b *Brain) encryptSealed(
	ctx context.Context, q *sealedQuestion, watch *stopwatch, r *Result,
) (err error) {
	f := q.plan.face
	enc := &encoded{derived: q.plan.derived(), inputs: q.rows[0].inputs}
	switch {
	case f.Forest != nil:
		vectors := make([][]float64, len(q.rows))
		for i, row := range q.rows {
			vectors[i] = row.inputs[b.manifest.Inputs[0].Name]
		}
		if enc.inputs, err = f.Spread(vectors); err != nil {
			return err
		}
	case f.IsBlock():
		enc.inputs = packRows(f.Inputs, f.Block, q.rows)
	}
	q.keys, err = b.client.keysFor(ctx, keyOrder{name: b.keyName, params: f.Params, need: f.Keys})
	if err != nil {
		return err
	}
	watch.lap(&r.Timings.Keygen)
	inputs, err := b.encrypt(ctx, enc, q.keys)
	if err != nil {
		return err
	}
	if q.Zero, err = q.plan.scheme.EncryptZero(q.keys.secret, b.client.rand); err != nil {
		return b.keyError(err)
	}
	watch.lap(&r.Timings.Encrypt)
	q.KeySet = q.keys.digest
	total := 0
	for _, in := range inputs {
		total += len(in.data)
	}
	for _, in := range inputs {
		named := &cerberusv1.NamedBlob{Name: in.name, Digest: in.digest[:], Bytes: int64(len(in.data))}
		if total <= runEnclosedBytesMax {
			named.Data = in.data
		}
		q.Inputs, q.inputs = append(q.Inputs, in.digest), append(q.inputs, named)
	}
	if total > runEnclosedBytesMax {
		q.uploaded = inputs
	}
	if _, err := b.uploadAll(ctx, q.keys, q.uploaded, &r.Bytes); err != nil {
		return err
	}
	watch.lap(&r.Timings.Upload)
	return nil
}

// run sends the question to one member.
func (q *sealedQuestion) run(
	ctx context.Context, at memberCall, signatureOnly bool, traffic *Bytes,
) (*cerberusv1.RunResponse, error) {
	req := &cerberusv1.RunRequest{
		Call: at.call, Inputs: q.inputs, Zero: q.Zero, SignatureOnly: signatureOnly,
		Rows: uint32(q.Rows),
	}
	if !q.KeySet.IsZero() {
		req.KeySet = q.KeySet[:]
	}
	traffic.Upload += int64(len(q.Zero))
	for _, in := range q.inputs {
		traffic.Upload += int64(len(in.GetData()))
	}
	resp, err := at.calls.Run(ctx, req)
	traffic.Download += int64(len(resp.GetAnswer()) + len(resp.GetSignature()))
	return resp, err
}

// signedBy reports whether signature is the member's signature of the statement.
func signedBy(member abi.Address, statement abi.Digest, signature []byte) bool {
	if len(signature) != len(identity.Signature{}) {
		return false
	}
	signer, err := identity.Recover(statement, identity.Signature(signature))
	return err == nil && signer == member
}
