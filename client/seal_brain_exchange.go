package client

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// runEnclosedBytesMax is how many bytes of inputs fit into a call beside the encryption of zero.
const runEnclosedBytesMax = 3 << 20

// exchangeSealed sends a question to the members, and sets the answer that they have signed.
func (b *Brain) exchangeSealed(
	ctx context.Context, q *sealedQuestion, more int, table *blockState,
) error {
	ctx, end := traceQuestion(ctx, "ask")
	defer end()
	m, err := b.reachMembers(ctx, b.newMembers)
	defer func() {
		table.settle(m, q.member)
		q.result.Cost = m.hangUp(ctx)
	}()
	if err == nil {
		err = b.choosePlan(ctx, m, q, more, table)
	}
	if err != nil {
		return notAsked(ctx, b.name, err)
	}
	q.rows = q.rows[:q.size]
	q.watch.lap(&q.result.Timings.Queue)
	if ctx, err = b.prepareForest(ctx, q); err != nil {
		return err
	}
	defer b.revokeInputs(ctx, q)
	if err := b.encryptSealed(ctx, q); err != nil {
		return err
	}
	if _, err := b.uploadAll(ctx, b.client.blobs, q.keys, q.uploaded, &q.result.Bytes); err != nil {
		return err
	}
	q.watch.lap(&q.result.Timings.Upload)
	if err = b.getAnswer(ctx, m, q, q.run); err == nil {
		err = b.getSignature(ctx, m, q, q.run)
	}
	return b.unanswered(ctx, q, err)
}

// unanswered explains the error of a question's calls, if there is one.
func (b *Brain) unanswered(ctx context.Context, q *sealedQuestion, err error) error {
	if err == nil {
		return nil
	}
	if q.Rows > 0 && b.sealed.row != nil && refusedFor(err, "sealed_brain_failed") {
		err = fmt.Errorf("a block failed, but single rows may work with --together=false: %w", err)
	}
	return notAsked(ctx, b.name, err)
}

// A runFunc sends a question to one member, as [sealedQuestion.run] does.
type runFunc func(context.Context, memberCall, memberUse) (*cerberusv1.RunResponse, error)

// demandOf returns the demand for the answer to a question.
func (s *sealedBrain) demandOf(m *members, q *sealedQuestion) demand {
	if q.Rows > 0 {
		return s.demand(m, q.Rows)
	}
	return demand{use: useAnswer, least: 1, most: 1}
}

// getAnswer gets the answer from one member.
func (b *Brain) getAnswer(ctx context.Context, m *members, q *sealedQuestion, run runFunc) error {
	var resp *cerberusv1.RunResponse
	estimate, _ := ctx.Value(longTaskKey{}).(string)
	b.client.event(ctx, Event{Phase: "task running", Detail: estimate})
	d := b.sealed.demandOf(m, q)
	_, err := m.askOnce(ctx, d, func(ctx context.Context, at memberCall) (err error) {
		if q.member = at.member; d.block {
			q.Rows = at.count
		}
		resp, err = run(ctx, at, useAnswer)
		return err
	})
	if err != nil {
		return err
	}
	return b.takeAnswer(m, q, resp)
}

// takeAnswer checks the response of q.member, and sets the answer.
func (b *Brain) takeAnswer(
	m *members, q *sealedQuestion, resp *cerberusv1.RunResponse,
) (err error) {
	q.watch.lap(&q.result.Timings.Execute)
	statement := q.Statement(m.record.Digest(), resp.GetAnswer())
	if q.scheme, err = q.plan.scheme.First(q.Rows); err == nil {
		q.answer, err = q.scheme.Parse(resp.GetAnswer())
	}
	if err != nil || !signedBy(q.member, statement, resp.GetSignature()) {
		return fmt.Errorf("%w: the answer of member %s is malformed or lacks its signature; tell "+
			"the author of %s", ErrVerification, q.member, b.name)
	}
	q.blinded = resp.GetAnswer()
	q.result.Attestation = Attestation{State: AttestationMembers, Members: 1}
	return nil
}

