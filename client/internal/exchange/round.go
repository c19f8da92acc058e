package exchange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// repeatWindow is how long a member serves a counted call again without payment. A busy one has
// only shortRepeatWindow for some protocols.
const (
	repeatWindow      = 7 * 24 * time.Hour
	shortRepeatWindow = 10 * time.Minute
)

// advance makes the calls that the payment still needs, within the current round.
func (f *flight) advance(ctx context.Context) (SignedAnswer, error) {
	f.round.OnSession = f.recordSession

	var err error
	switch {
	case f.payment.state == unpaid:
		err = f.buy(ctx)
	case f.payment.isOpen():
		err = f.fetchAgain(ctx)
	case !f.round.Record.HasMember(f.Entry.Member):
		err = fmt.Errorf("%w: member %s was removed from %s before its answer was signed",
			base.ErrRefused, f.Entry.Member, f.stream.cfg.Name)
	}
	if err != nil {
		return SignedAnswer{}, err
	}
	return f.cosign(ctx)
}

// recordSession writes a new session to the journal, so that a later run can free its credit.
func (f *flight) recordSession(
	member abi.Address, use members.Use, s *voucher.Session,
) (*voucher.Session, error) {
	key := sessionKey{member: member, use: use, name: f.round.Record.Name}
	if use == members.Answer {
		key.price = f.round.Price
	}
	if old := f.unopened[key]; old != nil && old.Token == nil {
		return old, nil
	}
	f.unopened[key] = s

	stored := journal.Session{Member: member, Use: use, ID: s.ID[:], Expires: s.Expires}
	f.Entry.Sessions = append(f.Entry.Sessions, stored)
	return s, f.payment.save()
}

// A resizeError is the error of [flight.resize], after which the block has no valid query.
type resizeError struct{ error }

func (e resizeError) Unwrap() error { return e.error }

// buy pays the members in turn until one answers.
func (f *flight) buy(ctx context.Context) error {
	s := f.stream
	if err := f.checkWanted(); err != nil {
		return err // During an outage, no payment is reached that would notice it.
	}
	demand := s.demand(f.round, f.protocol, f.Questions)
	demand.Confirm = f.checkWanted

	s.cfg.Env.Emit(ctx, base.Event{Phase: "task running", Detail: f.Estimate})
	if s.failsOver() {
		return f.buyWithFailover(ctx, demand)
	}

	var (
		last      *members.Call
		resp      *cerberusv1.RunResponse
		resizeErr error
	)
	send := func(ctx context.Context, call *members.Call) (err error) {
		// A failure to resize is not the member's, and must not move the call to the next one.
		resizeErr = f.resize(ctx, call.Count)
		if resizeErr == nil {
			last = call
			resp, err = f.sendPaid(ctx, call)
		}
		return err
	}

	if _, err := f.round.Ask(ctx, demand, send); err != nil {
		return err
	}
	if resizeErr != nil {
		return resizeError{resizeErr}
	}
	return f.accept(last, resp)
}

// sendPaid records a call for which a member has just been paid, and sends it.
func (f *flight) sendPaid(
	ctx context.Context, call *members.Call,
) (*cerberusv1.RunResponse, error) {
	if err := f.record(ctx, call); err != nil {
		return nil, err
	}

	resp, err := f.ask(ctx, call, members.Answer, nil)
	if err == nil {
		return resp, nil
	}

	switch {
	case notCounted(err):
		f.payment.cancel()
	case f.payment.state == inDoubt:
		// An earlier attempt may have been counted, so the payment stays open.
	case mayFollowCount(err) && call.Charged(ctx):
		f.payment.markInDoubt()
	default:
		f.payment.cancel()
	}
	return nil, err
}

// record notes in the payment that a call is about to be sent.
func (f *flight) record(ctx context.Context, call *members.Call) error {
	rows := f.Questions
	if f.protocol.SingleRow {
		rows = 0
	}
	return f.payment.record(ctx, call.Member, f.query.Digest(), rows, f.round.Price)
}

