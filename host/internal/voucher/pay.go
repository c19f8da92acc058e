package voucher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// lastingWait bounds the response to a request for a lasting session, and lastingReadTimeout the
	// read of the log that continues after it.
	lastingWait        = time.Second
	lastingReadTimeout = 5 * time.Second
	// validityMin is how long the first voucher of a session must stay valid. It leaves as much time
	// for the redemption as for the session.
	validityMin = 2 * Lifetime
	validityMax = state.RequestTTLMaxMS * time.Millisecond
)

// Pay accepts a voucher of a client, and opens or raises its session. The request must have been
// validated against the schema. Until ctx ends, Pay waits for a leader, and for redemptions that
// would free the payer's credit. For a lasting session, it waits at most [lastingWait].
func (b *Book) Pay(
	ctx context.Context, client abi.Address, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	v, err := b.verify(client, req.GetVoucher())
	if err != nil {
		return nil, err
	}
	v.wanted = uint64(req.GetCountWanted())
	v.lasting = req.GetLasting()

	if len(req.GetToken()) == 0 {
		if err := b.cfg.Ready(); err != nil {
			return nil, api.Refuse(api.NotReady, "", "%s", err)
		}
	}

	try := b.tryPay
	if v.lasting {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, lastingWait)
		defer cancel()
		try = b.tryPayDetached
	}

	for {
		p := try(ctx, v, req.GetToken())
		if p.err == nil {
			return &cerberusv1.PayResponse{
				Token: p.session.token, CountMax: p.session.countMax, LifetimeMs: Lifetime.Milliseconds(),
			}, nil
		}
		if p.redeemed == nil {
			return nil, p.err
		}

		select {
		case <-p.redeemed:
		case <-ctx.Done():
			return nil, p.err
		}
	}
}

// Raise is [Book.Pay] for an open session. It contacts no other node, so the caller should just
// have read the log. A voucher below the session's count has no effect.
func (b *Book) Raise(client abi.Address, token []byte, m *cerberusv1.Voucher) error {
	if len(token) == 0 {
		return errUnknownSession()
	}
	v, err := b.verify(client, m)
	if err != nil {
		return refusal(err)
	}

	return refusal(b.cfg.Log.ReadStale(func(view *state.View) error {
		b.mu.Lock()
		defer b.mu.Unlock()

		_, err := b.accept(view, v, token)
		return err
	}))
}

// verify is [parse] for this node and its cluster.
func (b *Book) verify(client abi.Address, m *cerberusv1.Voucher) (*voucher, error) {
	var cluster typed.Cluster
	err := b.cfg.Log.ReadStale(func(view *state.View) error {
		cluster = typed.ClusterOf(view.ClusterID())
		return nil
	})
	if err != nil {
		return nil, err
	}
	return parse(m, cluster, client, b.cfg.Self)
}

// A payment is the result of one attempt to accept a voucher.
type payment struct {
	session *session
	err     error
	// redeemed, if not nil, is closed when another attempt may succeed.
	redeemed <-chan struct{}
}

// tryPay accepts a voucher against the newest state.
func (b *Book) tryPay(ctx context.Context, v *voucher, token []byte) (p payment) {
	accept := func(view *state.View) (err error) {
		b.mu.Lock()
		defer b.mu.Unlock()

		p.session, err = b.accept(view, v, token)
		if isLimit(err) {
			p.redeemed = b.nextRedemption(v.Payer)
		}
		return err
	}

	p.err = logbook.Retry(ctx, func() error { return b.cfg.Log.Read(ctx, accept) })
	return p
}

