package voucher

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// awaitMax bounds how long a closed session waits for calls that are on their way.
const awaitMax = time.Minute

// Close ends a session of a client. If the request names no work to await, Close waits for the
// redemption until ctx ends; the redemption continues regardless.
func (b *Book) Close(
	ctx context.Context, client abi.Address, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	s := b.close(client, req.GetToken(), req.GetAwaitWork())
	switch {
	case s == nil:
		return nil, errUnknownSession()
	case req.GetAwaitWork() > 0:
		return &cerberusv1.CloseSessionResponse{}, nil
	}
	select {
	case <-s.done:
		return &cerberusv1.CloseSessionResponse{Receipt: s.receipt}, s.err
	case <-ctx.Done():
		return &cerberusv1.CloseSessionResponse{}, nil
	}
}

// close lets a session serve calls up to a total of await, and returns it. It returns nil if the
// client has no session with the token. Its ID suffices too, because the request is signed.
func (b *Book) close(client abi.Address, token []byte, await uint64) *session {
	latest := b.cfg.Now().Add(awaitMax)
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.match(token)
	if len(token) == typed.NonceBytes {
		s = b.sessions[sessionID(token)]
	}
	if s == nil || s.voucher.client != client {
		return nil
	}
	s.closing, s.limit = true, max(s.used, min(s.limit, await))
	if latest.Before(s.deadline) {
		s.deadline = latest
	}
	if s.used == s.limit {
		b.end(s)
	}
	return s
}

// Run ends sessions as they expire, and warns of overdue redemptions. When ctx is done, it ends all
// sessions and returns after their redemptions.
func (b *Book) Run(ctx context.Context) {
	var warned time.Time
	for retry.Sleep(ctx, checkInterval) == nil {
		b.expire()
		warned = b.reportBacklog(ctx, warned)
	}

	b.mu.Lock()
	for _, s := range b.sessions {
		b.end(s)
	}
	b.stopped = true
	b.mu.Unlock()
	b.redemptions.Wait()
}

func (b *Book) expire() {
	now := b.cfg.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range b.sessions {
		if !now.Before(s.deadline) || s.lasting && s.idle(now) >= IdleTimeout {
			b.end(s)
		}
	}
	maps.DeleteFunc(b.waiters, func(_ abi.Address, w waiter) bool { return !now.Before(w.expiry) })
}

// end stops serving a session and starts its redemption, once. b.mu must be held.
func (b *Book) end(s *session) {
	if s.ended {
		return
	}
	s.closing, s.ended, s.limit = true, true, s.used

	b.redemptions.Go(func() {
		s.unsettled.Wait()
		b.mu.Lock()
		v, used := s.voucher, s.used
		b.mu.Unlock()

		if used > 0 {
			s.receipt, s.err = b.redeem(v, used)
		}

		b.mu.Lock()
		b.remove(s)
		if s.err != nil {
			b.lost++
		}
		b.mu.Unlock()
		close(s.done)
	})
}

// redeem books the work of a session and returns the number of its receipt.
func (b *Book) redeem(v *voucher, used uint64) (receipt *uint64, err error) {
	cmd, err := v.command(used)
	if err == nil {
		receipt, err = b.propose(b.cfg.Last, cmd)
	}
	if err != nil {
		b.cfg.Messages.WarnContext(b.cfg.Last, "redeeming a voucher failed", "payer", v.Payer,
			"brain", v.Brain, "amount", v.Amount, "error", err)
		return nil, fmt.Errorf("redeem the voucher: %w", err)
	}
	return receipt, nil
}

// propose retries a redemption, which takes effect once, until its voucher expires.
func (b *Book) propose(ctx context.Context, cmd *raftlogv1.Command) (*uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, b.timeLeft(cmd))
	defer cancel()

	p, done := b.track(cmd)
	defer done()

	var resp state.Response
	err := logbook.RetryWhile(ctx, isRetryable, func() (err error) {
		resp, err = b.cfg.Log.Propose(ctx, cmd)

		b.mu.Lock()
		defer b.mu.Unlock()
		p.err = err
		return err
	})
	number, _ := resp.Receipt()
	return &number, err
}

