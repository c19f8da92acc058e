package replies

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// A Request describes a call with an idempotency key.
type Request struct {
	Cluster, Model, Key string
	// Digest identifies the rows and the options.
	Digest [sha256.Size]byte
	// Rows is the number of results, and RowBytes bounds each if the Cache has a shared store.
	// Neither may depend on an answer.
	Rows, RowBytes int
	// Price is that of one row.
	Price uint64
	// Pin is nil if the results of any version of the model will do.
	Pin *Pin

	// OnLoss receives the rows that may have been paid for in vain, and the price of each. It can be
	// called after [Cache.Do] has returned.
	OnLoss func(rows int, price uint64, cause string)
}

// A Pin restricts a call to the results of one version of its model.
type Pin struct {
	// Version names the entry that the call uses if another version holds its key.
	Version string
	// Accepts reports whether a stored result is of that version.
	Accepts func(result []byte) bool
}

// An AskFunc pays for the rows with some indices. It returns the final result of each, or nil if a
// retry should ask again.
type AskFunc func(open []int) [][]byte

// Do returns the stored result of each row or nil, after asking for those that have none. It waits
// for other calls with the same key until ctx ends. Once it has asked, it ignores ctx.
//
// If the shared store fails after ask, the results are withheld, and stored in the background.
func (c *Cache) Do(ctx context.Context, r Request, ask AskFunc) ([][]byte, error) {
	local := c.newClaim(r, c.memory)
	name := local.name
	lock, err := c.lock(ctx, name)
	if err != nil {
		return nil, err
	}

	k := &call{Cache: c, name: name, local: local, keyLock: lock, askFunc: ask}
	defer func() {
		k.askFunc = nil // A background write must not retain the rows.
		if !k.detached {
			c.unlock(name, lock)
		}
	}()

	// A key that has fallen back to memory stays there, so that it keeps its answer.
	known, _, _ := c.memory.Load(ctx, name)
	if c.config.Shared == nil || known != nil {
		return k.runLocal(ctx)
	}
	return k.runShared(ctx)
}

// A call is the state of one [Cache.Do].
type call struct {
	*Cache

	// name is that of the lock. A claim can move to another name.
	name    Name
	local   *claim
	keyLock *keyLock
	askFunc AskFunc
	// detached is set if a background write will release the lock.
	detached bool
}

// isOutage reports whether an error concerns the store, and not one entry.
func isOutage(err error) bool {
	return errors.Is(err, ErrUnavailable) || errors.Is(err, ErrFull) || errors.Is(err, ErrBusy)
}

func (k *call) runLocal(ctx context.Context) ([][]byte, error) {
	if err := k.local.acquire(ctx); err != nil {
		return nil, err
	}

	if results := k.ask(k.local); results != nil {
		if err := k.local.commit(k.background, storeTimeout, results); err != nil {
			k.local.discard(results)
			return nil, err
		}
	}
	return k.local.results(), nil
}

func (k *call) runShared(ctx context.Context) ([][]byte, error) {
	shared := k.newClaim(k.local.Request, k.config.Shared)
	size := int64(max(entrySize(shared.Rows, shared.RowBytes), heldBytesMin))
	if err := k.admit(size); err != nil {
		return k.fallBack(ctx, err)
	}

	if err := shared.acquire(ctx); err != nil {
		go func() {
			defer k.held.Release(size)
			if shared.written { // The claim would delay a retry, and be reported as a loss.
				_ = k.persist(shared, nil)
			}
		}()
		return k.fallBack(ctx, err)
	}

	var err error
	results := k.ask(shared)
	if results != nil {
		err = shared.commit(k.background, storeTimeout, results)
	}
	if isOutage(err) {
		return k.postpone(shared, results, size, err)
	}

	defer k.held.Release(size)
	if err != nil {
		shared.discard(results)
		return nil, err
	}
	return shared.results(), nil
}

// admit reserves room for an entry of the shared store, unless that store is not worth trying.
func (k *call) admit(size int64) error {
	if size > EntryBytesMax {
		return ErrTooLarge
	}

	// A full store still has the earlier replies, for which a fallback would pay again.
	last := k.failure.Load()
	failed := last != nil && *last != nil && !errors.Is(*last, ErrFull)
	if failed && (k.config.Optional || isUnsuitable(*last)) {
		return *last
	}

	if !k.held.TryAcquire(size) {
		return ErrBusy
	}
	return nil
}

// fallBack ends a call that could not claim its entry in the shared store.
func (k *call) fallBack(ctx context.Context, cause error) ([][]byte, error) {
	if !isOutage(cause) {
		return nil, cause
	}
	if !k.config.Optional {
		k.keyLock.stall(cause)
		return nil, cause
	}

	k.fallbacks.Add(1)
	return k.runLocal(ctx)
}

// postpone ends a call whose results the shared store has not taken, and keeps offering them.
func (k *call) postpone(
	shared *claim, results [][]byte, size int64, cause error,
) ([][]byte, error) {
	k.local.rows = slices.Clone(shared.rows)
	if k.config.Optional && k.local.commit(k.background, storeTimeout, results) == nil {
		k.fallbacks.Add(1)
		go func() {
			defer k.held.Release(size)
			_ = k.persist(shared, results) // The caller has the results, so none is lost.
		}()
		return k.local.results(), nil
	}

	k.keyLock.stall(cause)
	k.detached = true
	go func() {
		defer k.held.Release(size)
		defer k.unlock(k.name, k.keyLock)
		if k.persist(shared, results) != nil {
			shared.discard(results)
		}
	}()
	return nil, cause
}

// persist repeats a commit for the life of an entry, or until the Cache is closed.
func (k *call) persist(c *claim, results [][]byte) error {
	ctx, cancel := context.WithTimeout(k.background, Life)
	defer cancel()
	for {
		err := c.commit(ctx, Life, results)
		if !isOutage(err) || retry.Sleep(ctx, checkInterval) != nil {
			return err
		}
	}
}

// ask returns the new results by row, or nil if no row is open. It renews the claim meanwhile.
func (k *call) ask(c *claim) [][]byte {
	var open []int
	for i, r := range c.rows {
		if r.writer == 0 {
			open = append(open, i)
		}
	}
	if open == nil {
		return nil
	}

	ctx, cancel := context.WithCancel(k.background)
	defer cancel()
	go c.renew(ctx, c.name)

	results := make([][]byte, c.Rows)
	for i, result := range k.askFunc(open) {
		results[open[i]] = result
	}
	return results
}

func (c *claim) results() [][]byte {
	results := make([][]byte, len(c.rows))
	for i, r := range c.rows {
		results[i] = r.result
	}
	return results
}
