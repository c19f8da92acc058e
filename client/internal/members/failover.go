package members

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// This file has the steps of a call in a round with a [Roster]. Package exchange supervises them,
// and decides when a call moves to the next member.

// reopeningsMax is how often one round pays a member again that has lost its session or quota.
const reopeningsMax = 3

// consult updates a member from the roster, and returns the reason why it cannot take a call.
// Unlike the failure of a call, that does not exclude it from the round. m.mu must be held.
func (r *Round) consult(ctx context.Context, m *Member, use Use) error {
	call := r.header(m.Address)
	maxAge := cmp.Or(r.offerAge, offerLifetime)
	err := r.following(ctx, call, func() error { return r.cfg.Roster.reach(ctx, m, call, maxAge) })
	if base.RefusedFor(err, base.SealReplaced) {
		// If that is a lie, the member must not hold up the next call too.
		r.cfg.Roster.strike(m.Address)
	}
	if err != nil {
		return err
	}

	if r.Reserved != nil {
		m.Left[use] -= min(m.Left[use], r.Reserved(m.Address, use))
	}
	_, err = r.admit(m.Address, use)
	return err
}

// admit returns the epoch of a member's losses, or the reason why it must not get a voucher now.
func (r *Round) admit(member abi.Address, use Use) (epoch uint64, _ error) {
	roster := r.cfg.Roster
	roster.mu.Lock()
	defer roster.mu.Unlock()

	p := roster.peer(member)
	tokens, epoch := roster.losses.Tokens(member, r.cfg.Env.Now())
	switch {
	case r.priceOf(use) > 0 && tokens == 0:
		return epoch, lossLimitError(r.Record.Name, member)
	case use == Answer && p.absence == nil && p.overdue > 0:
		return epoch, Unavailable(member, "is overdue with an earlier call")
	}
	return epoch, p.absence
}

func (r *Round) priceOf(use Use) typed.Amount { return voucher.Amount(r.tariff(use).Price) }

// Survey probes all members at once, and returns the offers of those that have made one.
func (r *Round) Survey(ctx context.Context) []*cerberusv1.GetQuotaResponse {
	var probes sync.WaitGroup
	for _, m := range r.Members {
		probes.Go(func() { m.Failure = r.cfg.Roster.reach(ctx, m, r.header(m.Address), 0) })
	}
	probes.Wait()

	var offers []*cerberusv1.GetQuotaResponse
	for _, m := range r.Members {
		if m.Failure == nil {
			offers = append(offers, m.Offer)
		}
	}
	return offers
}

// Spare returns a round that tells by new probes whether a call could do without some members. It
// also omits those that have refused the call, and may be used while r has a call.
func (r *Round) Spare(without ...abi.Address) *Round {
	spare := &Round{Terms: r.Terms, cfg: r.cfg, offerAge: probeInterval}
	spare.newest.Store(r.newest.Load())

	for _, m := range r.Members {
		refused := m.Failure != nil && !errors.Is(m.Failure, base.ErrUnreachable)
		if !refused && !slices.Contains(without, m.Address) {
			spare.Members = append(spare.Members, &Member{Address: m.Address, mu: ctxmutex.New()})
		}
	}
	return spare
}

// An Attempt is the payment and the call at one member.
type Attempt struct {
	Call

	// Signed is the number of questions that the member can charge or count because of the attempt.
	Signed int
	Price  typed.Amount

	round  *Round
	member *Member
	peer   *peer
	use    Use
	// taken is the quota that the attempt holds.
	taken  uint64
	ticket voucher.Ticket
	epoch  uint64
}

// Begin takes the quota for a call at a member that [Round.Next] has chosen. The caller must end
// the attempt. It returns nil if concurrent calls have taken the quota.
func (r *Round) Begin(m *Member, d Demand) *Attempt {
	roster := r.cfg.Roster
	roster.mu.Lock()
	defer roster.mu.Unlock()

	p := roster.peer(m.Address)
	count := min(uint64(d.Most), p.left[d.Use])
	if count < uint64(d.Least) {
		return nil
	}
	p.left[d.Use] -= count
	p.taken[d.Use] += count

	call := Call{
		Member: m.Address, Client: m.Conn.Calls, Header: r.header(m.Address),
		Online: m.Offer.GetOnline(),
	}
	return &Attempt{
		Call: call, Price: r.priceOf(d.Use), round: r, member: m, peer: p, use: d.Use, taken: count,
	}
}

// Pay completes the attempt's Call. Any request for that goes through vouchers.
func (a *Attempt) Pay(
	ctx context.Context, d Demand, vouchers cerberusv1connect.VoucherServiceClient,
) error {
	r, m := a.round, a.member
	if r.Brain == 0 {
		if err := d.confirm(); err != nil {
			return err
		}
		a.Count = int(a.taken)
		a.Signed = a.Count
		return nil
	}

	most, err := a.affordable(ctx, uint64(d.Least))
	if err != nil {
		return err
	}

	a.ticket, err = a.peer.tabs[a.use].Take(ctx, voucher.Order{
		Purchase: voucher.Purchase{
			Least: uint64(d.Least), Most: most, Reserve: d.Reserve,
			Wait: retry.NewBackoff(r.cfg.Env, r.cfg.Policy.QueueTimeout),
		},
		Tariff:   r.tariff(a.use),
		Payee:    voucher.Payee{URL: m.Conn.URL, Address: m.Address, Calls: vouchers},
		CountMax: sessionMax(m.Offer, a.use),
		Lasting:  a.Online,
		Admit: func() (err error) {
			if a.epoch, err = r.admit(m.Address, a.use); err != nil {
				return errNextMember
			}
			return d.confirm()
		},
	})

	a.Count = int(a.ticket.Count)
	a.Signed = int(a.ticket.Signed)
	a.Header.Session = a.ticket.Token
	a.Voucher = a.ticket.Voucher
	return err
}