func (b *Book) timeLeft(cmd *raftlogv1.Command) time.Duration {
	return time.UnixMilli(cmd.GetRequest().GetExpiryMs()).Sub(b.cfg.Now())
}

// Redemption returns the encoded command that books the work of a session so far. It returns nil if
// the session has left the book, or has nothing to pay. Sessions are kept in memory only, so a
// caller that stores the command can pass it to [Book.Redeem] after a crash.
func (b *Book) Redemption(id [typed.NonceBytes]byte) []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	s := b.sessions[id]
	if s == nil || s.used == 0 {
		return b.recovered[id]
	}
	cmd, err := s.voucher.command(s.used)
	if err != nil {
		return nil
	}
	encoded, _ := proto.Marshal(cmd) // The message has no field that could be invalid.
	return encoded
}

// Restore tells the book of a [Book.Redemption] that an earlier process has stored. It must precede
// the first call of [Book.Pay]. The session's ID is refused from then on, and the session stays in
// the book until it is passed to [Book.Redeem].
func (b *Book) Restore(redemption []byte) {
	_, id, err := parseRedemption(redemption)
	if err != nil {
		return // Redeem reports it.
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.recovered[id] = redemption
}

func parseRedemption(redemption []byte) (cmd *raftlogv1.Command, id sessionID, _ error) {
	cmd = new(raftlogv1.Command)
	if err := proto.Unmarshal(redemption, cmd); err != nil {
		return nil, id, fmt.Errorf("parse a redemption: %w", err)
	}

	copy(id[:], cmd.GetRequest().GetNonce())
	return cmd, id, nil
}

// ErrExpired is returned by [Book.Redeem] for a voucher that the log no longer accepts.
var ErrExpired = errors.New("the voucher has expired")

// Redeem books the session of a result of [Book.Redemption], which may be from an earlier process,
// and returns the number of its receipt. It ends the session if that is still open. It can be
// repeated until the voucher expires.
func (b *Book) Redeem(ctx context.Context, redemption []byte) (uint64, error) {
	cmd, id, err := parseRedemption(redemption)
	if err != nil {
		return 0, err
	}

	b.mu.Lock()
	restored := b.recovered[id]
	s := b.sessions[id]
	if s != nil {
		b.end(s)
	}
	b.mu.Unlock()
	if s != nil {
		select {
		case <-s.done:
		case <-ctx.Done():
			return 0, ctx.Err()
		}
		if s.receipt != nil {
			return *s.receipt, nil
		}
	}
	if restored == nil {
		return b.submit(ctx, cmd)
	}

	// The argument may be from an earlier call of the session, and would void the later ones.
	cmd, _, _ = parseRedemption(restored) // Restore has parsed it before.
	receipt, err := b.submit(ctx, cmd)
	if err != nil && b.timeLeft(cmd) > 0 {
		return receipt, err
	}

	b.mu.Lock()
	defer b.mu.Unlock()

	// A voucher that was never offered to the log may have been booked by the earlier process.
	if err != nil && !errors.Is(err, ErrExpired) && b.recovered[id] != nil {
		b.lost++
	}
	b.recovered[id] = nil
	return receipt, err
}

// submit proposes a stored redemption, unless it has expired.
func (b *Book) submit(ctx context.Context, cmd *raftlogv1.Command) (uint64, error) {
	if b.timeLeft(cmd) <= 0 {
		return 0, ErrExpired
	}
	receipt, err := b.propose(ctx, cmd)
	return *receipt, err
}

// Settled reports whether all sessions so far have ended, and were booked.
func (b *Book) Settled() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.sessions) == 0 && b.lost == 0
}

func isRetryable(err error) bool {
	return logbook.IsRetryable(err) || errors.Is(err, &state.Error{Code: state.CodeRequestTableFull})
}
