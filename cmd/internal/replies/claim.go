package replies

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// attemptTimeout bounds one reading and writing of an entry, and storeTimeout all attempts for
	// which a caller waits.
	attemptTimeout, storeTimeout = 2 * time.Second, 3 * time.Second
	// The pause between two attempts grows from pauseMin to pauseMax.
	pauseMin, pauseMax = 5 * time.Millisecond, 250 * time.Millisecond
	renewInterval      = leaseTime / 4
)

var (
	errClaimed  = errors.New("another process has claimed the key")
	errConflict = fmt.Errorf("%w: the entry keeps changing", ErrUnavailable)
)

// A claim is the work of one call on its entry in one store. Each step reads the entry and swaps
// it, and recognises its own earlier writes by the ID, so it can be repeated after any failure.
type claim struct {
	Request

	keys   keys
	store  Store
	padded bool
	name   Name
	id     uint64

	// rows are the results that the store is known to have had.
	rows []row
	// moved is set once name is that of the pinned version's own entry.
	moved bool
	// written is set once the store may have received the claim.
	written bool
	// lostRows and lostPrice describe the expired claim that this one replaces.
	lostRows  int
	lostPrice uint64
	reported  bool
}

func (c *Cache) newClaim(r Request, store Store) *claim {
	var id [8]byte
	_, _ = rand.Read(id[:]) // It never fails.
	return &claim{
		Request: r, keys: c.keys, store: store, padded: store != c.memory, name: c.keys.name(r),
		id: binary.BigEndian.Uint64(id[:]) | 1, rows: make([]row, r.Rows),
	}
}

// load returns the entry, which is empty if there is none, and the argument for its swap.
func (c *claim) load(ctx context.Context) (e *entry, old []byte, leased bool, _ error) {
	value, leased, err := c.store.Load(ctx, c.name)
	if err != nil {
		return nil, nil, false, err
	}
	if value == nil {
		e = &entry{header{Digest: c.Digest, Rows: uint32(c.Rows)}, make([]row, c.Rows)}
		return e, nil, false, nil
	}

	e, err = c.keys.open(c.name, value, c.padded)
	if err != nil {
		return nil, nil, false, err
	}

	otherRequest := e.Digest != c.Digest || len(e.rows) != c.Rows
	if c.Pin != nil && !c.moved {
		// Another version may read other inputs, so another request need not be the caller's mistake.
		// Only a result tells which version has the key.
		undecided := otherRequest && e.openRows() == len(e.rows)
		if undecided && leased && !c.written {
			return nil, nil, false, errClaimed
		}
		if undecided || slices.ContainsFunc(e.rows, c.isOfOtherVersion) {
			c.moveToOwnEntry()
			return c.load(ctx)
		}
	}

	if otherRequest {
		return nil, nil, false, ErrReused
	}
	return e, value[:prefixBytes], leased, nil
}

func (c *claim) isOfOtherVersion(r row) bool { return r.writer != 0 && !c.Pin.Accepts(r.result) }

// moveToOwnEntry leaves the key's common entry to another version. Stored results never change, so
// each retry at a replica with the same pin moves too.
func (c *claim) moveToOwnEntry() {
	own := c.Request
	own.Model += "@" + c.Pin.Version
	c.name = c.keys.name(own)
	c.moved = true
}

// swap writes an entry. It deletes one without a claim or a result, so that its key is free again.
func (c *claim) swap(ctx context.Context, old []byte, e *entry) error {
	// Another version of the model can have reserved another size.
	c.RowBytes = max(c.RowBytes, int(e.RowBytes))
	e.RowBytes = uint32(c.RowBytes)

	var value []byte
	if e.Owner != 0 || e.openRows() < c.Rows {
		value = c.keys.seal(c.name, e.encode(c.padded))
	}
	size := len(value)
	if !c.padded {
		size = entrySize(c.Rows, min(c.RowBytes, memoryRowBytesMax))
	}

	swapped, err := c.store.Swap(ctx, c.name, old, value, size)
	if err == nil && !swapped {
		return errConflict
	}
	return err
}