// affordable returns the number of questions to pay for. Once a member has found the funds lacking,
// it reads them first, because every refused voucher would be a loss.
func (a *Attempt) affordable(ctx context.Context, least uint64) (uint64, error) {
	cfg := a.round.cfg
	cfg.Roster.mu.Lock()
	refusal := cfg.Roster.unfunded
	cfg.Roster.mu.Unlock()
	if refusal == nil || a.Price == 0 {
		return a.taken, nil
	}

	ctx, cancel := context.WithTimeout(ctx, retry.SilenceTimeout)
	defer cancel()
	covered := uint64(cfg.Wallet.Funds(ctx) / a.Price)
	if covered < least {
		return 0, refusal
	}
	return min(covered, a.taken), nil
}

// Succeed ends an attempt with a response, in which the member has stated its remaining answers.
func (a *Attempt) Succeed(left uint64) {
	a.finish(uint64(a.Count), false)

	roster := a.round.cfg.Roster
	roster.mu.Lock()
	defer roster.mu.Unlock()

	p := a.peer
	if !p.heard.IsZero() {
		p.heard = roster.env.Now()
	}
	if a.use == Answer {
		p.left[Answer] = min(p.left[Answer], left)
		roster.unfunded = nil
	}
}

// Fail ends an attempt with an error. It returns nil if the call should go on to the next member,
// and otherwise the error of the call.
func (a *Attempt) Fail(ctx context.Context, err error) error {
	r, m := a.round, a.member
	skipped := errors.Is(err, errNextMember)
	a.finish(0, !skipped)
	if skipped {
		return nil
	}

	if errors.As(err, new(*connect.Error)) {
		err = r.callError(m, err)
	}
	fromMember := errors.As(err, new(*base.RPCError)) || errors.Is(err, base.ErrVerification)
	if ctx.Err() == nil && (a.use == Signature || fromMember) {
		a.noteFailure(err)
	}

	switch {
	case ctx.Err() != nil:
		return err
	case a.use == Answer && (errors.Is(err, base.ErrVerification) || voucher.PayerFault(err)):
		// A signer must not be able to end a call in this way, at the cost of the paid member's bucket.
		return err
	case base.RefusedFor(err, base.UnknownSession, base.QuotaUsedUp) && m.reopenings < reopeningsMax:
		m.reopenings++
	default:
		m.Failure = err
	}

	r.Arrange(r.cfg.Roster.Order(r.newest.Load()))
	return nil
}

// finish returns the quota beyond some used questions, and ends the use of the session.
func (a *Attempt) finish(used uint64, failed bool) {
	p := a.peer
	p.tabs[a.use].Finish(a.ticket, failed)

	roster := a.round.cfg.Roster
	roster.mu.Lock()
	defer roster.mu.Unlock()
	p.finished[a.use] += a.taken
	p.left[a.use] += min(a.taken-used, math.MaxUint64-p.left[a.use])
}

// noteFailure makes the next call probe every member before it pays, since a refusal may apply to
// all of them.
func (a *Attempt) noteFailure(err error) {
	roster := a.round.cfg.Roster
	roster.strike(a.Member)

	roster.mu.Lock()
	defer roster.mu.Unlock()

	for _, p := range roster.peers {
		p.heard = time.Time{}
	}

	switch {
	case a.Price > 0 && voucher.Unaffordable(err):
		roster.unfunded = err
	case errors.Is(err, base.ErrUnreachable):
		roster.markAbsent(a.peer, err)
	case base.RefusedFor(err, base.UnknownSession):
		a.peer.tabs[Uses-1-a.use].Retire() // A restart has ended the session of the other use too.
	}
}

// Blame charges a lost payment to the member's bucket, and has the member tried last.
func (a *Attempt) Blame() {
	roster := a.round.cfg.Roster
	if a.round.priceOf(Answer) > 0 {
		roster.losses.Take(a.Member, a.epoch, roster.env.Now())
	}
	roster.strike(a.Member)
}

// lossLimitError returns the error for a member whose bucket is empty.
func lossLimitError(name string, member abi.Address) error {
	return base.NewRPCError(base.ErrRefused, nil, base.RPCError{
		Doing: "ask " + name, Code: connect.CodeResourceExhausted, Reason: base.LossLimit,
		Message: fmt.Sprintf("member %s has left %d recent payments without an answer, and gets no "+
			"more for up to an hour", member, retry.LossBurst),
		Fix: "Tell the author. Restarting this program lifts the limit.",
	})
}