// tryPayDetached is like [Book.tryPay], but its read outlasts ctx. If the link to the leader is
// slow, a repetition of the request then finds the session open.
func (b *Book) tryPayDetached(ctx context.Context, v *voucher, token []byte) payment {
	b.mu.Lock()
	s, err := b.sessionOf(v, token, b.cfg.Now())
	repeated := s != nil && v.Count <= s.voucher.Count
	b.mu.Unlock()
	if err != nil || repeated {
		return payment{session: s, err: err}
	}

	result := make(chan payment, 1)
	go func() {
		ctx, cancel := context.WithTimeout(b.cfg.Last, lastingReadTimeout)
		defer cancel()
		result <- b.tryPay(ctx, v, token)
	}()

	select {
	case p := <-result:
		return p
	case <-ctx.Done():
		return payment{err: api.Refuse(api.NotReady, "", "the cluster's leader has not responded yet")}
	}
}

// sessionOf returns the session that a voucher continues, and marks it as active. It returns nil
// for the first voucher of a session. b.mu must be held.
func (b *Book) sessionOf(v *voucher, token []byte, now time.Time) (*session, error) {
	s := b.sessions[v.session]
	switch {
	case len(token) > 0 && (s == nil || s != b.match(token)),
		s != nil && (s.closing || !now.Before(s.deadline)):
		return nil, errUnknownSession()
	case s != nil && !v.continues(s.voucher):
		return nil, api.Refuse(api.InvalidArgument, "voucher",
			"the voucher differs from the session's first in more than its count")
	case s != nil:
		s.active = now
	}
	return s, nil
}

// accept opens or raises the session of a voucher. b.mu must be held.
func (b *Book) accept(view *state.View, v *voucher, token []byte) (*session, error) {
	now := b.cfg.Now()
	s, err := b.sessionOf(v, token, now)
	if err != nil {
		return nil, err
	}
	if s != nil && v.Count <= s.voucher.Count {
		return s, nil // a retry, or a voucher that a later one has overtaken
	}

	rate, err := view.Rate(abi.BrainID(v.Brain), v.Subject)
	if err != nil {
		return nil, err
	}
	if err := v.checkRate(rate, b.cfg.MinPrice); err != nil {
		return nil, err
	}

	// The unused voucher of a dead client can claim the whole balance.
	err = b.checkCover(view, v, v.Count*order.Unit)
	unused := func(s *session) bool { return s.reserved() > 0 && s.used < s.limit }
	if errors.Is(err, &state.Error{Code: state.CodeTooFewUnits}) && b.reclaim(v, unused) {
		err = b.checkCover(view, v, v.Count*order.Unit)
	}
	if err != nil {
		return nil, err
	}

	if s == nil {
		s, err = b.newSession(view, v, rate.Sealed, now)
		if err != nil {
			return nil, err
		}
	}
	if v.Count > s.countMax {
		return nil, api.Refuse(api.InvalidArgument, "voucher.count",
			"%d exceeds the session's limit of %d units of work", v.Count, s.countMax)
	}

	s.voucher = v
	s.limit = v.Count * order.Unit
	s.checked = now
	b.add(s)
	return s, nil
}

// newSession returns a session for a first voucher, without adding it. b.mu must be held.
func (b *Book) newSession(
	view *state.View, v *voucher, sealed bool, now time.Time,
) (*session, error) {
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

	lasting := v.lasting && sealed
	granted, err := b.grant(view, v, lasting)
	if err != nil {
		return nil, err
	}
	token := make([]byte, tokenBytes)
	if _, err := io.ReadFull(b.cfg.Random, token[copy(token, v.session[:]):]); err != nil {
		return nil, fmt.Errorf("generate a token: %w", err)
	}
	return &session{
		token: token, grant: granted, sealed: sealed, lasting: lasting, active: now,
		deadline: now.Add(Lifetime), done: make(chan struct{}),
	}, nil
}

// isLimit reports whether err is a refusal that the end of another session may lift.
func isLimit(err error) bool { return errors.Is(err, &api.Error{Reason: api.SessionLimit}) }

// nextRedemption returns the done channel of a payer's closing session, or nil if there is none. It
// prefers one that has ended. b.mu must be held.
func (b *Book) nextRedemption(payer abi.Address) (done <-chan struct{}) {
	for _, s := range b.payers[payer] {
		if s.closing && (done == nil || s.ended) {
			done = s.done
		}
	}
	return done
}
