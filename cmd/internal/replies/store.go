// Package replies stores the results of calls under their idempotency keys, so that a retry gets
// the same results for one payment.
//
// A [Store] holds opaque values, and offers compare-and-swap and a lease. All other logic is in the
// [Cache], which encrypts one entry for each key. A call writes a claim into the entry, pays for
// the rows without a result, adds its results, and replies with those of the entry. Two rules hold
// under every fault that leaves the store's data intact:
//
//   - A stored result never changes, and no caller sees a result before it is stored. A key thus
//     has one answer even if two processes both believe that they hold its claim.
//   - A call that replaces an expired claim reports the open rows as lost before it pays. Each
//     payment after the first is thus preceded by a report, however many processes die in a row.
//
// A call with a [Pin] shares the key's entry too, unless that has a result of another version. It
// then uses a second entry, which belongs to its version and follows the same rules.
//
// The commands to a shared store and their sizes depend on the numbers of rows that were asked and
// finished, and never on the results.
package replies

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"
)

const (
	// Life is how long an entry is kept after the last call with its key.
	Life = time.Hour
	// EntryBytesMax bounds an entry of a shared store.
	EntryBytesMax = 32 << 20
	// leaseTime is how long a claim lasts unless it is renewed.
	leaseTime = 10 * time.Second
)

// The errors of a [Cache].
var (
	ErrUnavailable = errors.New("the store of replies is unavailable")
	ErrFull        = errors.New("the store of replies is full")
	ErrBusy        = errors.New("too many results are waiting for the store of replies")
	ErrTooLarge    = errors.New("the results would be too large for the store of replies")
	ErrInvalid     = errors.New("the stored reply is not authentic, or has an unknown format")
	ErrReused      = errors.New("the key was used for another request")
)

// ErrPassword accompanies [ErrUnavailable] if the store has refused this process's credentials.
var ErrPassword = errors.New("the user or password is wrong; check " + PasswordEnv)

// These accompany [ErrUnavailable] if a store responds, but cannot keep every entry.
var (
	errEvicts  = errors.New("it may evict replies; set its maxmemory-policy to noeviction")
	errSharded = errors.New("it is a node of a sharded Redis or Valkey cluster, and redirects keys " +
		"to other nodes (MOVED); give --replies the primary of a store with one shard")
)

// isUnsuitable reports whether a store must not be used, although some commands would succeed.
func isUnsuitable(err error) bool {
	return errors.Is(err, errEvicts) || errors.Is(err, errSharded)
}

// A Name identifies an entry without revealing its key.
type Name [sha256.Size]byte

// A Store holds values for [Life] after their last use. A method that returns an error may still
// take effect, even later.
type Store interface {
	// Load returns a value or nil, and whether its lease is running.
	Load(ctx context.Context, name Name) (value []byte, leased bool, err error)
	// Swap replaces a value that begins with old, starts its lease, and reports whether it has done
	// so. An empty old or value stands for an absent one. A new value reserves size bytes; only that
	// can fail with [ErrFull].
	Swap(ctx context.Context, name Name, old, value []byte, size int) (bool, error)
	// Renew restarts the lease of a value, if it exists.
	Renew(ctx context.Context, name Name) error
	// Check returns an error if the store cannot be used, or [ErrFull] if it is known to refuse every
	// new value. It must be called periodically.
	Check(ctx context.Context) error
}
