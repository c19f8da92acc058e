package voucher

import (
	"cmp"
	"context"
	"fmt"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// sessionLimit is the reason for which a node refuses a session while others hold the credit.
const sessionLimit = "session_limit"

// A Prepayer pays one member for each call just before it is made, and nothing beyond it. Its
// requests depend only on the numbers of questions and on the clock. The caller serializes its use.
type Prepayer struct {
	// Current is the session that new calls use, or nil.
	Current *Session
	// CountMax is the most questions that the member grants a session, or 0 if it does not say.
	CountMax uint64
	// OnSession, if not nil, is called before the first voucher of a session is signed. It returns
	// that session, or an earlier one whose voucher is to be sent again.
	OnSession func(*Session) (*Session, error)

	payer payer
	// lasting, if not 0, asks for a lasting session with that many questions.
	lasting uint64
}

// NewPrepayer returns a Prepayer. It sends nothing.
func NewPrepayer(t *Tariff, to Payee) *Prepayer {
	return &Prepayer{payer: payer{tariff: t, payee: to}}
}

// A Purchase is the number of questions to pay for.
type Purchase struct {
	Least, Most uint64
	// Reserve asks the member to reserve credit for all of them.
	Reserve bool
	// Wait, if not nil, paces the wait while other sessions hold the credit.
	Wait *retry.Backoff
}

// Signed returns the questions of all vouchers that the member could redeem.
func (p *Prepayer) Signed() uint64 { return p.payer.signed }

// Pay pays for a purchase from the current session, and returns the number of its questions, which
// the caller must treat as spent.
//
// Counted in questions, a session keeps
//
//	spent <= count <= countMax
//
// where spent were given to calls, count were accepted by the member, and countMax is its limit.
// Pay signs for spent plus the new questions and never ahead of them, because a member can redeem a
// voucher without answering. It sends nothing if count already covers them.
//
// The questions of one call cannot be divided among sessions. If the current session has no room
// for Least, or is due for renewal, Pay replaces it. A session with room for Least but not for Most
// yields fewer questions.
//
// If the payer cannot afford the total, Pay halves the new questions, down to Least. For example,
// after 100 questions a call for 256 tries the totals 356, 228, 164 and so on. A voucher that was
// sent and refused stays charged to the budget, since the member holds its signature.
func (p *Prepayer) Pay(ctx context.Context, buy Purchase) (uint64, error) {
	if !p.hasRoom(buy.Least) {
		var credit uint64
		if buy.Reserve {
			buy.Most = min(buy.Most, cmp.Or(p.CountMax, buy.Most))
			credit = buy.Most
		}
		if err := p.open(ctx, buy.Most, credit, buy.Wait); err != nil {
			return 0, err
		}
	}

	s := p.Current
	if s.countMax < buy.Least {
		return 0, base.NewRPCError(base.ErrRefused, nil, base.RPCError{
			Doing: "pay for " + p.payer.tariff.Name, Code: connect.CodeResourceExhausted,
			Reason:  sessionLimit,
			Message: fmt.Sprintf("the account's credit there covers %d of %d rows", s.countMax, buy.Least),
		})
	}

	used := s.Spent()
	total := min(used+buy.Most, s.countMax)
	for total > s.count {
		_, err := p.payer.send(ctx, s, total)
		switch {
		case err == nil:
			s.count = total
		case PayerFault(err) && total > used+buy.Least:
			total = used + max(buy.Least, (total-used)/2)
		default:
			return 0, err
		}
	}

	s.spent = total * order.Unit
	return total - used, nil
}

// hasRoom reports whether the current session can pay for a number of further questions.
func (p *Prepayer) hasRoom(questions uint64) bool {
	s := p.Current
	return s != nil && s.Spent()+questions <= s.countMax && p.payer.tariff.Env.Now().Before(s.renewAt)
}

// Probe returns how many of the wanted questions a session covers at a member that does not state
// its limit. It opens that session, with a voucher for one question. A member that fails to open it
// will fail at the call too, so Probe then returns wanted.
func (p *Prepayer) Probe(ctx context.Context, wanted uint64) uint64 {
	if err := p.open(ctx, 1, wanted, nil); err != nil {
		return wanted
	}
	return min(wanted, p.Current.countMax)
}

// open replaces the current session by one for count questions. If credit is not 0, the member is
// asked to reserve credit for that many.
func (p *Prepayer) open(ctx context.Context, count, credit uint64, wait *retry.Backoff) error {
	if old := p.Current; old != nil {
		// Closing returns the credit that the session has reserved. If it fails, the session expires.
		_, _ = p.payer.closeSession(ctx, old.Token, old.spent)
		p.Current = nil
	}

	start := p.payer.tariff.Env.Now().Round(0)
	s, err := p.payer.newSession(start)
	if err == nil && p.OnSession != nil {
		s, err = p.OnSession(s)
	}
	if err != nil {
		return err
	}

	s.wanted = max(credit, p.lasting)
	s.lasting = p.lasting > 0

	// Unless the session's limit is known, begin with a count that every node must accept.
	if credit == 0 || p.CountMax == 0 {
		count = min(count, sessionCountMin)
	}

	// Each attempt repeats the same voucher or a lower one, so waiting signs nothing more.
	resp, err := p.payer.send(ctx, s, count)
	for err != nil {
		switch {
		case PayerFault(err) && count > 1:
			count = 1
		case wait != nil && base.RefusedFor(err, sessionLimit):
			if err := wait.WaitTurn(ctx, err); err != nil {
				return err
			}
		default:
			return err
		}
		resp, err = p.payer.send(ctx, s, count)
	}

	if err := p.payer.opened(s, count, resp, start); err != nil {
		return err
	}
	p.Current = s
	return nil
}

// Close ends a session, and returns the number of its receipt if it has one by now. No call may be
// in flight. A session that cannot be closed ends when it expires.
func (p *Prepayer) Close(ctx context.Context, s *Session) (receipt *uint64, _ error) {
	return p.payer.closeSession(ctx, s.Token, 0)
}

// CloseLost ends the session of an earlier process, whose token is lost. It would hold the
// account's credit until it expires.
func (p *Prepayer) CloseLost(ctx context.Context, id [typed.NonceBytes]byte) {
	_, _ = p.payer.closeSession(ctx, id[:], 0)
}