// acquire waits until the entry is complete, or until it has claimed the open rows. The end of ctx
// interrupts no command, since that would leave a claim behind.
func (c *claim) acquire(ctx context.Context) error {
	for pause := pauseMin; ; pause = min(2*pause, pauseMax) {
		err := repeat(context.WithoutCancel(ctx), storeTimeout, c.tryAcquire)
		if !errors.Is(err, errClaimed) {
			return err
		}
		if retry.Sleep(ctx, pause) != nil {
			return ctx.Err()
		}
	}
}

func (c *claim) tryAcquire(ctx context.Context) error {
	e, old, leased, err := c.load(ctx)
	if err != nil {
		return err
	}

	c.rows = e.rows
	switch {
	case e.openRows() == 0:
		return nil
	case e.Owner == c.id: // The response to an earlier attempt was lost.
	case e.Owner == 0:
		c.lostRows = 0
	case leased:
		return errClaimed
	default:
		c.lostRows, c.lostPrice = e.openRows(), e.Price
		e.Replaced = e.Owner
	}

	e.Owner = c.id
	e.Price = c.Price
	err = c.swap(ctx, old, e)
	c.written = c.written || !errors.Is(err, ErrFull)
	if err == nil {
		c.reportExpired()
	}
	return err
}

// reportExpired reports the claim that this one has replaced, at most once.
func (c *claim) reportExpired() {
	if c.lostRows > 0 && !c.reported {
		c.reported = true
		c.OnLoss(c.lostRows, c.lostPrice, "a replica's claim on an idempotency key expired")
	}
}

// renew keeps the lease running until ctx ends. It does so even if the claim has been replaced,
// because its results are still worth waiting for.
func (c *claim) renew(ctx context.Context, name Name) {
	for retry.Sleep(ctx, renewInterval) == nil {
		// After a failure, the next round tries again.
		_ = repeat(ctx, leaseTime, func(ctx context.Context) error { return c.store.Renew(ctx, name) })
	}
}

// commit gives results to the rows that are still open, and ends the claim.
func (c *claim) commit(ctx context.Context, timeout time.Duration, results [][]byte) error {
	return repeat(ctx, timeout, func(ctx context.Context) error { return c.tryCommit(ctx, results) })
}

func (c *claim) tryCommit(ctx context.Context, results [][]byte) error {
	e, old, _, err := c.load(ctx)
	if err != nil {
		return err
	}

	changed := e.Owner == c.id
	if changed {
		c.reportExpired()
		e.Owner = 0
	}

	late := 0
	for i, result := range results {
		switch writer := e.rows[i].writer; {
		case writer == 0 && c.rows[i].writer != 0: // The store has lost it.
			e.rows[i] = c.rows[i]
			changed = true
		case result == nil || writer == c.id:
		case writer == 0:
			e.rows[i] = row{c.id, result}
			changed = true
		default:
			late++
		}
	}

	if changed {
		if err := c.swap(ctx, old, e); err != nil {
			return err
		}
	}
	if late > 0 && !c.reported && e.Replaced != c.id {
		c.OnLoss(late, c.Price, "another replica answered the same idempotency key first")
	}
	c.rows = e.rows
	return nil
}

// discard reports results that will never be stored.
func (c *claim) discard(results [][]byte) {
	rows := 0
	for _, result := range results {
		if result != nil {
			rows++
		}
	}

	if rows > 0 {
		c.OnLoss(rows, c.Price, "the results for an idempotency key could not be stored")
	}
}

// repeat tries again while the store is unavailable. Its pauses grow slowly, because after a
// restart of the store each pooled connection fails once.
func repeat(ctx context.Context, timeout time.Duration, attempt func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	for pause := pauseMin; ; pause = min(pause+pause/8, pauseMax) {
		bounded, cancel := context.WithTimeout(ctx, attemptTimeout)
		err := attempt(bounded)
		cancel()
		if !errors.Is(err, ErrUnavailable) || retry.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
