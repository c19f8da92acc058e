package member

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// callLabel separates the digests by which repeated calls are recognized from all others.
const callLabel = "cerberus member call v1"

// A question is a call that needs the secret of a seal.
type question struct {
	caller api.Caller
	call   *cerberusv1.SealCall
	// kind is the kind of seal that the call is for.
	kind seal.Kind
	use  use
	// count is the number of questions in the call, at least 1.
	count int
	// digest covers every input that determines the response.
	digest abi.Digest
	// bulk reports that the call is expensive to pay for again. Its free repetitions outlast those
	// of other calls when the table of calls fills up.
	bulk bool
	// redeem reports that the call's session has no other calls, and is to be booked at once.
	redeem bool
	// voucher, if not nil, raises the count of the call's session.
	voucher *cerberusv1.Voucher
}

// An admission is a call that may use a secret once it has been counted.
type admission struct {
	seal *opened
	// left is the remainder of the caller's share of answers, once the call has been counted.
	left uint64
	// redemption books the payment of the counted call, if that asked for it.
	redemption []byte

	member   *Member
	entry    *entry
	question question
	listing  Listing
	charge   charge
	// freeSlot frees the work slot. It may be called repeatedly.
	freeSlot func()
	// freeMemory frees the call's reservation, and is nil if it has none. release does not call it,
	// because the answer keeps the memory.
	freeMemory func()
}

// admit is [Member.identify] followed by [admission.admit].
func (m *Member) admit(ctx context.Context, q question) (*admission, error) {
	a, err := m.identify(ctx, q)
	if err != nil {
		return nil, err
	}
	return a, a.admit(ctx, 0)
}

// identify checks that a call names the newest record of a seal that this member serves, and
// derives the digest by which a repetition is recognized.
//
// That digest covers the secret, the module or list, the caller, the use and q.digest. It omits the
// session and the signature, so a client that has lost an answer can fetch it again without a
// session. It also omits the record and its name: the answer stays the same when the author sells,
// renews, or moves the model to another name. q.digest must cover every input that determines the
// response. Otherwise a new question would pass as a repetition, and reveal more of the secret
// without count or payment. The use is covered so that a counted signature does not make the answer
// free.
func (m *Member) identify(ctx context.Context, q question) (_ *admission, err error) {
	defer m.noteRefusal(&err)
	e, listing, err := m.findSeal(ctx, q.caller, q.call)
	if err != nil {
		return nil, err
	}
	if e.record.Kind != q.kind {
		return nil, api.Refuse(api.InvalidArgument, "call.name", "%s is a sealed %s, not a %s",
			e.record.Name, e.record.Kind, q.kind)
	}
	quota, err := m.quota(ctx, e, q.caller.Address)
	if err != nil {
		return nil, err
	}
	digest := func(subject ...[]byte) abi.Digest {
		return abi.LabelledDigest(callLabel, slices.Concat(subject...), q.caller.Address[:],
			[]byte{byte(q.use)}, q.digest[:])
	}
	// Members up to release 0.5 recorded a bulk call by the seal's ID, and other calls by the record.
	call := digest(q.call.GetSealDigest())
	if q.bulk {
		id := e.record.ID()
		call = digest(id[:], e.record.Subject[:])
	}
	if !m.store.hasCall(call) {
		call = digest(quota.secret[:], e.record.Subject[:])
	}
	return &admission{member: m, entry: e, question: q, listing: listing, charge: charge{
		quota: quota, use: q.use, count: uint64(q.count), expiryMS: q.caller.ExpiryMS, bulk: q.bulk,
		call: call,
	}}, nil
}

// checkReplay refuses a question whose signature has been used before.
func (m *Member) checkReplay(caller api.Caller) (err error) {
	defer m.noteRefusal(&err)
	return m.cfg.CheckReplay(caller)
}

// noteRefusal counts an error for the metrics, unless the caller has only stopped waiting.
func (m *Member) noteRefusal(err *error) {
	if *err != nil && !errors.Is(*err, context.DeadlineExceeded) &&
		!errors.Is(*err, context.Canceled) {
		m.refused.Add(1)
	}
}

