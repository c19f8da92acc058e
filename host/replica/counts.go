package replica

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/abi"
)

// Stats holds the store's current sizes and its counters since it was opened.
type Stats struct {
	// Fetched and FetchedBytes came from other nodes, Given and GivenBytes went to them.
	Fetched, FetchedBytes, Given, GivenBytes int64
	// CachedBlobs and CachedBytes are here for the next use only; Evicted made room.
	CachedBlobs, CachedBytes, Evicted int64
	// ColdBlobs and ColdBytes are in the cold store.
	ColdBlobs, ColdBytes int64
	// ColdFailing is set while the cold store does not take or delete blobs.
	ColdFailing bool
	// Damaged blobs had lost their digest on this node's disk; Repaired ones are good again,
	// and so are copies that were missing.
	Damaged, Repaired int64
	// Checked bytes were read by the scrubber.
	CheckedBytes int64
	// AuditedBytes were read from other holders by audits.
	AuditedBytes int64
	// Lost counts blobs of this node that could not be recovered.
	Lost int64
	// Wrong counts answers of other nodes that could not be right, by node.
	Wrong map[abi.Address]int64
	// FailedAudits counts the copies that an audit found missing or different, by holder.
	FailedAudits map[abi.Address]int64
}

type counts struct {
	fetched, fetchedBytes, given, givenBytes, evicted   atomic.Int64
	damaged, repaired, checkedBytes, auditedBytes, lost atomic.Int64

	mu                  sync.Mutex
	wrong, failedAudits map[abi.Address]int64
}

// add counts a node in one of c's tables.
func (c *counts) add(table *map[abi.Address]int64, node abi.Address) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if *table == nil {
		*table = make(map[abi.Address]int64)
	}
	(*table)[node]++
}

// Stats returns the counts.
func (s *Store) Stats() Stats {
	blobs, bytes := s.cache.size()
	coldBlobs, coldBytes := s.archive.stats()
	c := &s.counts
	c.mu.Lock()
	defer c.mu.Unlock()
	return Stats{
		ColdBlobs: coldBlobs, ColdBytes: coldBytes, ColdFailing: s.archive.failing(),
		Fetched: c.fetched.Load(), FetchedBytes: c.fetchedBytes.Load(), Given: c.given.Load(),
		GivenBytes: c.givenBytes.Load(), CachedBlobs: int64(blobs), CachedBytes: bytes,
		Evicted: c.evicted.Load(), Damaged: c.damaged.Load(), Repaired: c.repaired.Load(),
		CheckedBytes: c.checkedBytes.Load(), Lost: c.lost.Load(), Wrong: maps.Clone(c.wrong),
		FailedAudits: maps.Clone(c.failedAudits), AuditedBytes: c.auditedBytes.Load(),
	}
}

// accuse records that a node gave something that cannot be right.
func (s *Store) accuse(ctx context.Context, node abi.Address, b Blob, err error) {
	what := "a node returned corrupt data"
	if node == coldNode() {
		s.archive.doubt(b.Digest)
		what = "the bucket returned corrupt data"
		node = s.cfg.Self // what is behind this node's disk is its own
	}
	s.counts.add(&s.counts.wrong, node)
	s.cfg.Log.WarnContext(ctx, what, "node", node, "blob", b.Digest,
		"error", err)
}
