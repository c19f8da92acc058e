package exchange

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// A payment is the state of the money for one block.
//
// A member counts and charges a call before it computes the answer. It serves the same call again
// for free, but no other member does. A broken connection does not show whether the call was
// counted, so the client must remember where its money may be:
//
//	         record             markInDoubt
//	unpaid ─────────> recorded ─────────────> in doubt <── resumePayment
//	  ^                │    │                  │    │
//	  ├──── cancel ────┘    │                  │    │
//	  └──── cancel, forfeit ┼──────────────────┘    │
//	                        │ accept                │ accept
//	                        v                       │
//	                    answered <──────────────────┘
//	                        │ sign
//	                        v        reject
//	                     signed ───────────> rejected
//
// record writes the journal before the call is sent. In the other order, a crash in between would
// make the next run pay again. The payment stays recorded until a request may have reached the
// member without a final response, and is in doubt from then on. A payment from the journal is
// always in doubt.
//
// cancel returns to unpaid at no cost, and therefore needs evidence that the member has no count.
// For a recorded payment, most refusals are such evidence. For one in doubt they say nothing about
// the earlier request, unless a repetition never gets them: see [notCounted].
//
// forfeit gives up without evidence, as when the member stays away. The amount is added to the
// cost of the rows, and the user is warned before they are paid for again.
//
// An answered payment is never given up, and only its second signature is sought again. The answer
// leaves the payment only through sign, because a single dishonest member could have chosen it. If
// it then fails its controls, the journal keeps the rejection, so that the member gets no second
// chance with other controls.
type payment struct {
	env     *base.Env
	journal *journal.Journal
	// first is the index of the block's first row, which names its entry.
	first int

	state paymentState
	// entry is the stored form of the payment. Its Member is zero exactly if the state is unpaid.
	entry journal.Entry
	// answer is set in the state answered.
	answer []byte
	// warning, if not nil, must be announced before the next payment.
	warning *base.Event
}

type paymentState int

const (
	unpaid paymentState = iota
	recorded
	inDoubt
	answered
	signed
	rejected
)

// A SignedAnswer is an answer that all required members have signed. Only this package can
// construct one with content.
type SignedAnswer struct {
	data       []byte
	signatures []Signature
}

// A Signature is a member's signature of [Query.Statement] for a record.
type Signature struct {
	Member abi.Address
	Record *seal.Signed
	Value  []byte
}

// Bytes returns the answer.
func (a SignedAnswer) Bytes() []byte { return a.data }

// Signatures returns the signatures, beginning with that of the member that has answered.
func (a SignedAnswer) Signatures() []Signature { return a.signatures }

// resumePayment returns the payment of an entry, which is unpaid unless that names a member.
func resumePayment(env *base.Env, j *journal.Journal, first int, e journal.Entry) *payment {
	p := &payment{env: env, journal: j, first: first, entry: e}
	if !e.Member.IsZero() {
		p.state = inDoubt
	}
	return p
}

// isOpen reports whether a member may have counted a call whose answer is missing.
func (p *payment) isOpen() bool { return p.state == recorded || p.state == inDoubt }

// record notes that a paid call is about to be sent. It forfeits an earlier one that is open. rows
// is [journal.Entry.Rows].
func (p *payment) record(
	ctx context.Context, member abi.Address, question abi.Digest, rows int, price string,
) error {
	p.forfeitUnanswered()
	p.warn(ctx)

	p.state = recorded
	p.entry.Member = member
	p.entry.Question = question
	p.entry.Rows = rows
	p.entry.Price = price
	p.entry.Time = p.env.Now().Unix()
	return p.save()
}

// markInDoubt notes that a request may have reached the member.
func (p *payment) markInDoubt() {
	if p.state == recorded {
		p.state = inDoubt
	}
}

// cancel ends an open payment that the member has not counted. The journal need not know, since a
// later run would find out the same.
func (p *payment) cancel() {
	p.state = unpaid
	p.entry.Member = abi.Address{}
}

// forfeit gives up the open payment, if there is one, and adds it to the losses.
func (p *payment) forfeit(reason string) {
	if !p.isOpen() {
		return
	}

	e := &p.entry
	if e.Rejected {
		reason += " since the block failed its controls"
	}
	p.warning = new(journal.PayAgain(min(e.Size, e.Questions()), p.first, reason))

	e.Lost += e.Questions()
	e.LostPrice += e.Amount()
	e.Answer = abi.Digest{}
	e.Booked = nil
	p.cancel()
}

func (p *payment) forfeitUnanswered() {
	p.forfeit(fmt.Sprintf("member %s did not answer", p.entry.Member))
}

// inherit takes over the losses of an earlier block for the same rows.
func (p *payment) inherit(old *payment) {
	p.entry.Lost = old.entry.Lost
	p.entry.LostPrice = old.entry.LostPrice
	p.warning = old.warning
}

// warn announces a second payment, if one is due.
func (p *payment) warn(ctx context.Context) {
	if p.warning != nil {
		p.env.Emit(ctx, *p.warning)
		p.warning = nil
	}
}

// accept takes the answer that the paid member has signed.
func (p *payment) accept(answer []byte, digest abi.Digest) error {
	p.state = answered
	p.answer = answer
	p.entry.Answer = digest
	return p.save()
}

// sign releases the answer, once it has all required signatures.
func (p *payment) sign(signatures ...Signature) SignedAnswer {
	answer := SignedAnswer{p.answer, signatures}
	p.state = signed
	p.answer = nil
	return answer
}

// reject notes that the signed answer has failed its controls.
func (p *payment) reject() error {
	p.state = rejected
	p.entry.Rejected = true
	return p.save()
}

func (p *payment) save() error { return p.journal.Write(p.first, p.entry) }

// notCounted reports whether a refusal shows that the member has no count of the call, because a
// repetition needs neither a session nor a quota.
func notCounted(err error) bool {
	return base.RefusedFor(err, base.UnknownSession, base.QuotaUsedUp, base.PriceRose)
}
