package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
)

// fetch is a blob on its way here. Readers that want the same one share it.
type fetch struct {
	from   []abi.Address
	cancel context.CancelFunc
	// readers is guarded by Store.mu.
	readers int
	// err is set before done is closed.
	err  error
	done chan struct{}
}

// fetch brings a committed blob of at most limit bytes here.
func (s *Store) fetch(ctx context.Context, d abi.Digest, limit int64, why holdings.Why) error {
	b, err := s.locate(ctx, d)
	if err != nil {
		return err
	}
	if b.Bytes > limit {
		return fmt.Errorf("%w: %s has %d bytes, more than %d", blob.ErrSize, d, b.Bytes, limit)
	}
	cluster, err := s.mayHold(b)
	if err != nil {
		return err
	}
	alive, late := s.sourcesOf(b, cluster)
	err = s.obtain(ctx, b, alive, late, why)
	if len(alive)+len(late) == 0 && b.heldBy(s.cfg.Self) && errors.Is(err, ErrUnavailable) {
		s.lose(ctx, d, err) // this was the only copy, so the next repair could not find another
	}
	return err
}

// sourcesOf returns the bucket and the running nodes that have a blob, and its other holders.
func (s *Store) sourcesOf(b Blob, cluster Cluster) (alive, late []abi.Address) {
	if s.archive.has(b.Digest) {
		alive = append(alive, coldNode())
	}
	// Each node has its own order, so that not all of them ask the same one.
	own := abi.LabelledDigest(placementLabel, b.Digest[:], s.cfg.Self[:])
	for _, h := range rank(own, b.Holders) {
		n, member := cluster.node(h)
		switch {
		case h == s.cfg.Self || !member:
		case n.Alive:
			alive = append(alive, h)
		default:
			late = append(late, h)
		}
	}
	return alive, late
}

// locate returns what the cluster knows about a blob. A blob that this node has not heard of
// may be newer than what it has applied.
func (s *Store) locate(ctx context.Context, d abi.Digest) (Blob, error) {
	b, known, err := s.cfg.Directory.Blob(d)
	if known || err != nil {
		return b, err
	}
	unknown, err := s.cfg.Directory.Unknown(ctx, []abi.Digest{d})
	if err != nil {
		return Blob{}, err
	}
	if len(unknown) == 0 {
		b, known, err = s.cfg.Directory.Blob(d)
	}
	if !known && err == nil {
		err = fmt.Errorf("%w: %s", blob.ErrUnknown, d)
	}
	return b, err
}

// mayHold returns [ErrRegion] if the blob may not lie here.
func (s *Store) mayHold(b Blob) (Cluster, error) {
	c, err := s.cfg.Directory.Cluster()
	if err != nil {
		return c, err
	}
	if self, _ := c.node(s.cfg.Self); !b.allowed(self.Region) {
		return c, fmt.Errorf("%w: %s is restricted to %q, and this node is in %q", ErrRegion, b.Digest,
			b.Regions, self.Region)
	}
	return c, nil
}

// obtain fetches a blob from these nodes, or waits for somebody who does already. The fetch
// ends when everybody who waited for it has left; what arrived stays for the next one.
func (s *Store) obtain(
	ctx context.Context, b Blob, from, late []abi.Address, why holdings.Why,
) error {
	for {
		f := s.join(b, from, late, why)
		select {
		case <-f.done:
		case <-ctx.Done():
		}
		s.leave(f)
		if err := errors.Join(ctx.Err(), s.life.Err()); err != nil {
			return err
		}
		abandoned := errors.Is(f.err, context.Canceled)
		missed := slices.ContainsFunc(from, func(n abi.Address) bool {
			return !slices.Contains(f.from, n)
		})
		if f.err == nil || (!abandoned && !missed) {
			return f.err
		}
	}
}

func (s *Store) join(b Blob, from, late []abi.Address, why holdings.Why) *fetch {
	s.mu.Lock()
	defer s.mu.Unlock()
	f, ok := s.fetches[b.Digest]
	if !ok && s.life.Err() != nil {
		f = &fetch{done: make(chan struct{}), cancel: func() {}}
		close(f.done) // whoever waits looks at the store's life
	} else if !ok {
		f = &fetch{from: slices.Concat(from, late), done: make(chan struct{})}
		ctx, cancel := context.WithCancel(s.life)
		f.cancel = cancel
		s.fetches[b.Digest] = f
		s.work.Go(func() {
			defer cancel()
			f.err = s.receive(ctx, b, newSources(from, late), why)
			s.mu.Lock()
			delete(s.fetches, b.Digest)
			s.mu.Unlock()
			close(f.done)
		})
	}
	f.readers++
	return f
}

func (s *Store) leave(f *fetch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.readers--; f.readers == 0 {
		f.cancel()
	}
}

// receive downloads a blob, stores it and, if it was fetched for use here, counts it as
// cached.
func (s *Store) receive(ctx context.Context, b Blob, from *sources, why holdings.Why) error {
	release, err := s.claims.use(ctx, b.Digest)
	if err != nil {
		return err
	}
	defer release()
	if size, here := s.local.Has(b.Digest); here && size == b.Bytes {
		return nil
	}
	cached := why != holdings.Copy && why != holdings.Repair
	if cached {
		s.evict(ctx, s.cfg.CacheBytesMax-b.Bytes)
	}
	d := &download{store: s, blob: b, from: from, why: why}
	if err := d.run(ctx); err != nil {
		return err
	}
	for _, node := range d.liars {
		if node != coldNode() { // that is written again from the good copy
			s.heal(b, node)
		}
	}
	if err := s.local.DropRest(b.Digest, s.cfg.Self); err != nil {
		s.complain(ctx, "deleting a corrupt copy after its repair failed", b.Digest, err)
	}
	s.counts.fetched.Add(1)
	s.counts.fetchedBytes.Add(b.Bytes)
	if cached || s.archive.has(b.Digest) {
		s.cache.add(b.Digest, b.Bytes)
	}
	return nil
}