// admit checks that a call is a repetition, or else is within its quota and has any session that
// the seal requires. It then reserves the given bytes of memory, waits for a work slot, and
// acquires the secret. Unless it fails, the caller must release the admission and free the memory.
//
// admit counts nothing and spends nothing. It only refuses hopeless calls before they take a
// slot, so concurrent calls can all be admitted against the same remainder of a quota.
// [admission.count] decides again in a write transaction, and must succeed before anything is
// computed from both the secret and the inputs.
func (a *admission) admit(ctx context.Context, bytes int64) (err error) {
	m := a.member
	defer m.noteRefusal(&err)
	repeat, err := m.store.check(a.charge, m.cfg.Now())
	if err != nil {
		return m.storeError(ctx, err)
	}

	// A repetition needs no payment, and its session may have ended in a restart.
	if !repeat {
		if err := a.acceptPayment(); err != nil {
			return err
		}
	}

	// The memory comes first, so that a call behind slow readers holds no work slot.
	slots := m.slots
	if bytes > 0 {
		slots = m.reservedSlots
		a.freeMemory, err = m.runner.budget.reserve(ctx, a.question.caller.Address, a.buyer(), bytes)
		if err != nil {
			return err
		}
		defer func() {
			if err != nil {
				a.freeMemory()
			}
		}()
	}

	freeSlot, err := slots.acquire(ctx, a.buyer(), 1)
	if err != nil {
		return err
	}
	if a.seal, err = m.acquire(ctx, a.entry); err != nil {
		freeSlot()
		return err
	}
	a.freeSlot = sync.OnceFunc(freeSlot)
	return nil
}

// acceptPayment checks the call's session, and raises it by the call's voucher.
func (a *admission) acceptPayment() error {
	q := a.question
	if err := a.checkSession(); err != nil || q.voucher == nil || a.listing.Brain == 0 {
		return err
	}
	return a.member.cfg.Sessions.Raise(q.caller.Address, q.call.GetSession(), q.voucher)
}

// checkSession refuses a call for a seal with a slot unless it has a session that pays for it.
func (a *admission) checkSession() error {
	if a.listing.Brain == 0 {
		return nil
	}
	record := a.charge.record
	s, err := a.member.cfg.Sessions.Lookup(a.question.call.GetSession())
	switch {
	case err != nil:
		return err
	case s.Client != a.question.caller.Address || s.Brain != a.listing.Brain ||
		s.Module != record.ID():
		return api.Refuse(api.UnknownSession, "call.session",
			"the session is not one of this caller for %s", record.Name)
	case a.question.use == useAnswer && s.Price < a.listing.Price:
		return api.Refuse(api.Reason(state.CodePriceRose.String()), "",
			"a question to %s costs %s units, but the session pays %s", record.Name,
			typed.Amount(a.listing.Price), typed.Amount(s.Price))
	}
	return nil
}

// count charges the call to its session and writes it to the caller's count, unless it repeats a
// recent call. Nothing that depends on the secret and the inputs may be computed before that.
func (a *admission) count(ctx context.Context) error {
	m, c := a.member, a.charge
	if err := ctx.Err(); err != nil {
		return err
	}

	v, err := m.store.count(c, m.cfg.Now(), func() (*payment, error) { return a.pay(ctx) })
	if err != nil {
		m.refused.Add(1)
		return m.storeError(ctx, err)
	}
	if !v.repeat {
		m.counted[c.use].Add(c.count)
	}
	a.left, a.redemption = c.left(v.used)[useAnswer], v.call.redemption
	return nil
}

// pay deducts a new call from its session. It returns nil if the seal takes no vouchers.
func (a *admission) pay(ctx context.Context) (*payment, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	// The call may have been admitted as a repetition, without this check.
	if err := a.checkSession(); err != nil || a.listing.Brain == 0 {
		return nil, err
	}

	token := a.question.call.GetSession()
	settle, err := a.member.cfg.Sessions.Deduct(token, a.charge.count*order.Unit)
	if err != nil {
		return nil, err
	}
	return &payment{session: sessionOf(token), redeem: a.question.redeem, settle: settle}, nil
}

// freeCompilations is the number of compilations for unpaid calls that a record tolerates. A client
// that is interrupted causes such a call, and its count would appear on no invoice.
const freeCompilations = 8

// countCompilation counts one question for a call that has caused a compilation, but was then not
// paid for. Plans can evict each other, so a caller could otherwise repeat that without limit. The
// call itself stays uncounted, so that its repetition is not free.
func (a *admission) countCompilation() {
	if a.entry.unpaid.Add(1) <= freeCompilations {
		return
	}
	c := a.charge
	c.count = 1
	c.bulk = false
	c.call = abi.SumDigest([]byte(rand.Text()))
	_, _ = a.member.store.count(c, a.member.cfg.Now(), nil)
}

// release ends the call's use of the secret and frees its work slot.
func (a *admission) release() {
	a.member.release(a.seal)
	a.freeSlot()
}
