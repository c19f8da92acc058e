package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A call that was counted is repeated without payment, so its payment must survive a crash as its
// count does. The transaction that counts a call therefore stores the redemption of its session.

// loadRedemptions sets s.recovered.
func (s *store) loadRedemptions(tx *bbolt.Tx) error {
	b, err := tx.CreateBucketIfNotExists([]byte(redemptionsBucket))
	if err != nil {
		return fmt.Errorf("create the table of redemptions: %w", err)
	}
	return b.ForEach(func(_, redemption []byte) error {
		s.recovered = append(s.recovered, bytes.Clone(redemption))
		return nil
	})
}

// A sessionID is the first part of a session's token.
type sessionID = [typed.NonceBytes]byte

func sessionOf(token []byte) (id sessionID) {
	copy(id[:], token)
	return id
}

// saveRedemptions stores the current redemptions of some sessions, and deletes some of sessions
// that have ended.
func (s *store) saveRedemptions(tx *bbolt.Tx, ids []sessionID) error {
	if len(ids) == 0 {
		return nil
	}

	b := tx.Bucket([]byte(redemptionsBucket))
	for _, id := range ids {
		if redemption := s.sessions.Redemption(id); redemption != nil {
			if err := b.Put(id[:], redemption); err != nil {
				return fmt.Errorf("store a redemption: %w", err)
			}
		}
	}

	// IDs are random, so every row has its turn. Checking twice as many rows as are added keeps the
	// table below twice the number of open sessions.
	for _, id := range sessionsAfter(b, ids[0], pruneBatch+2*len(ids)) {
		if s.sessions.Redemption(id) == nil {
			if err := b.Delete(id[:]); err != nil {
				return fmt.Errorf("delete a redemption: %w", err)
			}
		}
	}
	return nil
}

// sessionsAfter returns up to n keys of the redemptions that follow an ID, in circular order.
func sessionsAfter(b *bbolt.Bucket, id sessionID, n int) []sessionID {
	var ids []sessionID
	cursor := b.Cursor()
	for key, _ := cursor.Seek(id[:]); len(ids) < n; key, _ = cursor.Next() {
		if key == nil {
			key, _ = cursor.First()
		}
		if len(key) != len(id) || len(ids) > 0 && sessionID(key) == ids[0] {
			break
		}
		ids = append(ids, sessionID(key))
	}
	return ids
}

// bookingTimeout bounds how long an answer waits for its booking.
const bookingTimeout = 15 * time.Second

// book redeems the payment of a counted call, if the call asked for that, and returns the log's
// record of it or nil. A redemption takes effect once, so a repetition gets the same record.
func (a *admission) book(ctx context.Context) *cerberusv1.Booking {
	if len(a.redemption) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, bookingTimeout)
	defer cancel()
	receipt, err := a.member.cfg.Sessions.Redeem(ctx, a.redemption)
	if err != nil {
		return nil
	}
	amount, err := a.member.cfg.Booked(ctx, receipt)
	if err != nil {
		return nil
	}
	return &cerberusv1.Booking{Receipt: receipt, Amount: amount.String()}
}

// Recover redeems the sessions that an earlier process may have left open.
func (m *Member) Recover(ctx context.Context) {
	if m.store == nil {
		return
	}
	expired, failed := 0, false
	for _, redemption := range m.store.recovered {
		switch _, err := m.cfg.Sessions.Redeem(ctx, redemption); {
		case errors.Is(err, voucher.ErrExpired):
			expired++
		case ctx.Err() != nil:
			return
		case err != nil:
			failed = true
			m.cfg.Log.WarnContext(ctx, "redeeming a voucher after a restart failed", "error", err)
		}
	}
	if m.recovered.Store(!failed); expired > 0 {
		m.cfg.Log.WarnContext(ctx, "vouchers expired after a crash, so counted rows may be missing from "+
			"invoices; authors can check with `cerberus seal reconcile`", "vouchers", expired)
	}
}

// forgetRedeemed deletes the redemptions of sessions that are booked, so that an orderly shutdown
// leaves none to warn of.
func (m *Member) forgetRedeemed() error {
	if !m.recovered.Swap(false) || !m.cfg.Sessions.Settled() {
		return nil
	}
	return m.store.db.Update(func(tx *bbolt.Tx) error {
		return tx.DeleteBucket([]byte(redemptionsBucket))
	})
}
