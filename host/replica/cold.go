package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// Cold is a store behind this node's disk, such as a bucket. It belongs to this node alone, and its
// blobs count as stored on this node. All methods are safe for concurrent use.
type Cold interface {
	// Check asks whether the store can be used. It costs little.
	Check(ctx context.Context) error
	// Put stores a blob of that size, durably. It may read any part of it more than once.
	Put(ctx context.Context, d abi.Digest, content io.ReaderAt, bytes int64) error
	// ReadBlob reads exactly limit bytes from offset on. An error that wraps [blob.ErrUnknown]
	// says that the blob is not there, one that wraps [blob.ErrSize] that it is too short.
	ReadBlob(ctx context.Context, d abi.Digest, offset int64, limit int) ([]byte, error)
	// Delete removes a blob permanently. Deleting an absent blob is not an error.
	Delete(ctx context.Context, d abi.Digest) error
	// List returns the size of every blob that is there.
	List(ctx context.Context) (map[abi.Digest]int64, error)
}

const (
	// coldDeletion bounds one deletion in the cold store. It is shorter than what a holding may
	// take, which waits for it.
	coldDeletion = gatherTimeout * 4 / 5
	// coldTimeout and coldRate, in bytes a second, bound how slowly one blob may go there.
	coldTimeout = 30 * time.Second
	coldRate    = 1 << 20
	// coldListInterval is how often the cold store is asked again what it has, and coldListTimeout
	// how long the answer may take.
	coldListInterval = 24 * time.Hour
	coldListTimeout  = 10 * time.Minute
)

// coldNode stands for the cold store where nodes are asked for chunks. It is the address of no
// key that anybody knows.
func coldNode() abi.Address {
	var a abi.Address
	copy(a[:], "behind this node....")
	return a
}

// archive is what is in the cold store. It is safe for concurrent use.
type archive struct {
	mu    sync.Mutex
	blobs map[abi.Digest]int64
	// rest are blobs of which something may be there that is not counted on: one that was sent
	// and not confirmed, one that gave wrong bytes. It has to be deleted with the blob.
	rest map[abi.Digest]bool
	// listed is set when the cold store has said what it has. Before, a blob that the journal
	// knows and that is not on the disk is believed to be there.
	listed bool
	// stuck is set while the store does not take blobs, undeleted while it does not delete them.
	stuck, undeleted bool
}

// failing reports whether the store does not do what it was asked last.
func (a *archive) failing() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.stuck || a.undeleted
}

// keeps reports whether the store did not delete what it was asked to.
func (a *archive) keeps() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.undeleted
}

func (a *archive) note(flag *bool, failed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	*flag = failed
}

func (a *archive) has(d abi.Digest) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, ok := a.blobs[d]
	return ok
}

func (a *archive) add(d abi.Digest, bytes int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.blobs == nil {
		a.blobs = make(map[abi.Digest]int64)
	}
	a.blobs[d] = bytes
	delete(a.rest, d)
}

// doubt no longer counts on a blob, of which something may be there.
func (a *archive) doubt(d abi.Digest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.rest == nil {
		a.rest = make(map[abi.Digest]bool)
	}
	a.rest[d] = true
	delete(a.blobs, d)
}

func (a *archive) drop(d abi.Digest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.blobs, d)
	delete(a.rest, d)
}

func (a *archive) replace(blobs map[abi.Digest]int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.blobs, a.listed = blobs, true
}

// leaves reports whether something of a blob may be there that is not counted on.
func (a *archive) leaves(d abi.Digest) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rest[d]
}

// may reports whether a blob can be in the cold store.
func (a *archive) may(d abi.Digest) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	_, ok := a.blobs[d]
	return ok || a.rest[d] || !a.listed
}

func (a *archive) digests() []abi.Digest {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.AppendSeq(slices.Collect(maps.Keys(a.blobs)), maps.Keys(a.rest))
}

func (a *archive) stats() (blobs, bytes int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, n := range a.blobs {
		bytes += n
	}
	return int64(len(a.blobs)), bytes
}

// has reports whether a blob is on this node: on its disk or behind it.
func (s *Store) has(d abi.Digest) bool {
	_, here := s.local.Has(d)
	return here || s.archive.has(d)
}

// left reports whether anything of a blob may be on this node or behind it.
func (s *Store) left(d abi.Digest) bool { return s.has(d) || s.archive.leaves(d) }

// digests lists everything of which something may be left here, sorted.
func (s *Store) digests() []abi.Digest {
	list := append(s.local.Digests(), s.archive.digests()...)
	slices.SortFunc(list, compareDigests)
	return slices.Compact(list)
}

// behind reports whether a blob can be behind this node's disk.
func (s *Store) behind(d abi.Digest) bool { return s.cfg.Cold != nil && s.archive.may(d) }

// erase deletes a blob from the disk, parts and damaged copies included, and from behind it.
func (s *Store) erase(d abi.Digest) error {
	s.cache.drop(d)
	err := errors.Join(s.local.Delete(d), s.local.DropRest(d, s.cfg.Self))
	if err != nil || !s.behind(d) {
		return err
	}
	ctx, cancel := context.WithTimeout(s.life, coldDeletion)
	defer cancel()
	err = s.cfg.Cold.Delete(ctx, d)
	s.archive.note(&s.archive.undeleted, err != nil)
	if err != nil {
		s.archive.doubt(d) // so that it is tried again
		return fmt.Errorf("%w: %w", errCold, err)
	}
	s.archive.drop(d)
	return nil
}

