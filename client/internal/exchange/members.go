package exchange

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
)

// awayBlocks is the number of blocks for which a stream avoids a member or protocol that has
// failed.
const awayBlocks = 32

// newRound returns the members for one block, in the order of their load.
func (s *Stream) newRound() *members.Round {
	r := members.NewRound(&s.cfg.Config, s.pool)
	if !s.failsOver() {
		r.Arrange(s.cfg.Order)
		s.load.sort(r.Members, s.width, s.cfg.Session)
	}
	return r
}

// endRound ends a round in which the member paid was asked for the answer.
func (s *Stream) endRound(ctx context.Context, r *members.Round, paid abi.Address) members.Cost {
	s.history.settle(r, paid)

	for _, m := range r.Members {
		switch {
		case m.Failure != nil && !base.RefusedFor(m.Failure, base.SealReplaced):
			s.pool.Retire(m.Address)
			s.load.avoid(m.Address, awayBlocks)
			s.cfg.Session.avoid(m.Address.String())
		case m.Conn != nil:
			s.load.avoid(m.Address, 0)
		}
	}
	return r.End(ctx)
}

// renew looks for other terms than those of a round that has failed, and reports whether the next
// round has them. cause is the round's error, if it had one.
func (s *Stream) renew(ctx context.Context, failed *members.Round, cause error) bool {
	if s.failsOver() {
		// The read must not hold up a call whose members are back.
		timeout := retry.SlowTimeout
		if cause == nil || errors.Is(cause, base.ErrUnreachable) {
			timeout = 2 * retry.Heartbeat
		}

		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}

	s.cfg.Renew(ctx, s.load.hasBegun())
	next := s.cfg.Seal.Terms()
	return next.Record.Digest() != failed.Record.Digest() || next.Price != failed.Price
}

// demand describes the call for an answer to at most a number of questions.
func (s *Stream) demand(r *members.Round, p *protocol, questions int) members.Demand {
	return members.Demand{
		Least: s.questionsMin(p), Most: questions, Cosigned: s.needsCosigner(r), Reserve: !p.SingleRow,
		Signers: s.cfg.Signers,
		// A member that has refused a call would not be asked to sign it either.
		Patient: true,
		Check:   func(m *members.Member) error { return p.Check(m.Address, m.Offer) },
	}
}

func (s *Stream) needsCosigner(r *members.Round) bool {
	return !s.cfg.OneNode && len(r.Members) > 1
}

// checkAlone returns an error unless the user accepts an answer with one signature.
func (s *Stream) checkAlone(r *members.Round) error {
	if s.cfg.OneNode {
		return nil
	}
	return s.cfg.CheckAlone(r.Record)
}

// reach connects to as many members as an answer needs, so that no key is made and no quota is
// spent in vain.
func (s *Stream) reach(ctx context.Context, r *members.Round) error {
	d := members.Demand{Least: 1, Cosigned: s.needsCosigner(r), Signers: s.cfg.Signers}
	first, err := r.Choose(ctx, r.Members, d)
	if err != nil {
		return err
	}
	if !d.Cosigned {
		return s.checkAlone(r)
	}

	// --one-node is no remedy for the absence of a required signer.
	_, err = r.Choose(ctx, r.Others(first.Address), d.Cosignature(first.Address))
	if err == nil || ctx.Err() != nil || !d.Signers.Accepts(first.Address) {
		return err
	}

	reason := base.ReasonOf(err)
	err = fmt.Errorf("no second member can sign the answer (--one-node trusts one member alone): %w", err)
	return base.Explain(err, base.ProblemOneNode, "seal", s.cfg.Name, "reason", reason)
}

// newBackoff returns the pace of the attempts at an absent member.
func (s *Stream) newBackoff() *retry.Backoff {
	return retry.NewBackoff(s.cfg.Env, s.cfg.Policy.MemberTimeout)
}

// waitsFor reports whether an error may end when a member has restarted. Without a journal or a
// prepared session, a lone member is waited for exactly as a node is, and so not if its port on
// this machine is closed.
func (s *Stream) waitsFor(r *members.Round, err error) bool {
	cfg := &s.cfg
	if cfg.Policy.MemberTimeout <= 0 || !errors.Is(err, base.ErrUnreachable) || cfg.Link.GaveUp(err) {
		return false
	}
	return len(r.Members) > 1 || cfg.Journal != nil || cfg.Session.Prepared() ||
		cfg.Link.ShouldWait(err)
}

// outlast repeats an unpaid step while a member may be restarting.
func (s *Stream) outlast(ctx context.Context, r *members.Round, step func() error) error {
	backoff := s.newBackoff()
	err := step()
	for s.waitsFor(r, err) && backoff.Wait(ctx, err) {
		err = step()
	}
	return err
}
