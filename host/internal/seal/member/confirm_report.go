package member

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// linksBucket records which seals have had which secrets. Each pair of IDs is a key in both
	// orders. The bucket is created at its first use.
	linksBucket = "links"
	// reportMax bounds the seals and secrets that a report covers, and its accounts.
	reportMax = 1 << 14
)

// report returns the quotas of a seal and the counts of all accounts.
func (m *Member) report(
	ctx context.Context, r *seal.Signed, t *terms,
) (*cerberusv1.ConfirmSealResponse, error) {
	resp := &cerberusv1.ConfirmSealResponse{
		Signature: r.Report(m.cfg.Key, t.quotas),
		Quotas:    []*cerberusv1.SealQuota{{Questions: t.quotas.Anybody}},
	}
	for _, account := range slices.SortedFunc(maps.Keys(t.quotas.Accounts), seal.CompareAddresses) {
		resp.Quotas = append(resp.Quotas,
			&cerberusv1.SealQuota{Account: account[:], Questions: t.quotas.Accounts[account]})
	}
	err := m.store.db.View(func(tx *bbolt.Tx) error {
		if _, err := checkSerial(tx, r); err != nil {
			return err
		}
		seals, secrets, err := linked(tx, r.ID())
		if err != nil {
			return err
		}
		resp.Seals = seals
		if resp.Totals, err = sumCounts(tx, secrets...); err == nil {
			resp.Counts, err = sumCounts(tx, t.secret[:])
		}
		return err
	})
	if err != nil {
		return nil, m.storeError(ctx, err)
	}
	return resp, nil
}

// link records that a seal has had a secret.
func (s *store) link(id, secret abi.Digest) error {
	key, known := slices.Concat(id[:], secret[:]), false
	err := s.db.View(func(tx *bbolt.Tx) error {
		b := tx.Bucket([]byte(linksBucket))
		known = b != nil && b.Get(key) != nil
		return nil
	})
	if known || err != nil {
		return err
	}
	return s.db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists([]byte(linksBucket))
		if err != nil {
			return fmt.Errorf("create the table of %s: %w", linksBucket, err)
		}

		for _, key := range [][]byte{key, slices.Concat(secret[:], id[:])} {
			if !hasRoom(b, key, s.rowsMax) {
				return errStoreFull()
			}
			if err := put(b, key, []byte{1}); err != nil {
				return err
			}
		}
		return nil
	})
}

// linked returns the IDs of the seals and secrets that are connected to a seal by links. Counts
// are kept by secret and receipts by seal, so this is the smallest group in which the two can be
// compared. Both kinds of ID depend on the author, so the group has only one author.
func linked(tx *bbolt.Tx, start abi.Digest) (seals, secrets [][]byte, _ error) {
	isSeal := map[abi.Digest]bool{start: true}
	for queue := []abi.Digest{start}; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if isSeal[id] {
			seals = append(seals, id[:])
		} else {
			secrets = append(secrets, id[:])
		}
		for key := range withPrefix(tx.Bucket([]byte(linksBucket)), id[:]) {
			next := abi.Digest(key)
			if _, seen := isSeal[next]; !seen {
				isSeal[next], queue = !isSeal[id], append(queue, next)
			}
			if len(isSeal) > reportMax {
				return nil, nil, errLongReport()
			}
		}
	}
	return seals, secrets, nil
}

// sumCounts adds up the counts under some secrets, and sorts them by account.
func sumCounts(tx *bbolt.Tx, secrets ...[]byte) ([]*cerberusv1.SealCount, error) {
	sums := map[abi.Address]*cerberusv1.SealCount{{}: {}}
	for _, secret := range secrets {
		for key, row := range withPrefix(tx.Bucket([]byte(countsBucket)), secret) {
			account, t := abi.Address(key), parseTally(row)
			if sums[account] == nil {
				sums[account] = &cerberusv1.SealCount{Account: account[:]}
			}
			if len(sums) > reportMax {
				return nil, errLongReport()
			}
			sums[account].Questions += t[useAnswer]
			sums[account].Signatures += t[useSignature]
		}
	}
	return slices.SortedFunc(maps.Values(sums), func(a, b *cerberusv1.SealCount) int {
		return bytes.Compare(a.GetAccount(), b.GetAccount())
	}), nil
}

// withPrefix yields the rows whose keys have a prefix, which it removes from them.
func withPrefix(b *bbolt.Bucket, prefix []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		c := b.Cursor()
		for k, v := c.Seek(prefix); bytes.HasPrefix(k, prefix) && yield(k[len(prefix):], v); {
			k, v = c.Next()
		}
	}
}

func errLongReport() error {
	return api.Refuse(api.MemberFull, "", "a report covers at most %d versions or accounts", reportMax)
}
