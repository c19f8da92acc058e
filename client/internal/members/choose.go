package members

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A Member is a round's record of one member. Other packages may read its fields while the round
// has no concurrent call.
type Member struct {
	Address abi.Address

	// mu guards the fields below. It is not held while a question is on its way.
	mu ctxmutex.Mutex
	// Conn and Offer are nil until the member has been reached.
	Conn  *transport.MemberConn
	Offer *cerberusv1.GetQuotaResponse
	// Left is the remainder of the client's quota, without the calls in flight.
	Left [Uses]uint64
	// Failure, if not nil, excludes the member from the round.
	Failure error

	payers [Uses]*voucher.Prepayer
	// reopenings counts the sessions that the member has lost.
	reopenings int
}

// Paid returns the number of answers for which the member has received vouchers in this round.
func (m *Member) Paid() uint64 {
	if m.payers[Answer] == nil {
		return 0
	}
	return m.payers[Answer].Signed()
}

// A Demand describes one call.
type Demand struct {
	Use Use
	// Least and Most bound the number of its questions.
	Least, Most int
	// Cosigned means that a second member will be asked to sign the answer.
	Cosigned bool
	// Signers restricts the member that gives the answer's last signature, unless an earlier one is
	// among them.
	Signers Signers
	// Reserve asks the member to reserve credit for all questions.
	Reserve bool
	// Patient makes the call wait for credit at any member, and not only at the last candidate.
	Patient bool
	// Check, if not nil, returns the reason why a member that was reached cannot take the call.
	Check func(*Member) error
	// Confirm, if not nil, is called just before the call is paid for. Its error ends the call.
	Confirm func() error
}

func (d Demand) confirm() error {
	if d.Confirm == nil {
		return nil
	}
	return d.Confirm()
}

// Cosignature returns the demand for the second signature of an answer from the member first.
func (d Demand) Cosignature(first abi.Address) Demand {
	d.Use = Signature
	d.Cosigned = false
	if d.Signers.Accepts(first) {
		d.Signers = nil
	}
	return d
}

// Choose returns the first of some members that is present, and can take a call of the least size.
// It spends nothing.
func (r *Round) Choose(ctx context.Context, candidates []*Member, d Demand) (*Member, error) {
	if err := r.Check(d.Use); err != nil {
		return nil, err
	}
	if d.Cosigned || len(d.Signers) == 0 {
		return r.chooseAny(ctx, candidates, d)
	}

	candidates = d.Signers.filter(candidates)
	if len(candidates) == 0 {
		return nil, d.Signers.missingError(r.Record)
	}

	m, err := r.chooseAny(ctx, candidates, d)
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("no required signer can take the call (retry later, or name a further member "+
			"that you trust with --signer): %w", err)
	}
	return m, err
}

func (r *Round) chooseAny(ctx context.Context, candidates []*Member, d Demand) (*Member, error) {
	var failures []error
	for _, m := range candidates {
		left, err := r.quota(ctx, m, d)
		switch {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("ask %s: %w", r.Record.Name, ctx.Err())
		case r.cfg.Link.GaveUp(err):
			return nil, base.NewRPCError(base.ErrUnreachable, nil, base.RPCError{
				Doing: "ask " + r.Record.Name, Code: connect.CodeUnavailable, Reason: base.MemberAbsent,
				Message: fmt.Sprintf("no node has answered for %s", r.cfg.Link.Timeout),
				Fix:     "Check the network, and ask again.",
			})
		case err != nil:
			failures = append(failures, err)
		case left >= uint64(d.Least):
			return m, nil
		}
	}
	return nil, r.noMemberError(len(candidates), failures)
}

// quota returns the questions that remain at a member, or the reason why it cannot take a call.
func (r *Round) quota(ctx context.Context, m *Member, d Demand) (uint64, error) {
	if err := m.mu.LockContext(ctx); err != nil {
		return 0, err
	}
	defer m.mu.Unlock()

	switch {
	case m.Failure != nil:
	case r.cfg.Roster != nil:
		if err := r.consult(ctx, m, d.Use); err != nil {
			return 0, err
		}
	case m.Conn == nil:
		err := r.connect(ctx, m)
		if ctx.Err() != nil {
			return 0, ctx.Err() // The member is not at fault.
		}
		m.Failure = err
	}

	if m.Failure != nil || d.Check == nil {
		return m.Left[d.Use], m.Failure
	}
	return m.Left[d.Use], d.Check(m)
}

