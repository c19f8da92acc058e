package replica

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// offers are the blobs that the log does not know yet and that a node was asked to copy. It is
// safe for concurrent use.
type offers struct {
	mu   sync.Mutex
	open map[offerKey]int
}

type offerKey struct {
	blob abi.Digest
	node abi.Address
}

func newOffers() *offers { return &offers{open: make(map[offerKey]int)} }

func (o *offers) add(b Blob, node abi.Address) (withdraw func()) {
	key := offerKey{b.Digest, node}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.open[key]++
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.open[key]--; o.open[key] == 0 {
			delete(o.open, key)
		}
	}
}

func (o *offers) has(d abi.Digest, node abi.Address) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.open[offerKey{d, node}] > 0
}

// ServeRead answers another node's Peers.ReadBlob from this node's storage. It serves only blobs
// that are committed or that the requester was asked to copy, and only if they are allowed in the
// requester's region. Otherwise it returns [blob.ErrUnknown] or [ErrRegion].
func (s *Store) ServeRead(
	ctx context.Context, to abi.Address, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	if err := s.mayGive(ctx, d, to); err != nil {
		return nil, 0, err
	}
	data, total, err = s.local.ReadRange(d, offset, min(limit, blob.ChunkBytes))
	if errors.Is(err, blob.ErrUnknown) && s.archive.has(d) {
		if offset%blob.ChunkBytes != 0 { // an audit, which must not fill the cache
			return s.readCold(ctx, d, offset, min(limit, auditBytes))
		}
		if err := s.fetch(ctx, d, blob.BytesMax, holdings.Copy); err != nil {
			return nil, 0, err
		}
		data, total, err = s.local.ReadRange(d, offset, min(limit, blob.ChunkBytes))
	}
	if errors.Is(err, blob.ErrDamaged) {
		s.damaged(ctx, d, err)
		s.replaceDamaged(d)
	}
	if err == nil {
		s.counts.givenBytes.Add(int64(len(data)))
		if offset == 0 {
			s.counts.given.Add(1)
		}
	}
	return data, total, err
}

// readCold reads a range from the cold store. A copy that is missing there is forgotten.
func (s *Store) readCold(
	ctx context.Context, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	b, err := s.locate(ctx, d)
	if err != nil || offset < 0 || offset >= b.Bytes || limit <= 0 {
		return nil, b.Bytes, err
	}
	data, err = s.cfg.Cold.ReadBlob(ctx, d, offset, int(min(int64(limit), b.Bytes-offset)))
	if errors.Is(err, blob.ErrUnknown) {
		s.archive.drop(d)
		return nil, 0, fmt.Errorf("%w: %s", blob.ErrUnknown, d)
	} else if err != nil {
		return nil, 0, errColdRead
	}
	return data, b.Bytes, nil
}

func (s *Store) mayGive(ctx context.Context, d abi.Digest, to abi.Address) error {
	if s.offers.has(d, to) {
		return nil // the regions were looked at before it was offered
	}
	b, err := s.locate(ctx, d)
	if err != nil {
		return err
	}
	if len(b.Regions) == 0 {
		return nil
	}
	cluster, err := s.cfg.Directory.Cluster()
	if err != nil {
		return err
	}
	if n, _ := cluster.node(to); !b.allowed(n.Region) {
		return fmt.Errorf("%w: %s is restricted to %q, and %s is in %q", ErrRegion, d, b.Regions, to,
			n.Region)
	}
	return nil
}

// ServeCopy answers another node's Peers.CopyBlob: it fetches the blob from that node and
// keeps it. It returns nil when a copy with the right digest is on stable storage; one that
// was here before is read again for that. It returns [ErrRegion] if the blob may not lie here,
// [blob.ErrUnknown] if the log is said to name the blob and does not, and the errors of a full
// store.
func (s *Store) ServeCopy(ctx context.Context, from abi.Address, b Blob) error {
	if b.Bytes < 1 || b.Bytes > blob.BytesMax {
		return fmt.Errorf("%w: %d bytes", blob.ErrSize, b.Bytes)
	}
	known, committed, err := s.cfg.Directory.Blob(b.Digest)
	if !committed && b.Committed && err == nil {
		known, err = s.locate(ctx, b.Digest)
		committed = true
	}
	if err != nil {
		return err
	}
	if committed {
		if known.Bytes != b.Bytes {
			return fmt.Errorf("%w: %s has %d bytes, not %d", blob.ErrSize, b.Digest, known.Bytes,
				b.Bytes)
		}
		b.Regions = known.Regions
	}
	if _, err := s.mayHold(b); err != nil {
		return err
	}
	release, err := s.claims.use(ctx, b.Digest)
	if err != nil {
		return err
	}
	defer release()
	s.fresh.promise(b.Digest, s.instant())
	if err := s.take(ctx, from, b); err != nil {
		if !s.has(b.Digest) {
			s.fresh.settle(b.Digest)
		}
		return err
	}
	s.fresh.promise(b.Digest, s.instant())
	s.cache.drop(b.Digest)
	if committed {
		s.settled(b.Digest)
		s.holds.add(b.Digest, true)
	}
	return nil
}

// take makes sure that a good copy is here.
func (s *Store) take(ctx context.Context, from abi.Address, b Blob) error {
	if _, here := s.local.Has(b.Digest); here {
		err := s.local.Check(ctx, b.Digest, func(int) error { return nil })
		if errors.Is(err, blob.ErrDamaged) {
			s.damaged(ctx, b.Digest, err)
		} else if !errors.Is(err, blob.ErrUnknown) {
			return err
		}
	}
	return s.obtain(ctx, b, []abi.Address{from}, nil, holdings.Copy)
}
