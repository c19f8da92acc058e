package member

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/ctxmutex"
	"github.com/cerberus-host/cerberus/internal/seal"
)

const (
	// storeFile is the name of the database in [Config.Dir].
	storeFile   = "member.db"
	storeFormat = "cerberus member 1"
	// lockTimeout is how long openStore waits for another process to release the file.
	lockTimeout = time.Second

	// RowsMax bounds the serials, and the counts.
	RowsMax = 1 << 20
	// CallsMax bounds the recent calls. They stay for [callRetention], so it also bounds their rate.
	CallsMax = 1 << 22
)

// The buckets of the database. Integers are big-endian. The sequence of a bucket is its number of
// rows.
const (
	// metaBucket holds "format" and the seal key, "key".
	metaBucket = "meta"
	// serialsBucket maps the ID of a seal to its highest serial and the digest of that record.
	serialsBucket = "serials"
	// countsBucket maps the ID of a secret and an account to a [tally].
	countsBucket = "counts"
	// recentBucket maps a time and the digest of a counted call to a [recentCall].
	recentBucket = "recent"
	// Earlier releases keep the recent calls in callsBucket by digest, and order them in agesBucket.
	// Both stay empty, so that those releases can still open the file.
	callsBucket = "calls"
	agesBucket  = "ages"
	// redemptionsBucket maps the ID of a voucher session to the command that redeems it. Databases of
	// earlier releases lack it.
	redemptionsBucket = "redemptions"
)

// store is a member's durable state. It is safe for concurrent use.
type store struct {
	db  *bbolt.DB
	key *seal.Key
	// recovered has the redemptions that the database held when it was opened.
	recovered [][]byte
	// rowsMax and callsMax are [RowsMax] and [CallsMax], except in tests.
	rowsMax, callsMax uint64
	// sessions supplies the redemptions to store.
	sessions Sessions
	recent   callIndex

	// committing is held by the caller of count that writes a group.
	committing ctxmutex.Mutex
	// commits counts the transactions of groups.
	commits atomic.Uint64

	// mu guards waiting, which has the charges of the next group.
	mu      sync.Mutex
	waiting []*pendingCharge
}

// openStore opens the database in dir, or creates it with a new seal key.
func openStore(dir string, sessions Sessions) (*store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create the directory of the seal key: %w", err)
	}
	path := filepath.Join(dir, storeFile)
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: lockTimeout})
	if err != nil {
		return nil, openError(path, err)
	}
	s := &store{
		db: db, rowsMax: RowsMax, callsMax: CallsMax, sessions: sessions, committing: ctxmutex.New(),
	}
	if err := errors.Join(db.Update(s.load), atomicfile.SyncDir(dir),
		atomicfile.SyncDir(filepath.Dir(dir))); err != nil {
		return nil, errors.Join(openError(path, err), db.Close())
	}
	return s, nil
}

func openError(path string, err error) error {
	return fmt.Errorf("open %s: %w; if the file is corrupt, move it aside, and have the authors "+
		"publish their seals again for the node's new seal key", path, err)
}

// load reads the seal key, and initializes an empty database first.
func (s *store) load(tx *bbolt.Tx) (err error) {
	if tx.Bucket([]byte(metaBucket)) == nil {
		if err := initialize(tx); err != nil {
			return err
		}
	}
	meta := tx.Bucket([]byte(metaBucket))
	if format := meta.Get([]byte("format")); string(format) != storeFormat {
		return fmt.Errorf("the format %.40q is unknown to this release", format)
	}
	if s.key, err = seal.ParseKey(meta.Get([]byte("key"))); err != nil {
		return err
	}
	if err := s.recent.load(tx); err != nil {
		return err
	}
	return s.loadRedemptions(tx)
}

func initialize(tx *bbolt.Tx) error {
	for _, name := range []string{metaBucket, serialsBucket, countsBucket, callsBucket, agesBucket} {
		if _, err := tx.CreateBucket([]byte(name)); err != nil {
			return fmt.Errorf("create the table of %s: %w", name, err)
		}
	}
	key, err := seal.GenerateKey()
	if err != nil {
		return err
	}
	meta := tx.Bucket([]byte(metaBucket))
	return errors.Join(meta.Put([]byte("format"), []byte(storeFormat)),
		meta.Put([]byte("key"), key.Marshal()))
}

// advance records a seal as the newest of its name. It refuses a seal that has been replaced.
func (s *store) advance(record *seal.Signed) error {
	known := false
	err := s.db.View(func(tx *bbolt.Tx) (err error) {
		known, err = checkSerial(tx, record)
		return err
	})
	if known || err != nil {
		return err
	}
	return s.db.Update(func(tx *bbolt.Tx) error {
		if _, err := checkSerial(tx, record); err != nil {
			return err
		}

		id := record.ID()
		serials := tx.Bucket([]byte(serialsBucket))
		if !hasRoom(serials, id[:], s.rowsMax) {
			return errStoreFull()
		}
		return put(serials, id[:], serialRow(record))
	})
}

// checkSerial refuses a seal if another one with the same or a higher serial is recorded for its
// name. known reports whether the seal itself is recorded.
func checkSerial(tx *bbolt.Tx, record *seal.Signed) (known bool, err error) {
	id := record.ID()
	row := tx.Bucket([]byte(serialsBucket)).Get(id[:])
	switch {
	case bytes.Equal(row, serialRow(record)):
		return true, nil
	case row == nil || binary.BigEndian.Uint64(row) < record.Serial:
		return false, nil
	}
	return false, &api.Error{
		Reason: api.SealReplaced,
		Message: fmt.Sprintf("this member has served another seal of %s with serial %d, so it refuses "+
			"this one with serial %d", record.Name, binary.BigEndian.Uint64(row), record.Serial),
		Fix: "Ask again. If that fails too, the author must publish the seal with a higher serial.",
	}
}

func serialRow(record *seal.Signed) []byte {
	digest := record.Digest()
	return append(binary.BigEndian.AppendUint64(nil, record.Serial), digest[:]...)
}

// hasRoom reports whether a bucket has a row with the key, or fewer than rowsMax rows.
func hasRoom(b *bbolt.Bucket, key []byte, rowsMax uint64) bool {
	return b.Sequence() < rowsMax || b.Get(key) != nil
}

// put writes a row, and counts it if it is new.
func put(b *bbolt.Bucket, key, value []byte) error {
	if b.Get(key) == nil {
		if _, err := b.NextSequence(); err != nil {
			return fmt.Errorf("add a row: %w", err)
		}
	}
	return b.Put(key, value)
}

func errStoreFull() error {
	return api.Refuse(api.MemberFull, "", "this member has no room for further seals or accounts")
}
