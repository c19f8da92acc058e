package registry

import (
	"container/list"
	"context"
	"errors"
	"sync"
)

// Cache is an LRU cache with a limit in bytes. An evicted value stays valid for callers that still
// use it. One caller computes a missing value while the others wait. It is safe for concurrent
// use.
type Cache[K comparable, V any] struct {
	max        int64
	keepNewest func(K, V) bool

	mu      sync.Mutex
	entries map[K]*list.Element
	// order has the most recently used entry first.
	order *list.List
	bytes int64
}

type cacheEntry[K comparable, V any] struct {
	key   K
	value V
	err   error
	bytes int64
	// made is closed when value or err is set; until then the entry counts no bytes.
	made chan struct{}
	done bool
	// stale is set by [Cache.Expire], and cleared by each use.
	stale bool
}

// NewCache returns an empty cache of at most maxBytes. A value that exceeds the limit by itself is
// returned but not cached.
func NewCache[K comparable, V any](maxBytes int64) *Cache[K, V] {
	return &Cache[K, V]{max: maxBytes, entries: make(map[K]*list.Element), order: list.New()}
}

// KeepNewest makes c keep its newest value even beyond the limit if keep reports true for it, and
// returns c. It must be called before c is used.
func (c *Cache[K, V]) KeepNewest(keep func(K, V) bool) *Cache[K, V] {
	c.keepNewest = keep
	return c
}

// Get returns the value of a key, making it if it is not there. Errors are not kept. When
// the caller that makes a value is cancelled, one of those that wait makes it instead.
func (c *Cache[K, V]) Get(
	ctx context.Context, key K, build func(context.Context) (V, int64, error),
) (V, error) {
	for {
		e, mine := c.enter(key)
		if mine {
			c.build(ctx, e, build)
			return e.value, e.err
		}
		select {
		case <-e.made:
		case <-ctx.Done():
			var none V
			return none, ctx.Err()
		}
		cancelled := errors.Is(e.err, context.Canceled) ||
			errors.Is(e.err, context.DeadlineExceeded)
		if !cancelled || ctx.Err() != nil {
			return e.value, e.err
		}
	}
}

// Peek returns the value of a key if it is there, without waiting.
func (c *Cache[K, V]) Peek(key K) (value V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	el, ok := c.entries[key]
	if !ok {
		return value, false
	}
	e := entryOf[K, V](el)
	if !e.done || e.err != nil {
		return value, false
	}
	return e.value, true
}

// enter finds the entry of a key, or makes an empty one that the caller has to fill.
func (c *Cache[K, V]) enter(key K) (e *cacheEntry[K, V], mine bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if el, ok := c.entries[key]; ok {
		c.order.MoveToFront(el)
		e = entryOf[K, V](el)
		e.stale = false
		return e, false
	}
	e = &cacheEntry[K, V]{key: key, made: make(chan struct{})}
	c.entries[key] = c.order.PushFront(e)
	return e, true
}

func entryOf[K comparable, V any](el *list.Element) *cacheEntry[K, V] {
	e, _ := el.Value.(*cacheEntry[K, V])
	return e
}

func (c *Cache[K, V]) build(
	ctx context.Context, e *cacheEntry[K, V], build func(context.Context) (V, int64, error),
) {
	// A panic of build must not leave others waiting for ever.
	e.err = errNotMade
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		e.done = true
		close(e.made)
		if e.err != nil {
			c.drop(e.key)
			return
		}
		c.bytes += e.bytes
		var keep *list.Element
		if c.keepNewest != nil && c.keepNewest(e.key, e.value) {
			keep = c.entries[e.key]
			c.order.MoveToFront(keep)
		}
		c.evict(c.max, keep)
	}()
	e.value, e.bytes, e.err = build(ctx)
}

var errNotMade = errors.New("the value could not be computed")

// evict drops the least recently used values until the rest fits in limit, or it reaches keep. The
// caller holds mu.
func (c *Cache[K, V]) evict(limit int64, keep *list.Element) {
	for el := c.order.Back(); el != keep && c.bytes > limit; {
		e := entryOf[K, V](el)
		el = el.Prev()
		if e.done {
			c.drop(e.key)
			c.bytes -= e.bytes
		}
	}
}

// Shrink evicts the least recently used quarter of the bytes, and reports whether it evicted
// anything. It keeps the most recently used value, which is probably in use.
func (c *Cache[K, V]) Shrink() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.bytes
	c.evict(before-before/4, c.order.Front())
	return c.bytes < before
}

// Expire evicts the values that [Cache.Get] has not returned since the previous call of Expire,
// except those for which keep returns true. keep may be nil, and must not use c.
func (c *Cache[K, V]) Expire(keep func(K, V) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key, el := range c.entries {
		e := entryOf[K, V](el)
		if e.stale && (keep == nil || !keep(key, e.value)) {
			c.bytes -= e.bytes
			c.drop(key)
		}
		e.stale = e.done
	}
}

// Remove evicts the value of a key, unless it is still being computed.
func (c *Cache[K, V]) Remove(key K) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if el, ok := c.entries[key]; ok && entryOf[K, V](el).done {
		c.bytes -= entryOf[K, V](el).bytes
		c.drop(key)
	}
}

// RemoveFunc is [Cache.Remove] for all values for which match returns true. match must not use c.
func (c *Cache[K, V]) RemoveFunc(match func(K, V) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key, el := range c.entries {
		if e := entryOf[K, V](el); e.done && match(key, e.value) {
			c.bytes -= e.bytes
			c.drop(key)
		}
	}
}

func (c *Cache[K, V]) drop(key K) {
	if el, ok := c.entries[key]; ok {
		c.order.Remove(el)
		delete(c.entries, key)
	}
}

// Bytes returns the size of the cached values.
func (c *Cache[K, V]) Bytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}