var (
	errCold     = errors.New("deleting from the bucket failed")
	errColdRead = errors.New("it does not respond")
)

// sourceError says why a node, or what is behind this one, gives nothing.
func sourceError(node abi.Address, err error) error {
	if node == coldNode() {
		return fmt.Errorf("this node's bucket: %w", err)
	}
	return fmt.Errorf("%s: %w", node, err)
}

func (s *Store) checkCold(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, coldTimeout)
	defer cancel()
	return s.cfg.Cold.Check(ctx)
}

// listCold asks the cold store what it has. Only then it is known which blobs that are not on
// the disk are lost.
func (s *Store) listCold(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, coldListTimeout)
	defer cancel()
	blobs, err := s.cfg.Cold.List(ctx)
	if err != nil {
		return fmt.Errorf("list the blobs in the bucket: %w", err)
	}
	for d, size := range blobs {
		b, known, err := s.cfg.Directory.Blob(d)
		if err != nil {
			return err
		}
		_, here := s.local.Has(d)
		if known && b.Bytes != size || here && s.archive.leaves(d) {
			s.archive.doubt(d) // it is written again from a good copy
			delete(blobs, d)
		}
	}
	found := slices.SortedFunc(maps.Keys(blobs), compareDigests)
	s.archive.replace(blobs) // which owns them now
	return errors.Join(s.noteFound(found), s.noteLost())
}

// archiveAlways moves copies of what this node holds behind its disk, until ctx ends.
func (s *Store) archiveAlways(ctx context.Context) {
	var listed time.Time
	for {
		err := s.checkCold(ctx)
		if err == nil && (listed.IsZero() || s.cfg.Now().Sub(listed) >= coldListInterval) {
			if err = s.listCold(ctx); err == nil {
				listed = s.cfg.Now()
			}
		}
		if err == nil {
			err = s.archiveAll(ctx)
		}
		if ctx.Err() != nil {
			return
		}
		s.archive.note(&s.archive.stuck, err != nil)
		if err != nil {
			s.cfg.Log.WarnContext(ctx, "the bucket is unavailable", "error", err)
		}
		if err == nil && s.archive.keeps() {
			if err := s.Collect(ctx); err != nil && ctx.Err() == nil {
				s.cfg.Log.WarnContext(ctx, "deleting unreferenced blobs failed; will retry", "error", err)
			}
		}
		if retry.Sleep(ctx, s.cfg.RepairInterval) != nil {
			return
		}
	}
}

// archiveAll copies the blobs that this node holds and that are not behind its disk yet.
func (s *Store) archiveAll(ctx context.Context) error {
	for _, d := range s.local.Digests() {
		b, known, err := s.cfg.Directory.Blob(d)
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		if !known || !b.heldBy(s.cfg.Self) {
			continue
		}
		if s.archive.has(d) {
			s.listCached(b) // after a start nothing is
			continue
		}
		if err := s.archiveBlob(ctx, b); err != nil {
			return err
		}
	}
	s.evict(ctx, s.cfg.CacheBytesMax)
	return nil
}

func (s *Store) archiveBlob(ctx context.Context, b Blob) error {
	release, err := s.claims.use(ctx, b.Digest)
	if err != nil {
		return err
	}
	defer release()
	content, err := s.local.Content(b.Digest)
	if errors.Is(err, blob.ErrUnknown) {
		return nil
	}
	if errors.Is(err, blob.ErrDamaged) {
		s.damaged(ctx, b.Digest, err)
		s.replaceDamaged(b.Digest)
		return nil
	}
	if err != nil {
		return err
	}
	size := content.Size()
	ctx, cancel := context.WithTimeout(ctx, coldTimeout+time.Duration(size/coldRate)*time.Second)
	defer cancel()
	s.archive.doubt(b.Digest) // what fails may have arrived
	err = errors.Join(s.cfg.Cold.Put(ctx, b.Digest, content, size), content.Close())
	if err != nil {
		return fmt.Errorf("upload %s to the bucket: %w", b.Digest, err)
	}
	s.archive.add(b.Digest, size)
	s.cache.list(b.Digest, size)
	return nil
}

// noteFound notes the blobs in the cold store that the journal does not know, because it was lost
// with the disk.
func (s *Store) noteFound(blobs []abi.Digest) error {
	at := s.moment()
	var events []holdings.Event
	for _, d := range blobs {
		if !s.cfg.Journal.Has(d) {
			events = append(events, holdings.Event{Blob: d, Why: holdings.Found, At: at})
		}
	}
	return s.cfg.Journal.Add(events...)
}

// noteLost notes the blobs that the journal believes to be here and that are gone.
func (s *Store) noteLost() error {
	at := s.moment()
	var events []holdings.Event
	for _, d := range s.cfg.Journal.Present() {
		if s.left(d) {
			continue
		}
		// Whoever stores a blob notes it a little before it is there.
		done, ok := s.claims.take(d)
		if !ok {
			continue
		}
		defer done()
		if s.left(d) {
			continue
		}
		why := holdings.Lost
		if contains(s.collector.planned, d) {
			why = holdings.Forgotten
		}
		events = append(events, holdings.Event{Blob: d, Why: why, At: at})
	}
	return s.cfg.Journal.Add(events...)
}
