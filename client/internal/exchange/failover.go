package exchange

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A stream with failover differs from a table in how it pays and in how long it waits.
//
// It pays from the lasting sessions of a [members.Roster], so it cannot close a session to learn
// whether a call was counted. It does not try: each voucher that has bought no answer is a loss,
// whatever the member says. A loss is reported before the next member is paid, and is bounded by
// [retry.Losses].
//
// It waits for a member only until a [watch] finds the call overdue and other members ready. Those
// get the same query, so the model reveals nothing more, and no key answers a further question.

// failsOver reports whether the stream has failover.
func (s *Stream) failsOver() bool { return s.cfg.Roster != nil }

// buyWithFailover is [flight.buy] for a stream with failover.
func (f *flight) buyWithFailover(ctx context.Context, demand members.Demand) error {
	send := func(watched context.Context, w *watch) (*cerberusv1.RunResponse, error) {
		to := &w.attempt.Call
		if err := f.resize(ctx, to.Count); err != nil {
			return nil, resizeError{err}
		}
		if err := f.record(ctx, to); err != nil {
			return nil, err
		}

		resp, err := f.ask(watched, to, members.Answer, w)
		if err == nil {
			err = f.accept(to, resp)
		}
		if err != nil {
			f.payment.cancel()
		}
		return resp, err
	}

	_, err := f.failOver(ctx, demand, send)
	return err
}

// signWithFailover gets the signature of a second member.
func (f *flight) signWithFailover(
	ctx context.Context, d members.Demand,
) (*members.Call, *cerberusv1.RunResponse, error) {
	d = d.Cosignature(f.Entry.Member)
	send := func(ctx context.Context, w *watch) (*cerberusv1.RunResponse, error) {
		return f.ask(ctx, &w.attempt.Call, members.Signature, w)
	}

	resp, err := f.failOver(ctx, d, send)
	if err != nil {
		return nil, nil, err
	}
	return &f.served[members.Signature].Call, resp, nil
}

// A sendFunc makes the call of an attempt that has been paid for.
type sendFunc func(context.Context, *watch) (*cerberusv1.RunResponse, error)

// failOver pays and calls one member after another until one responds.
func (f *flight) failOver(
	ctx context.Context, demand members.Demand, send sendFunc,
) (*cerberusv1.RunResponse, error) {
	for {
		// The entry names no member until there is an answer, which that member must not sign again.
		m, d, err := f.round.Next(ctx, f.round.Others(f.Entry.Member), demand)
		if err != nil {
			return nil, err
		}
		a := f.round.Begin(m, d)
		if a == nil {
			continue
		}

		resp, err := f.supervise(ctx, m, a, d, send)
		if err == nil {
			a.Succeed(resp.GetLeft())
			f.served[d.Use] = a
			if d.Use == members.Answer {
				f.lose(ctx, a, a.Signed-a.Count, errors.New("the funds covered only a part of the call"))
			}
			return resp, nil
		}

		if d.Use == members.Answer {
			f.lose(ctx, a, a.Signed, base.WrapRPC("ask", err))
		}
		final := a.Fail(ctx, err)
		if errors.As(err, new(resizeError)) {
			final = err
		}
		if final != nil {
			return nil, final
		}
	}
}

// lose gives up the payment for some questions of an attempt, and reports it.
func (f *flight) lose(ctx context.Context, a *members.Attempt, questions int, cause error) {
	if questions <= 0 {
		return
	}

	amount := typed.Amount(questions) * a.Price
	f.Entry.Lost += questions
	f.Entry.LostPrice += amount
	a.Blame()

	reason := cause.Error()
	if e, ok := errors.AsType[*base.RPCError](cause); ok {
		reason = e.Message
	}
	f.stream.cfg.Env.Emit(ctx, base.Event{
		Phase: phases.Loss, Detail: fmt.Sprintf("at %s: %s", a.Member, reason),
		Done: int64(questions), Total: int64(amount),
	})
}

// loseAnswer gives up an answer that a stream with failover has paid for, but will not open.
//
// If a second member has signed another answer, either of the two can be the liar, so both are
// blamed. The liar is part of every such dispute, and thus the first to be avoided.
func (f *flight) loseAnswer(ctx context.Context, cause error) {
	if first := f.served[members.Answer]; first != nil {
		f.lose(ctx, first, first.Count, cause)
	}
	if second := f.served[members.Signature]; second != nil {
		second.Blame()
	}
}

// awaitMembers pauses after a round without enough members, and reports whether another should
// follow. With failover, all calls share one timeout, which runs from the start of the outage.
func (s *Stream) awaitMembers(
	ctx context.Context, r *members.Round, backoff *retry.Backoff, cause error,
) bool {
	if !s.waitsFor(r, cause) {
		return false
	}

	if s.failsOver() {
		timeout := s.cfg.Policy.MemberTimeout
		if errors.Is(cause, members.ErrAbsentShare) {
			timeout = min(timeout, retry.AbsentShareTimeout)
		}
		if s.cfg.Roster.Outage(r.Record.Members) >= timeout {
			return false
		}
		s.cfg.Env.Emit(ctx, base.Event{Phase: phases.Overdue, Detail: cause.Error()})
	}
	return backoff.Wait(ctx, cause)
}

// Check returns the members' current offers, and the error that a call of one row would get from
// them. It pays nothing. The stream must have failover.
func (s *Stream) Check(ctx context.Context) ([]*cerberusv1.GetQuotaResponse, error) {
	r := s.newRound()
	offers := r.Survey(ctx)
	if s.renew(ctx, r, nil) {
		r = s.newRound()
		offers = r.Survey(ctx)
	}

	err := s.reach(ctx, r)
	if err == nil {
		_, _, err = r.Next(ctx, r.Members, s.demand(r, s.fallback, s.fallback.MinRows))
	}
	return offers, err
}