// mayFollowCount reports whether an error can occur both before and after a call is counted. That
// includes all errors without a reason, such as a proxy's status 500 or a damaged response.
func mayFollowCount(err error) bool {
	return !base.Unsent(err) &&
		base.RefusedFor(err, "", "internal", base.BrainFailed, "key_set_mismatch", "input_mismatch")
}

// fetchAgain repeats the call of an open payment without a voucher. It returns errReplan if the
// rows must be paid for in a new block.
func (f *flight) fetchAgain(ctx context.Context) error {
	member := f.Entry.Member
	f.payment.markInDoubt()
	if !f.round.Record.HasMember(member) {
		f.payment.forfeit(fmt.Sprintf("member %s has left the seal", member))
		return f.replan()
	}
	if f.stream.cfg.Journal.HasExpired(f.Entry) {
		f.payment.forfeit("their journal entry has expired")
		return f.replan()
	}

	var call *members.Call
	err := f.stream.outlast(ctx, f.round, func() (err error) {
		call, err = f.round.Repetition(ctx, member)
		return err
	})
	if err != nil {
		return f.abandon(ctx, err)
	}

	resp, err := f.ask(ctx, call, members.Answer, nil)
	if err != nil {
		return f.abandon(ctx, base.WrapRPC("ask member "+member.String(), err))
	}
	return f.accept(call, resp)
}

// abandon ends an open payment whose repetition has failed. If the member may still answer, it
// keeps the payment, and returns the cause.
func (f *flight) abandon(ctx context.Context, cause error) error {
	cfg, p, e := &f.stream.cfg, f.payment, f.Entry

	others := f.round.Others(e.Member)
	hasSigner := slices.ContainsFunc(others, func(m *members.Member) bool {
		return cfg.Signers.Accepts(m.Address)
	})
	replaceable := hasSigner && (len(others) >= 2 || cfg.OneNode)

	// The member may have counted the call, and forgotten it since.
	age := cfg.Env.Now().Sub(time.Unix(e.Time, 0))
	forgotten := e.Time != 0 && age > repeatWindow || !e.Answer.IsZero()

	switch {
	case ctx.Err() == nil && errors.Is(cause, base.ErrUnreachable) && replaceable:
		p.forfeit(fmt.Sprintf("member %s is absent", e.Member))
	case base.RefusedFor(cause, "repeat_limit"), notCounted(cause) && forgotten:
		p.forfeit(fmt.Sprintf("member %s no longer repeats their answers", e.Member))
	case notCounted(cause):
		// Entries of the journal's first version have no time.
		if e.Time == 0 || f.protocol.ShortLived && age > shortRepeatWindow {
			p.warning = new(journal.PayAgain(e.Size, p.first, "the member has no record of an earlier call"))
		}
		p.cancel()
	default:
		return cause
	}
	return f.replan()
}

// replan returns errReplan, unless a new block would give the members another chance at controls
// that they have failed.
func (f *flight) replan() error {
	if f.Entry.Rejected {
		return fmt.Errorf("%w: these rows have failed their controls before, and the member does not "+
			"repeat its answer", base.ErrVerification)
	}
	return errReplan
}

// accept checks the form and the signature of an answer, and stores it in the payment.
func (f *flight) accept(call *members.Call, resp *cerberusv1.RunResponse) error {
	f.Stats.Watch.Lap(&f.Stats.Execute)
	name := f.stream.cfg.Name
	answer := resp.GetAnswer()
	digest := abi.SumDigest(answer)

	wellFormed := len(answer) == f.query.AnswerBytes() &&
		len(resp.GetNonce()) == f.protocol.NonceBytes && f.query.Check(answer) == nil
	if !wellFormed || !f.signedBy(call, digest, resp.GetSignature()) {
		return fmt.Errorf("%w: the answer of member %s is malformed or lacks its signature; tell "+
			"the author of %s", base.ErrVerification, call.Member, name)
	}

	if err := f.checkOnlyAnswer(call.Member, digest); err != nil {
		return err
	}

	if amount, err := typed.ParseAmount(resp.GetBooking().GetAmount()); err == nil && !call.Online {
		f.Entry.Booked = &amount
		f.receipt = new(resp.GetBooking().GetReceipt())
	}
	f.nonce = resp.GetNonce()
	f.signature = f.signatureOf(call, resp)
	return f.payment.accept(answer, digest)
}