// noMemberError returns the error for a call that none of the candidates took. Those without a
// failure have no quota left.
func (r *Round) noMemberError(candidates int, failures []error) error {
	name := r.Record.Name
	if candidates == 0 {
		err := fmt.Errorf("%w: %s has no second member to sign its answers; to trust one member "+
			"alone, retry with --one-node", base.ErrRefused, name)
		return base.Explain(err, base.ProblemOneNode, "seal", name)
	}

	if len(failures) == 0 {
		self := r.cfg.Env.Identity.Address()
		return base.NewRPCError(base.ErrRefused, nil, base.RPCError{
			Doing: "ask " + name, Code: connect.CodeResourceExhausted, Reason: base.QuotaUsedUp,
			Message: fmt.Sprintf("the quota of %s is used up, or it has none", self),
			Fix: fmt.Sprintf("Ask the author for more: `cerberus seal sell %s %s N`, or `cerberus seal set "+
				"%[1]s --allow %[2]s=N` with a new total.", name, self),
		})
	}

	// A response explains more than an absence.
	responded := slices.IndexFunc(failures, func(err error) bool {
		return !base.RefusedFor(err, base.MemberAbsent)
	})
	cause := failures[max(0, responded)]
	if len(failures) < candidates && responded < 0 && r.cfg.Roster != nil {
		return absentShareError(name, cause)
	}
	if len(failures) < candidates {
		return fmt.Errorf("the quota is used up at the other members; %w", cause)
	}
	return cause
}

// ErrAbsentShare is wrapped by the error of a call with failover if the members that respond have
// no quota left. Such a call waits only briefly, because its caller may prefer to buy more rows.
var ErrAbsentShare = errors.New("the rest of the quota is out of reach")

func absentShareError(name string, cause error) error {
	absence := cause.Error()
	if e, ok := errors.AsType[*base.RPCError](cause); ok {
		absence = e.Doing + ": " + e.Message
	}

	unavailable := base.NewRPCError(base.ErrUnreachable, nil, base.RPCError{
		Doing: "ask " + name, Code: connect.CodeUnavailable, Reason: base.MemberAbsent,
		Message: fmt.Sprintf("the quota is used up at the members that respond, and any remainder is at "+
			"an absent one (%s)", absence),
		Fix: "Retry when that member is back, or ask the author for more rows.",
	})
	return fmt.Errorf("%w: %w", ErrAbsentShare, unavailable)
}

// connect reaches a member, and asks for its offer. m.mu must be held.
func (r *Round) connect(ctx context.Context, m *Member) error {
	conn, err := r.pool.Get(ctx, m.Address)
	if err != nil {
		return err
	}
	offer, err := r.getOffer(ctx, conn, m)
	if err != nil {
		return err
	}

	m.Conn = conn
	m.Offer = offer
	m.Left = quotaOf(offer)
	for use := range Uses {
		m.payers[use] = r.newPrepayer(conn, m.Address, use)
		m.payers[use].CountMax = sessionMax(offer, use)
		if r.Reserved != nil {
			m.Left[use] -= min(m.Left[use], r.Reserved(m.Address, use))
		}
	}
	return nil
}

// sessionMax returns the most questions of one session, or 0 if the member does not say.
func sessionMax(offer *cerberusv1.GetQuotaResponse, use Use) uint64 {
	credit := offer.GetQuestionsPerSession()
	if credit > 0 && use == Signature {
		return voucher.CallQuestionsMax // They are free, and take no credit.
	}
	return credit
}

func (r *Round) getOffer(
	ctx context.Context, conn *transport.MemberConn, m *Member,
) (offer *cerberusv1.GetQuotaResponse, err error) {
	req := &cerberusv1.GetQuotaRequest{Call: r.header(m.Address)}
	err = r.following(ctx, req.GetCall(), func() (err error) {
		offer, err = conn.Calls.GetQuota(ctx, req)
		return err
	})
	if err != nil {
		return nil, r.callError(m, err)
	}
	return offer, nil
}

func quotaOf(offer *cerberusv1.GetQuotaResponse) [Uses]uint64 {
	return [Uses]uint64{Answer: offer.GetQuestionsLeft(), Signature: offer.GetSignaturesLeft()}
}

// Next returns the first of some members that can take a call. If the answer must be signed, it
// shortens the demand to the signatures that a second member has left. An answer without one would
// be paid for, but never opened.
func (r *Round) Next(ctx context.Context, candidates []*Member, d Demand) (*Member, Demand, error) {
	first, err := r.Choose(ctx, candidates, d)
	if err != nil || !d.Cosigned {
		return first, d, err
	}

	second, err := r.Choose(ctx, r.Others(first.Address), d.Cosignature(first.Address))
	if err == nil {
		err = second.mu.LockContext(ctx)
	}
	if err != nil {
		return nil, d, fmt.Errorf("no second member can sign the answer: %w", err)
	}
	defer second.mu.Unlock()

	d.Most = int(min(uint64(d.Most), second.Left[Signature]))
	return first, d, nil
}

// Room returns the most questions that one call can have, within the members' quotas and one
// session's credit. It reserves no quota, but may open a session.
func (r *Round) Room(ctx context.Context, d Demand) (int, error) {
	r.active.RLock()
	defer r.active.RUnlock()

	m, d, err := r.Next(ctx, r.Members, d)
	if err != nil {
		return 0, err
	}
	if err := m.mu.LockContext(ctx); err != nil {
		return 0, err
	}
	defer m.mu.Unlock()

	room := min(uint64(d.Most), m.Left[d.Use])
	if most := sessionMax(m.Offer, d.Use); most > 0 {
		room = min(room, most)
	} else if r.Brain != 0 && r.cfg.Roster == nil {
		room = m.payers[d.Use].Probe(ctx, room)
	}
	return int(room), nil
}
