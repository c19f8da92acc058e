package member

import (
	"bytes"
	"context"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/proofs/typed"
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

// saveRedemption stores the redemption of the session with a token. It also deletes those of the
// next few sessions that have ended; IDs are random, so every row has its turn.
func saveRedemption(tx *bbolt.Tx, sessions Sessions, token []byte) error {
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
			err = b.Put(id[:], redemption)
		}
		if err != nil {
			return fmt.Errorf("store a redemption: %w", err)
		}
	}
	return nil
}

// Recover redeems the sessions that an earlier process may have left open.
func (m *Member) Recover(ctx context.Context) {
	if m.store == nil {
		return
	}
	for _, redemption := range m.store.recovered {
		if err := m.cfg.Sessions.Recover(ctx, redemption); err != nil && ctx.Err() == nil {
			m.cfg.Log.WarnContext(ctx, "redeeming a voucher after a restart failed", "error", err)
		}
	}
}