// checkOnlyAnswer returns an error if the block has had another answer, since each further one
// could reveal more of the client's key. A protocol with nonces must tolerate that.
func (f *flight) checkOnlyAnswer(member abi.Address, answer abi.Digest) error {
	if f.protocol.NonceBytes > 0 {
		return nil
	}

	cfg := &f.stream.cfg
	if earlier := f.Entry.Answer; earlier.IsZero() || earlier == answer {
		if ok, err := cfg.Journal.ClaimAnswer(f.Entry, answer); ok || err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: member %s has answered the same rows differently before; tell the "+
		"author of %s", base.ErrVerification, member, cfg.Name)
}

// cosign has a second member sign the answer, if one must. It does not look for a third member if
// the two disagree, because either of them could be the one that lies.
func (f *flight) cosign(ctx context.Context) (SignedAnswer, error) {
	s, first := f.stream, f.Entry.Member

	// An earlier run may have paid a member that is no required signer. A signature is free, so that
	// answer gets a second one even if the user accepts one node.
	if !s.needsCosigner(f.round) && s.cfg.Signers.Accepts(first) {
		if err := s.checkAlone(f.round); err != nil {
			return SignedAnswer{}, err
		}
		return f.payment.sign(f.signature), nil
	}
	s.cfg.Env.Emit(ctx, base.Event{Phase: "verify", Detail: f.Estimate})

	second, resp, err := f.askSigner(ctx)
	if err != nil {
		return SignedAnswer{}, fmt.Errorf("no second member signed the answer: %w", err)
	}
	if !f.signedBy(second, f.Entry.Answer, resp.GetSignature()) {
		return SignedAnswer{}, fmt.Errorf("%w: members %s and %s did not sign the same answer; tell the "+
			"author of %s", base.ErrVerification, first, second.Member, s.cfg.Name)
	}

	f.Stats.Watch.Lap(&f.Stats.Attest)
	return f.payment.sign(f.signature, f.signatureOf(second, resp)), nil
}

// signatureOf returns the signature in the response to a call of the current round.
func (f *flight) signatureOf(call *members.Call, resp *cerberusv1.RunResponse) Signature {
	return Signature{
		Member: call.Member, Record: f.round.RecordOf(call.Header), Value: resp.GetSignature(),
	}
}

// askSigner returns the response of a second member, and the call to it.
func (f *flight) askSigner(
	ctx context.Context,
) (second *members.Call, resp *cerberusv1.RunResponse, err error) {
	d := f.stream.demand(f.round, f.protocol, f.Questions)
	d.Least = d.Most
	if f.stream.failsOver() {
		return f.signWithFailover(ctx, d)
	}

	send := func(ctx context.Context, call *members.Call) (err error) {
		second = call
		resp, err = f.ask(ctx, call, members.Signature, nil)
		return err
	}
	err = f.round.Cosign(ctx, f.Entry.Member, d, send)
	return second, resp, err
}

// signedBy reports whether the called member has signed the answer with a digest.
func (f *flight) signedBy(call *members.Call, answer abi.Digest, signature []byte) bool {
	if len(signature) != len(identity.Signature{}) {
		return false
	}

	statement := f.query.Statement(abi.Digest(call.Header.GetSealDigest()), answer)
	signer, err := identity.Recover(statement, identity.Signature(signature))
	return err == nil && signer == call.Member
}
