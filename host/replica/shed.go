package replica

import (
	"context"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// shedInterval is how long a cached copy of a closed task's blob stays unused, at least. Its client
// reads a large one in several calls.
const shedInterval = 5 * time.Second

// When room is short, shortGrace replaces [Config.Grace] for blobs of at most shortGraceBytesMax.
// Copying one takes at most a third of that time.
const (
	shortGrace         = 5 * time.Minute
	shortGraceBytesMax = 64 << 20
)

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

// CollectEarly deletes small blobs that the log has not named for some minutes, for a node that is
// short of room. They are copies for a cancelled task, or were pruned while the node was down.
// Should an entry still name one, [Store.Repair] fetches it again.
func (s *Store) CollectEarly(ctx context.Context) error {
	small := func(d abi.Digest) bool {
		bytes, here := s.local.Has(d)
		return here && bytes <= shortGraceBytesMax
	}
	return s.Forgotten(ctx, s.fresh.lapse(s.instant(), shortGrace, small)...)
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
