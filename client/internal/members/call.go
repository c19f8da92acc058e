package members

import (
	"context"
	"errors"
	"fmt"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/transport"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// A Call is one call to one member.
type Call struct {
	Member abi.Address
	Client cerberusv1connect.MemberServiceClient
	// Header belongs in the request.
	Header *cerberusv1.SealCall
	// Count is the number of questions that were paid for, and First is the index of the first in
	// [Round.AskAll].
	First, Count int
	// Online means that the call has failover, and that the member supports it. Its session then has
	// other calls too. Voucher, if not nil, belongs in the request.
	Online  bool
	Voucher *cerberusv1.Voucher

	// payer and session are nil for a call without a voucher.
	payer   *voucher.Prepayer
	session *voucher.Session
	// lost is set once an attempt may have arrived without a reply.
	lost bool
}

// A SendFunc makes a call, and verifies the response. When it is given the same Call again, it must
// send the same request, which the member counts once.
type SendFunc func(ctx context.Context, call *Call) error

// Charged reports whether the member may have charged a call that it then refused. It finds out by
// closing the session: a charged one has a receipt, or has ended already.
func (c *Call) Charged(ctx context.Context) bool {
	if c.session == nil {
		return false
	}
	receipt, err := c.payer.Close(ctx, c.session)
	return receipt != nil || err != nil
}

// observe notes the outcome of an attempt, and returns it.
func (c *Call) observe(err error) error {
	if base.Unanswered(err) && !base.Unsent(err) && !connect.IsWireError(err) {
		c.lost = true
	}
	return err
}

// Repetition returns a call without payment, which the member serves only if it has counted the
// same question before.
func (r *Round) Repetition(ctx context.Context, member abi.Address) (*Call, error) {
	conn, err := r.pool.Get(ctx, member)
	if err != nil {
		return nil, err
	}
	return &Call{Member: member, Client: conn.Calls, Header: r.header(member)}, nil
}

func (r *Round) header(member abi.Address) *cerberusv1.SealCall {
	digest := r.newest.Load().Digest()
	return &cerberusv1.SealCall{Name: r.Record.Name, SealDigest: digest[:], Member: member[:]}
}

// AskAll has n questions answered, in calls of at most batch questions. It repeats a call after a
// broken connection or a new record. The first done questions were answered, and err is the reason
// why the others were not.
func (r *Round) AskAll(ctx context.Context, n, batch int, send SendFunc) (done int, err error) {
	sendWithRetries := func(ctx context.Context, call *Call) error {
		call.First = done
		return r.cfg.Link.Resume(ctx, func() error {
			return call.observe(r.following(ctx, call.Header, func() error { return send(ctx, call) }))
		})
	}

	for done < n {
		count, err := r.Ask(ctx, Demand{Least: 1, Most: min(n-done, batch)}, sendWithRetries)
		if err != nil {
			return done, err
		}
		done += count
	}
	return done, nil
}

// Ask has one call answered, and returns the number of its questions.
//
// A broken connection does not show whether the member has counted the call, so moving to another
// member could pay twice. send should therefore repeat the call before it returns an error.
func (r *Round) Ask(ctx context.Context, d Demand, send SendFunc) (int, error) {
	r.active.RLock()
	defer r.active.RUnlock()

	count, err := r.callInTurn(ctx, r.Members, d, send)
	r.answered.Add(uint64(count))
	return count, err
}

// Cosign has a call run by a member other than first, which returns only its signature.
func (r *Round) Cosign(ctx context.Context, first abi.Address, d Demand, send SendFunc) error {
	r.active.RLock()
	defer r.active.RUnlock()

	_, err := r.callInTurn(ctx, r.Others(first), d.Cosignature(first), send)
	return err
}

// callInTurn makes one call at the first of the candidates that has quota and responds, and returns
// the number of its questions. r.active must be read-locked.
//
// A member must not be able to collect payments by failing again and again. A failed call excludes
// it from the round, with two exceptions. A member that has lost its session gets one new session.
// A member that reports an exhausted quota keeps the payment for the next call, and its remainder
// shrinks below the size of the refused one. Failures that would be the same everywhere, such as a
// lack of funds or a replaced seal, end the loop at once.
func (r *Round) callInTurn(
	ctx context.Context, candidates []*Member, d Demand, send SendFunc,
) (int, error) {
	for {
		m, d, err := r.Next(ctx, candidates, d)
		if err != nil {
			return 0, err
		}

		d.Patient = d.Patient || m == candidates[len(candidates)-1]
		call, err := r.pay(ctx, m, d)
		if errors.Is(err, errNextMember) {
			continue
		}
		if err != nil {
			return 0, err
		}

		err = call.observe(send(ctx, call))
		if err == nil {
			return call.Count, nil
		}

		if call.lost && d.Use == Answer {
			r.lost.Add(uint64(call.Count))
		}
		if err := r.afterFailure(ctx, m, d.Use, call, r.callError(m, err)); err != nil {
			return 0, err
		}
	}
}

// errNextMember means that the chosen member can no longer take a call.
var errNextMember = errors.New("choose a member again")

// pay takes the demanded questions from a member's quota, and pays for them.
func (r *Round) pay(ctx context.Context, m *Member, d Demand) (*Call, error) {
	if err := m.mu.LockContext(ctx); err != nil {
		return nil, err
	}
	defer m.mu.Unlock()

	// A concurrent call may have changed the member since it was chosen.
	count := min(uint64(d.Most), m.Left[d.Use])
	if count < uint64(d.Least) || m.Failure != nil {
		return nil, errNextMember
	}
	if err := d.confirm(); err != nil {
		return nil, err
	}

	call := &Call{Member: m.Address, Client: m.Conn.Calls, Header: r.header(m.Address)}
	if r.Brain != 0 {
		buy := voucher.Purchase{Least: uint64(d.Least), Most: count, Reserve: d.Reserve}
		if d.Patient {
			buy.Wait = retry.NewBackoff(r.cfg.Env, r.cfg.Policy.QueueTimeout)
		}

		payer := m.payers[d.Use]
		paid, err := payer.Pay(ctx, buy)
		if err != nil && (ctx.Err() != nil || voucher.PayerFault(err)) {
			return nil, err
		}
		if err != nil {
			m.fail(d.Use, payer.Current, r.callError(m, err))
			return nil, errNextMember
		}

		count = paid
		call.payer = payer
		call.session = payer.Current
		call.Header.Session = call.session.Token
	}

	m.Left[d.Use] -= count
	call.Count = int(count)
	return call, nil
}

// afterFailure prepares the next attempt at a failed call. It returns an error if no other member
// should be tried.
func (r *Round) afterFailure(
	ctx context.Context, m *Member, use Use, call *Call, cause error,
) error {
	if ctx.Err() != nil || voucher.PayerFault(cause) ||
		base.RefusedFor(cause, base.SealReplaced, "unknown_seal") {
		return cause
	}

	if err := m.mu.LockContext(ctx); err != nil {
		return err
	}
	defer m.mu.Unlock()

	if !base.RefusedFor(cause, base.QuotaUsedUp) {
		m.Left[use] += uint64(call.Count)
		m.fail(use, call.session, cause)
		return nil
	}

	// Another process has used the same quota. The payment remains for the next call, and the
	// remainder must shrink, so that a member cannot keep the client in a loop.
	if call.session != nil {
		call.session.Unspend(uint64(call.Count))
	}
	offer, err := r.getOffer(ctx, m.Conn, m)
	if err != nil {
		m.Failure = err
	}
	m.Left[use] = min(quotaOf(offer)[use], uint64(call.Count-1))
	return nil
}

// fail excludes a member. Once in a round, a member that has lost a session, as in a restart, is
// given a new one instead. m.mu must be held.
func (m *Member) fail(use Use, session *voucher.Session, cause error) {
	payer := m.payers[use]
	lost := session != nil && base.RefusedFor(cause, base.UnknownSession)

	switch {
	case lost && session != payer.Current:
		// A concurrent call has noticed it first.
	case lost && m.reopenings == 0:
		m.reopenings++
		payer.Current = nil
	default:
		m.Failure = cause
	}
}

// callError names the member in the error of a call, and remembers a silent one.
func (r *Round) callError(m *Member, err error) error {
	transport.NoteSilence(r.cfg.Env, m.Address.String(), err)
	return transport.MemberError(fmt.Sprintf("ask %s at member %s", r.Record.Name, m.Address), err)
}
