package voucher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/logbook"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// AccountSessionsMax bounds the sessions of one payer.
	AccountSessionsMax = 32
	// SessionsMax bounds the sessions of a node.
	SessionsMax = 4096
	// sessionCountMin and sessionCountMax bound the highest count that a session is promised.
	sessionCountMin = 4
	sessionCountMax = 1 << 16
	// creditShare is the fraction of an account's remaining credit that a new session reserves, so
	// that its successor and concurrent sessions find some, too.
	creditShare = 4
	// validityMin is how long the first voucher of a session must stay valid. It leaves as much time
	// for the redemption as for the session.
	validityMin = 2 * Lifetime
	validityMax = state.RequestTTLMaxMS * time.Millisecond
)

// Pay accepts a voucher of a client, and opens or raises its session. The request must have been
// validated against the schema. Until ctx ends, Pay waits for a leader, and for redemptions that
// would free the payer's credit.
func (b *Book) Pay(
	ctx context.Context, client abi.Address, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	var cluster typed.Cluster
	if err := b.cfg.Log.ReadStale(func(view *state.View) error {
		cluster = typed.ClusterOf(view.ClusterID())
		return nil
	}); err != nil {
		return nil, err
	}
	v, err := parse(req.GetVoucher(), cluster, client, b.cfg.Self)
	if err != nil {
		return nil, err
	}
	v.wanted = uint64(req.GetCountWanted())
	if len(req.GetToken()) == 0 {
		if err := b.cfg.Ready(); err != nil {
			return nil, api.Refuse(api.NotReady, "", "%s", err)
		}
	}
	for {
		var s *session
		var redeemed <-chan struct{}
		err := logbook.Retry(ctx, func() error {
			return b.cfg.Log.Read(ctx, func(view *state.View) (err error) {
				b.mu.Lock()
				defer b.mu.Unlock()
				if s, err = b.accept(view, v, req.GetToken()); isLimit(err) {
					redeemed = b.nextRedemption(v.Payer)
				}
				return err
			})
		})
		if err == nil {
			return &cerberusv1.PayResponse{
				Token: s.token, CountMax: s.countMax, LifetimeMs: Lifetime.Milliseconds(),
			}, nil
		}
		if redeemed == nil {
			return nil, err
		}
		select {
		case <-redeemed:
		case <-ctx.Done():
			return nil, err
		}
	}
}

// accept opens or raises the session of a voucher. b.mu must be held.
func (b *Book) accept(view *state.View, v *voucher, token []byte) (*session, error) {
	now := b.cfg.Now()
	s := b.sessions[v.session]
	switch {
	case len(token) > 0 && (s == nil || s != b.match(token)),
		s != nil && (s.closing || !now.Before(s.deadline)):
		return nil, errUnknownSession()
	case s != nil && !v.continues(s.voucher):
		return nil, api.Refuse(api.InvalidArgument, "voucher",
			"the voucher differs from the session's first in more than its count")
	case s != nil && v.Count <= s.voucher.Count:
		return s, nil // a retry
	}
	rate, err := view.Rate(abi.BrainID(v.Brain), v.Subject)
	if err != nil {
		return nil, err
	}
	if err := v.checkRate(rate, b.cfg.MinPrice); err != nil {
		return nil, err
	}
	if err := view.CheckClaim(b.cfg.Self, v.claim(v.Count*order.Unit), b.claims()); err != nil {
		return nil, err
	}
	if s == nil {
		if s, err = b.newSession(view, v, now); err != nil {
			return nil, err
		}
	}
	if v.Count > s.countMax {
		return nil, api.Refuse(api.InvalidArgument, "voucher.count",
			"%d exceeds the session's limit of %d units of work", v.Count, s.countMax)
	}
	s.voucher, s.limit, s.checked = v, v.Count*order.Unit, now
	b.sessions[v.session] = s
	return s, nil
}

// newSession returns a session for a first voucher, without adding it. b.mu must be held.
func (b *Book) newSession(view *state.View, v *voucher, now time.Time) (*session, error) {
	if b.stopped {
		return nil, api.Refuse(api.NotReady, "", "the node is stopping")
	}
	// Log time is ahead of this node's clock if a leader's clock was.
	left := v.expiry.Sub(time.UnixMilli(max(now.UnixMilli(), view.NowMS())))
	if left < validityMin || left > validityMax {
		return nil, &api.Error{
			Reason: api.InvalidArgument, Field: "voucher.expires",
			Message: fmt.Sprintf("the voucher expires in %s, outside %s to %s", left.Round(time.Second),
				validityMin, validityMax),
			Fix: "Check the clocks of the client and the node.",
		}
	}
	if err := view.CheckSession(b.cfg.Self, v.session, v.expiry.UnixMilli()); err != nil {
		return nil, err
	}
	countMax, err := b.grant(view, v)
	if err != nil {
		return nil, err
	}
	token := make([]byte, tokenBytes)
	if _, err := io.ReadFull(b.cfg.Random, token[copy(token, v.session[:]):]); err != nil {
		return nil, fmt.Errorf("generate a token: %w", err)
	}
	return &session{
		token: token, countMax: countMax, deadline: now.Add(Lifetime), done: make(chan struct{}),
	}, nil
}

// grant returns the highest count of a new session, whose price the session reserves from the
// payer's credit. b.mu must be held.
func (b *Book) grant(view *state.View, v *voucher) (uint64, error) {
	// In an open cluster addresses cost nothing, so those without a role get half of the table.
	if n := len(b.sessions); n >= SessionsMax || (n >= SessionsMax/2 && view.Roles(v.client) == 0) {
		return 0, api.Refuse(api.Busy, "", "%d sessions are open", n)
	}
	credit := b.credit(v.price())
	open, left := 0, credit
	for _, s := range b.sessions {
		if s.voucher.Payer == v.Payer {
			open++
			left -= min(left, s.reserved())
		}
	}
	switch {
	case open >= AccountSessionsMax:
		return 0, api.Refuse(api.SessionLimit, "", "%s has %d sessions at this node", v.Payer, open)
	case v.price() == 0:
		return sessionCountMax, nil
	case left/v.price() < sessionCountMin,
		left/v.price() < v.Count && v.Count <= min(v.wanted, credit/v.price()):
		return 0, api.Refuse(api.SessionLimit, "",
			"the %d sessions of %s have used up its credit of %s units at this node", open, v.Payer,
			typed.Amount(credit))
	}
	units := left / v.price()
	return min(max(units/creditShare, min(v.wanted, units), sessionCountMin), sessionCountMax), nil
}

// credit returns the bound on an account's unredeemed vouchers, at a price for one unit of work.
func (b *Book) credit(price uint64) uint64 {
	credit, ok := order.Times(creditShare*sessionCountMin, price)
	if !ok {
		credit = state.UnitsMax
	}
	return max(credit, uint64(b.cfg.Credit))
}

// CountMax returns the most units of work that one session can have at a price.
func (b *Book) CountMax(price uint64) uint64 {
	if price == 0 {
		return sessionCountMax
	}
	return min(b.credit(price)/price, sessionCountMax)
}

// isLimit reports whether err is a refusal that the end of another session may lift.
func isLimit(err error) bool { return errors.Is(err, &api.Error{Reason: api.SessionLimit}) }

// nextRedemption returns the done channel of a payer's closing session, or nil if there is none. It
// prefers one that has ended. b.mu must be held.
func (b *Book) nextRedemption(payer abi.Address) (done <-chan struct{}) {
	for _, s := range b.sessions {
		if s.voucher.Payer == payer && s.closing && (done == nil || s.ended) {
			done = s.done
		}
	}
	return done
}
