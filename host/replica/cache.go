package replica

import (
	"container/list"
	"context"
	"errors"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// cache lists the copies that this node fetched for its own use, the latest used first. It
// may list one that the node holds meanwhile; whoever evicts asks the directory. It is safe
// for concurrent use.
type cache struct {
	mu    sync.Mutex
	order *list.List
	blobs map[abi.Digest]*list.Element
	bytes int64
	// used has the blobs that were used since the last call of idle.
	used map[abi.Digest]bool
}

type cached struct {
	digest abi.Digest
	bytes  int64
}

func newCache() *cache {
	return &cache{
		order: list.New(), blobs: make(map[abi.Digest]*list.Element), used: make(map[abi.Digest]bool),
	}
}

// add lists a blob as just used.
func (c *cache) add(d abi.Digest, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.used[d] = true
	if e, ok := c.blobs[d]; ok {
		c.order.MoveToFront(e)
		return
	}
	c.blobs[d] = c.order.PushFront(cached{d, bytes})
	c.bytes += bytes
}

// list lists a blob that is not listed yet as the one that was not used for the longest time.
func (c *cache) list(d abi.Digest, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.blobs[d]; !ok {
		c.blobs[d] = c.order.PushBack(cached{d, bytes})
		c.bytes += bytes
	}
}

// use notes that a blob was used, if it is listed.
func (c *cache) use(d abi.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.blobs[d]; ok {
		c.used[d] = true
		c.order.MoveToFront(e)
	}
}

// idle returns the blobs that were not used since its last call.
func (c *cache) idle() (digests []abi.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for d := range c.blobs {
		if !c.used[d] {
			digests = append(digests, d)
		}
	}

	clear(c.used)
	return digests
}

func (c *cache) drop(d abi.Digest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.blobs[d]; ok {
		c.remove(e)
	}
}

func (c *cache) remove(e *list.Element) cached {
	found, _ := c.order.Remove(e).(cached)
	delete(c.blobs, found.digest)
	c.bytes -= found.bytes
	return found
}

// takeOldest takes the blob from the list that was not used for the longest time.
func (c *cache) takeOldest() (cached, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.order.Back(); e != nil {
		return c.remove(e), true
	}
	return cached{}, false
}

func (c *cache) size() (blobs int, bytes int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.blobs), c.bytes
}

// room calls try, which stores something, and makes room for it while there is too little.
func (s *Store) room(ctx context.Context, try func() error) error {
	for {
		err := try()
		full := errors.Is(err, blob.ErrDiskFull) || errors.Is(err, blob.ErrStoreFull)
		if !full || ctx.Err() != nil || !s.evictOldest(ctx) {
			return err
		}
	}
}

// CheckRoom is [blob.Store.CheckRoom], with cached copies counted as free space.
func (s *Store) CheckRoom(bytes int64) error {
	_, cached := s.cache.size()
	return s.local.CheckRoom(bytes - cached)
}

// CheckOwed is [blob.Store.CheckOwed], with cached copies counted as free space.
func (s *Store) CheckOwed(bytes int64) error {
	_, cached := s.cache.size()
	return s.local.CheckOwed(bytes - cached)
}

// evict deletes cached copies until they have at most that many bytes.
func (s *Store) evict(ctx context.Context, bytesMax int64) {
	for ctx.Err() == nil {
		if _, bytes := s.cache.size(); bytes <= max(bytesMax, 0) || !s.evictOldest(ctx) {
			return
		}
	}
}

// evictOldest deletes the cached copy that was not used for the longest time, and returns
// false if there is none that can go now.
func (s *Store) evictOldest(ctx context.Context) bool {
	var busy []cached
	defer func() {
		for _, c := range busy {
			s.cache.add(c.digest, c.bytes)
		}
	}()
	for {
		c, ok := s.cache.takeOldest()
		if !ok {
			return false
		}
		switch s.evictable(c.digest) {
		case kept:
			continue
		case needed:
			busy = append(busy, c)
			continue
		default:
		}
		gone, err := s.remove(c.digest, holdings.Evicted)
		if err != nil {
			s.cfg.Log.WarnContext(ctx, "deleting a cached blob failed", "blob", c.digest, "error", err)
			return false
		}
		if gone {
			s.counts.evicted.Add(1)
			return true
		}
		busy = append(busy, c)
	}
}

// role is what a copy on this node is to the cluster.
type role int

const (
	// spare copies can go.
	spare role = iota
	// needed ones are not counted by anybody, and must stay for now.
	needed
	// kept ones count: this node is a holder.
	kept
)

// evictable tells whether a copy is only a convenience: the log counts others, and one of them
// can be reached.
func (s *Store) evictable(d abi.Digest) role {
	b, known, err := s.cfg.Directory.Blob(d)
	cluster, clusterErr := s.cfg.Directory.Cluster()
	switch {
	case err != nil || clusterErr != nil || s.fresh.has(d):
		return needed
	case !known:
		return spare
	case s.archive.has(d):
		return spare
	case b.heldBy(s.cfg.Self):
		return kept
	}
	for _, n := range cluster.Nodes {
		if n.Alive && n.Address != s.cfg.Self && b.heldBy(n.Address) {
			return spare
		}
	}
	return needed
}

// remove deletes a blob unless somebody uses it, and notes why.
func (s *Store) remove(d abi.Digest, why holdings.Why) (gone bool, err error) {
	done, ok := s.claims.take(d)
	if !ok {
		return false, nil
	}
	defer done()
	if why == holdings.Evicted && s.archive.has(d) {
		s.cache.drop(d)
		return true, s.local.Delete(d) // it is still behind the disk
	}
	if !s.left(d) {
		return true, nil
	}
	if err := s.erase(d); err != nil {
		return false, err
	}
	return true, s.note(d, why)
}
