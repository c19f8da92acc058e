package member

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
)

// A member finds a recent call by its digest, but stores it in the order of time. Digests are
// random, so in their order every call would rewrite pages of its own, and a group of calls would
// cost almost as much as the same calls one by one. In the order of time, a group shares a page or
// two, and so do the expired calls. An index in memory supplies the time for a digest. It is built
// from the file at the start.

// recentFill is the share of a page that rows take after a split. New rows go to the last pages.
const recentFill = 0.95

// A recentCall records a counted call.
type recentCall struct {
	// countedMS is [RepeatWindow] before the end of the call's window. For a Brain it is therefore
	// later than the time of the count.
	countedMS int64
	// expiryMS is the latest expiry of the signatures under which the call was served.
	expiryMS int64
	repeats  byte
	// redemption is the result of [voucher.Book.Redemption] if the call was to be booked at once.
	redemption []byte
}

func parseRecentCall(row []byte) (c recentCall) {
	if row != nil {
		c = recentCall{
			int64(binary.BigEndian.Uint64(row)), int64(binary.BigEndian.Uint64(row[8:])), row[16],
			bytes.Clone(row[17:]),
		}
	}
	return c
}

func (c recentCall) row() []byte {
	row := binary.BigEndian.AppendUint64(nil, uint64(c.countedMS))
	row = append(binary.BigEndian.AppendUint64(row, uint64(c.expiryMS)), c.repeats)
	return append(row, c.redemption...)
}

// recentKey returns the key of a call's row.
func recentKey(countedMS int64, call abi.Digest) []byte {
	return append(binary.BigEndian.AppendUint64(nil, uint64(countedMS)), call[:]...)
}

// A callPrefix is the first half of a call's digest, which is as unlikely to collide as to be
// guessed. The row's key has the whole digest.
type callPrefix [16]byte

// parseRecentKey is the inverse of recentKey, as far as the index needs it.
func parseRecentKey(key []byte) (countedMS int64, call callPrefix) {
	return int64(binary.BigEndian.Uint64(key)), callPrefix(key[8:])
}

// A callIndex has the countedMS of each committed row. It is safe for concurrent use.
type callIndex struct {
	mu    sync.RWMutex
	times map[callPrefix]int64
}

// load builds the index, after it has moved the calls of an earlier release into their bucket.
func (x *callIndex) load(tx *bbolt.Tx) error {
	rows, err := tx.CreateBucketIfNotExists([]byte(recentBucket))
	if err == nil {
		err = migrateCalls(tx, rows)
	}
	if err != nil {
		return fmt.Errorf("create the table of recent calls: %w", err)
	}

	x.times = make(map[callPrefix]int64)
	return rows.ForEach(func(key, _ []byte) error {
		if len(key) != 8+len(abi.Digest{}) {
			return errors.New("a key of the recent calls has the wrong length")
		}

		countedMS, call := parseRecentKey(key)
		x.times[call] = countedMS
		return nil
	})
}

// migrateCalls moves the calls of an earlier release into rows.
func migrateCalls(tx *bbolt.Tx, rows *bbolt.Bucket) error {
	ages, calls := tx.Bucket([]byte(agesBucket)), tx.Bucket([]byte(callsBucket))
	if first, _ := ages.Cursor().First(); first == nil {
		return nil
	}

	rows.FillPercent = recentFill
	err := ages.ForEach(func(key, _ []byte) error {
		// A call that was counted again also has an outdated age.
		if row := calls.Get(key[8:]); bytes.HasPrefix(row, key[:8]) {
			return put(rows, key, bytes.Clone(row))
		}
		return nil
	})
	if err != nil {
		return err
	}

	for _, name := range []string{agesBucket, callsBucket} {
		if err := tx.DeleteBucket([]byte(name)); err != nil {
			return err
		}
		if _, err := tx.CreateBucket([]byte(name)); err != nil {
			return err
		}
	}
	return nil
}

// A callTable is one transaction's view of the recent calls.
type callTable struct {
	index *callIndex
	rows  *bbolt.Bucket
	// added and expired are the changes to the index, which take effect with [callTable.publish].
	added   map[callPrefix]int64
	expired [][]byte
}

// table returns the recent calls as a transaction sees them. A read-only transaction can miss a
// call that is committed meanwhile.
func (x *callIndex) table(tx *bbolt.Tx) *callTable {
	rows := tx.Bucket([]byte(recentBucket))
	rows.FillPercent = recentFill
	return &callTable{index: x, rows: rows}
}

// len returns the number of rows.
func (t *callTable) len() uint64 { return t.rows.Sequence() }

// get returns the row of a call, or nil.
func (t *callTable) get(call abi.Digest) []byte {
	countedMS, found := t.added[callPrefix(call[:])]
	if !found {
		t.index.mu.RLock()
		countedMS, found = t.index.times[callPrefix(call[:])]
		t.index.mu.RUnlock()
	}

	if !found {
		return nil
	}
	return t.rows.Get(recentKey(countedMS, call))
}

// put records a call. If that was counted before, its earlier row stays until it expires.
func (t *callTable) put(call abi.Digest, c recentCall) error {
	if t.added == nil {
		t.added = make(map[callPrefix]int64)
	}
	t.added[callPrefix(call[:])] = c.countedMS
	return put(t.rows, recentKey(c.countedMS, call), c.row())
}

// prune deletes up to limit rows of calls that were counted before a time.
func (t *callTable) prune(beforeMS int64, limit int) error {
	cursor := t.rows.Cursor()
	for key, _ := cursor.First(); key != nil && len(t.expired) < limit; key, _ = cursor.Next() {
		if countedMS, _ := parseRecentKey(key); countedMS >= beforeMS {
			break
		}
		t.expired = append(t.expired, bytes.Clone(key))
	}

	for _, key := range t.expired {
		if err := errors.Join(t.rows.Delete(key), t.rows.SetSequence(t.len()-1)); err != nil {
			return fmt.Errorf("forget a call: %w", err)
		}
	}
	return nil
}

// changed reports whether the transaction has written or deleted a row.
func (t *callTable) changed() bool { return len(t.added) > 0 || len(t.expired) > 0 }

// publish updates the index. It must be called after the transaction has been committed, and before
// the next one that writes calls begins.
func (t *callTable) publish() {
	x := t.index
	x.mu.Lock()
	defer x.mu.Unlock()

	for _, key := range t.expired {
		if countedMS, call := parseRecentKey(key); x.times[call] == countedMS {
			delete(x.times, call)
		}
	}
	maps.Copy(x.times, t.added)
}
