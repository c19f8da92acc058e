package cuda

import (
	"errors"
	"io"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// loaded is a Plan or a key set in an engine's form.
type loaded interface{ Bytes() int64 }

// cache keeps what an engine loaded, by digest. It is safe for concurrent use.
type cache struct {
	// most is the number of bytes from which on what rests is closed; 0 is no bound.
	most int64

	mu    sync.Mutex
	items map[abi.Digest]*item
	bytes int64
	// now counts uses.
	now uint64
}

type item struct {
	// loading holds up those who need the item while it is being loaded.
	loading sync.Mutex
	what    loaded
	bytes   int64
	// users is the number of runs that have it, used tells when it was used last.
	users int
	used  uint64
	// dropped makes the last user close it.
	dropped bool
}

func newCache(most int64) *cache { return &cache{most: most, items: map[abi.Digest]*item{}} }

// hold returns the item of a digest, which may be empty, and keeps it from being closed until done.
func (c *cache) hold(d abi.Digest) (i *item, done func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i = c.items[d]; i == nil {
		i = &item{}
		c.items[d] = i
	}
	c.now++
	i.users, i.used = i.users+1, c.now
	return i, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if i.users--; i.users == 0 && i.what == nil {
			delete(c.items, d)
		} else if i.dropped {
			c.dropLocked(d)
		}
	}
}

// load calls f unless the item is cached. If the device is out of memory, load shrinks the cache
// and retries, unless the item could never fit.
func (c *cache) load(d abi.Digest, f func() (loaded, error)) error {
	i, done := c.hold(d)
	defer done()
	i.loading.Lock()
	defer i.loading.Unlock()
	if i.what != nil {
		return nil
	}
	what, err := f()
	if errors.Is(err, fhe.ErrDeviceMemory) && !errors.Is(err, fhe.ErrDeviceTooSmall) && c.shrink() {
		what, err = f()
	}
	if err != nil {
		return err
	}
	c.mu.Lock()
	i.what, i.bytes = what, what.Bytes()
	c.bytes += i.bytes
	c.mu.Unlock()
	c.shrinkTo(c.most)
	return nil
}

// get returns the loaded value of a held item, or nil.
func (i *item) get() loaded {
	i.loading.Lock()
	defer i.loading.Unlock()
	return i.what
}

// shrink closes all idle items, frees the spare memory of the others, and reports whether that
// freed anything.
func (c *cache) shrink() bool {
	freed := c.shrinkTo(-1)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, i := range c.items {
		if t, ok := i.what.(interface{ Trim() bool }); ok && t.Trim() {
			freed = true
		}
	}
	return freed
}

// shrinkTo closes what nobody uses, longest unused first, until at most that many bytes are left. 0
// closes nothing.
func (c *cache) shrinkTo(most int64) bool {
	closed := false
	for most != 0 {
		what := c.oldest(most)
		if what == nil {
			break
		}
		closed = true
		if closer, ok := what.(io.Closer); ok {
			_ = closer.Close() // memory that the device does not give back is gone
		}
	}
	return closed
}

// drop closes an item as soon as it is not in use.
func (c *cache) drop(d abi.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dropLocked(d)
}

func (c *cache) dropLocked(d abi.Digest) {
	if i := c.items[d]; i != nil && i.users > 0 {
		i.dropped = true
	} else if i != nil {
		c.bytes -= i.bytes
		delete(c.items, d)
		if closer, ok := i.what.(io.Closer); ok {
			_ = closer.Close() // It fails only on a lost device.
		}
	}
}

// oldest takes out what was not used for the longest time, if there are more than most bytes.
func (c *cache) oldest(most int64) loaded {
	c.mu.Lock()
	defer c.mu.Unlock()
	var id abi.Digest
	var found *item
	for d, i := range c.items {
		if i.users == 0 && i.what != nil && (found == nil || i.used < found.used) {
			id, found = d, i
		}
	}
	if found == nil || c.bytes <= most {
		return nil
	}
	c.bytes -= found.bytes
	delete(c.items, id)
	return found.what
}