// getSignature has a second member sign the answer, if one must. It does not look for a third
// member if the two disagree: either of them could be the one that lies.
func (b *Brain) getSignature(
	ctx context.Context, m *members, q *sealedQuestion, run runFunc,
) error {
	if b.sealed.oneNode || len(m.record.Members) == 1 {
		return nil
	}
	estimate, _ := ctx.Value(longTaskKey{}).(string)
	b.client.event(ctx, Event{Phase: "verify", Detail: estimate})
	var resp *cerberusv1.RunResponse
	var second abi.Address
	d := b.sealed.demandOf(m, q)
	d.least = d.most
	err := m.cosign(ctx, q.member, d, func(ctx context.Context, at memberCall) (err error) {
		second = at.member
		resp, err = run(ctx, at, useSignature)
		return err
	})
	if err != nil {
		return fmt.Errorf("no second member signed the answer: %w", err)
	}
	if !signedBy(second, q.Statement(m.record.Digest(), q.blinded), resp.GetSignature()) {
		return fmt.Errorf("%w: members %s and %s did not sign the same answer; tell the "+
			"author of %s", ErrVerification, q.member, second, b.name)
	}
	q.watch.lap(&q.result.Timings.Attest)
	q.result.Attestation.Members++
	return nil
}

// newMembers returns the caller of the members of the newest known seal.
func (b *Brain) newMembers() *members {
	return b.client.newMembers(b.sealed.seal.Load(), b.payment, b.signed)
}

// reachMembers connects to as many members as an answer needs, so that no key is made and no quota
// is spent in vain. The caller must hang up, also after an error.
func (b *Brain) reachMembers(ctx context.Context, newMembers func() *members) (*members, error) {
	m := newMembers()
	err := b.reach(ctx, m)
	// The members of an old seal may be absent, or refuse it for any reason.
	if err != nil && b.renewSeal(ctx, m) {
		m.hangUp(ctx)
		m = newMembers()
		err = b.reach(ctx, m)
	}
	return m, err
}

func (b *Brain) reach(ctx context.Context, m *members) error {
	if err := m.reach(ctx, 1); err != nil || b.sealed.oneNode {
		return err
	}
	var err error
	if len(m.record.Members) == 1 {
		err = b.client.checkAlwaysAlone(m.record)
	} else if err = m.reach(ctx, 2); err != nil && ctx.Err() == nil {
		err = explain(fmt.Errorf("no second member can sign the answer (--one-node trusts one member "+
			"alone): %w", err), ProblemOneNode, "seal", b.name, "reason", notAskedReason(err))
	}
	return err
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

// encryptSealed encrypts a question, and sets aside the inputs for an upload if no call can hold
// them.
func (b *Brain) encryptSealed(ctx context.Context, q *sealedQuestion) (err error) {
	f := q.plan.face
	enc := &encoded{derived: q.plan.derived(), inputs: q.rows[0].inputs, nonce: q.nonce}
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
	q.watch.lap(&q.result.Timings.Keygen)
	inputs, err := b.encrypt(ctx, enc, q.keys)
	if err != nil {
		return err
	}
	random := b.randomFor(q.keys, q.nonce, "zero"+joinDigests(inputs), nil)
	if q.Zero, err = q.plan.scheme.EncryptZero(q.keys.secret, random); err != nil {
		return b.keyError(err)
	}
	q.watch.lap(&q.result.Timings.Encrypt)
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
	return nil
}

// run sends the question to one member.
func (q *sealedQuestion) run(
	ctx context.Context, at memberCall, use memberUse,
) (*cerberusv1.RunResponse, error) {
	traffic := &q.result.Bytes
	req := &cerberusv1.RunRequest{
		Call: at.call, Inputs: q.inputs, Zero: q.Zero, SignatureOnly: use == useSignature,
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
