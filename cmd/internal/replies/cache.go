package replies

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const (
	// heldBytesMax bounds the entries of the shared store that a process works on or has yet to
	// write. Each counts as at least heldBytesMin.
	heldBytesMax, heldBytesMin = 8 * EntryBytesMax, 64 << 10
	checkInterval              = time.Second
	// flushTimeout is how long a process that shuts down waits for the shared store.
	flushTimeout = 10 * time.Second
)

// Config configures a [Cache].
type Config struct {
	// Shared is the store of all replicas. If it is nil, entries stay in memory.
	Shared Store
	// Optional lets calls use memory while Shared is unavailable or full.
	Optional bool
	// MemoryBytes bounds the entries in memory. Zero means [DefaultMemoryBytes].
	MemoryBytes int64
	// Secret is the key material that the replicas share.
	Secret []byte
	Log    *slog.Logger
	Now    func() time.Time
}

// A Cache runs the calls that have idempotency keys.
type Cache struct {
	config Config
	keys   keys
	memory Store
	held   *semaphore.Weighted

	// failure is the result of the last check of the shared store, or nil before the first.
	failure   atomic.Pointer[error]
	fallbacks atomic.Int64
	// locks has the *keyLock of each Name that is in use.
	locks sync.Map

	// background is the context of the writes that outlast their calls.
	background context.Context //nolint:containedctx // Close ends it.
	cancel     context.CancelFunc
}

// New returns a Cache. The caller must run [Cache.Watch], and call [Cache.Close].
func New(config Config) *Cache {
	c := &Cache{
		config: config, keys: deriveKeys(config.Secret), held: semaphore.NewWeighted(heldBytesMax),
		memory: newMemory(cmp.Or(config.MemoryBytes, DefaultMemoryBytes), config.Now),
	}
	//nolint:gosec // Close cancels it.
	c.background, c.cancel = context.WithCancel(context.Background())
	return c
}

// Watch checks the stores until ctx ends, and logs when the shared one fails or recovers.
func (c *Cache) Watch(ctx context.Context) {
	for {
		_ = c.memory.Check(ctx) // It never fails.
		if c.config.Shared != nil {
			c.check(ctx)
		}
		if retry.Sleep(ctx, checkInterval) != nil {
			return
		}
	}
}

func (c *Cache) check(ctx context.Context) {
	var err error
	_ = repeat(ctx, storeTimeout, func(ctx context.Context) error {
		err = c.config.Shared.Check(ctx)
		if isUnsuitable(err) {
			return nil
		}
		return err
	})
	if ctx.Err() != nil {
		return
	}

	last := c.failure.Swap(&err)
	wasDown := last != nil && *last != nil
	if err != nil && !wasDown {
		c.config.Log.Warn("replies cannot be shared", "error", err)
	} else if err == nil && wasDown {
		c.config.Log.Info("replies are shared again")
	}
}

// Err returns nil if the shared store has passed its last check, or if there is none.
func (c *Cache) Err() error {
	if c.config.Shared == nil {
		return nil
	}
	if last := c.failure.Load(); last != nil {
		return *last
	}
	return fmt.Errorf("%w: it has not responded yet", ErrUnavailable)
}

// Fallbacks counts the calls that have used memory because the shared store failed.
func (c *Cache) Fallbacks() int64 { return c.fallbacks.Load() }

// Close waits for the results that have yet to be stored, until ctx ends or for ten seconds, and
// reports the rest as lost. All calls must have returned.
func (c *Cache) Close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	context.AfterFunc(ctx, c.cancel)

	_ = c.held.Acquire(context.WithoutCancel(ctx), heldBytesMax) // That context never ends.
	c.held.Release(heldBytesMax)
}

// A keyLock admits one call of this process to an entry. It stays locked while paid results wait
// for the store, so that a retry does not pay for them again.
type keyLock struct {
	// stalled is closed when the store has failed the holder, with err as the cause.
	stalled, released chan struct{}
	err               error
}

func (l *keyLock) stall(err error) {
	l.err = err
	close(l.stalled)
}

// lock waits for the other calls with a name, but not for a store that fails them.
func (c *Cache) lock(ctx context.Context, name Name) (*keyLock, error) {
	own := &keyLock{stalled: make(chan struct{}), released: make(chan struct{})}
	for {
		found, taken := c.locks.LoadOrStore(name, own)
		if !taken {
			return own, nil
		}

		holder, _ := found.(*keyLock)
		if err := holder.wait(ctx); err != nil {
			return nil, err
		}
	}
}

// wait returns when the lock is released. A call that sees the holder stall shares its error. A
// later one gives the store as much time as any new call does.
func (l *keyLock) wait(ctx context.Context) error {
	stalled := l.stalled
	var timeout <-chan time.Time
	select {
	case <-stalled:
		stalled = nil
		timeout = time.After(storeTimeout)
	default:
	}

	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-l.released:
		return nil
	case <-stalled:
		return l.err
	case <-timeout:
		return l.err
	}
}

func (c *Cache) unlock(name Name, l *keyLock) {
	c.locks.Delete(name)
	close(l.released)
}
