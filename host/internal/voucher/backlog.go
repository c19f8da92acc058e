package voucher

import (
	"context"
	"errors"
	"time"

	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// overdueAfter is how long a redemption may take before it is reported. That outlasts an election.
	overdueAfter = 10 * time.Second
	// warningInterval is the time between two warnings of overdue redemptions.
	warningInterval = time.Minute
)

// A proposal is a redemption that is being offered to the log. The book's mutex guards err.
type proposal struct {
	session sessionID
	began   time.Time
	// expiryMS is that of the voucher.
	expiryMS int64
	// err is the result of the latest attempt, or nil during the first.
	err error
}

// track adds a redemption to the backlog, until done is called.
func (b *Book) track(cmd *raftlogv1.Command) (_ *proposal, done func()) {
	p := &proposal{began: b.cfg.Now(), expiryMS: cmd.GetRequest().GetExpiryMs()}
	copy(p.session[:], cmd.GetRequest().GetNonce())

	b.mu.Lock()
	defer b.mu.Unlock()
	b.proposals[p] = struct{}{}

	return p, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		delete(b.proposals, p)
	}
}

// Backlog describes the sessions whose redemptions are overdue. It returns nil if there are none.
func (b *Book) Backlog() *cerberusv1.BookingBacklog {
	now := b.cfg.Now()
	b.mu.Lock()
	defer b.mu.Unlock()

	var oldest *proposal
	expiries := make(map[sessionID]int64)
	for p := range b.proposals {
		if now.Sub(p.began) < overdueAfter {
			continue
		}

		expiries[p.session] = p.expiryMS
		if oldest == nil || p.began.Before(oldest.began) {
			oldest = p
		}
	}
	if oldest == nil {
		return nil
	}

	// The sessions of an earlier process are redeemed one at a time, so the others wait as well,
	// unless they are booked or have expired.
	for id, redemption := range b.recovered {
		cmd, _, _ := parseRedemption(redemption) // Restore has parsed it before.
		if expiryMS := cmd.GetRequest().GetExpiryMs(); expiryMS > now.UnixMilli() {
			expiries[id] = expiryMS
		}
	}

	backlog := &cerberusv1.BookingBacklog{Vouchers: uint32(len(expiries)), ExpiryMs: oldest.expiryMS}
	for _, expiryMS := range expiries {
		backlog.ExpiryMs = min(backlog.GetExpiryMs(), expiryMS)
	}
	backlog.Cause, backlog.Fix = explain(oldest.err)
	return backlog
}

// explain returns the cause and the fix of a redemption's retryable error. Its text is left out,
// because anybody can read a node's report.
func explain(err error) (cause, fix string) {
	switch {
	case errors.Is(err, raftstore.ErrDiskFull):
		return "the leader's disk is full", "free space on the leader or on another voter"
	case errors.Is(err, &state.Error{Code: state.CodeRequestTableFull}):
		return "the log's table of recent requests is full",
			"reduce the load on the cluster until older requests have expired"
	}
	return "no leader accepts them",
		"start a majority of the voters, and check their disks, clocks and links"
}

// Lost returns the number of sessions that the book has given up redeeming.
func (b *Book) Lost() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lost
}

// reportBacklog logs the backlog once in each [warningInterval], and its end. It takes and returns
// the time of the latest warning, which is zero without a backlog.
func (b *Book) reportBacklog(ctx context.Context, warned time.Time) time.Time {
	backlog, now := b.Backlog(), b.cfg.Now()
	if backlog == nil {
		if !warned.IsZero() {
			b.cfg.Messages.InfoContext(ctx, "no bookings are overdue any more", "vouchers_lost", b.Lost())
		}
		return time.Time{}
	}
	if !warned.IsZero() && now.Sub(warned) < warningInterval {
		return warned
	}

	b.cfg.Messages.WarnContext(ctx, "this node cannot book the work that it has served, which goes "+
		"unpaid if its vouchers expire", "cause", backlog.GetCause(), "fix", backlog.GetFix(),
		"vouchers", backlog.GetVouchers(), "first_expiry", time.UnixMilli(backlog.GetExpiryMs()).UTC())
	return now
}
