package replica

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// shedInterval is how long a cached copy of a closed task's blob stays unused, at least. Its client
// reads a large one in several calls.
const shedInterval = 5 * time.Second

func (s *Store) shedAlways(ctx context.Context) {
	for retry.Sleep(ctx, shedInterval) == nil {
		s.Shed(ctx)
	}
}

// Shed deletes the cached copies of closed tasks' blobs that were not used since its last call. A
// node fetches them to run, judge or deliver one task, and hardly ever reads them again.
// [Store.Run] calls it periodically.
func (s *Store) Shed(ctx context.Context) {
	for _, d := range s.cache.idle() {
		if s.archive.has(d) {
			continue // It spares a read from the bucket.
		}

		b, known, err := s.cfg.Directory.Blob(d)
		if err != nil || !known || !b.Owed || b.InUse || s.evictable(d) != spare {
			continue
		}

		gone, err := s.remove(d, holdings.Evicted)
		if err != nil {
			s.complain(ctx, "deleting a cached blob failed", d, err)
		}
		if gone {
			s.counts.evicted.Add(1)
		}
	}
}

// ArchivedBytes returns the room that a node with a bucket can make by evicting cached copies. It
// is 0 without a bucket, where the cache holds what running tasks need.
func (s *Store) ArchivedBytes() int64 {
	if s.cfg.Cold == nil {
		return 0
	}

	_, bytes := s.cache.size()
	return bytes
}
