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

// saveRedemption stores and returns the redemption of the session with a token. It also deletes
// those of the next few sessions that have ended; IDs are random, so every row has its turn.
func saveRedemption(tx *bbolt.Tx, sessions Sessions, token []byte) (own []byte, _ error) {
	type sessionID = [typed.NonceBytes]byte
	var id sessionID
	copy(id[:], token)
	b := tx.Bucket([]byte(redemptionsBucket))
	ids, cursor := []sessionID{id}, b.Cursor()
	for key, _ := cursor.Seek(id[:]); len(ids) <= pruneBatch; key, _ = cursor.Next() {
		if key == nil {
			key, _ = cursor.First()
		}
		if len(key) != len(id) {
			break
		}
		ids = append(ids, sessionID(key))
	}
	for i, id := range ids {
		var err error
		if redemption := sessions.Redemption(id); redemption == nil {
			err = b.Delete(id[:])
		} else if i == 0 {
			own, err = redemption, b.Put(id[:], redemption)
		}
		if err != nil {
			return nil, fmt.Errorf("store a redemption: %w", err)
		}
	}
	return own, nil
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
